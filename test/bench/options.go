package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// options holds the environment variables that doc.go lists.
type options struct {
	benchmark string
	only      string
	events    int
	runs      int
	rate      int
	seconds   int
	peers     bool
	json      string
	profiles  string
	// otherProgram is another build of the relay, or "".
	otherProgram string
	// comparedEvents is the event count for the relay and Debezium. A short run would mostly measure
	// Java's JIT compiler.
	comparedEvents int
	// parts and commitRates select from BENCH=everyday and BENCH=scaling; nil selects all.
	parts       []string
	commitRates []int
	// userSettings is nil unless a table of the user's is to be drained.
	userSettings *settings.Settings
}

// The benchmarks by the name that BENCH has.
const (
	throughput = ""
	history    = "history"
	heldXmin   = "xmin"
	retention  = "retention"
	byKey      = "order"
	byShard    = "shards"
	everyday   = "everyday"
	scaling    = "scaling"
	paired     = "pair"
	byBatch    = "batches"
)

// The parts by the name that BENCH_PARTS has.
const (
	ratesPart    = "rates"
	takeoverPart = "takeover"
	idlePart     = "idle"
	drainPart    = "drain"
	writersPart  = "writers"
	insertsPart  = "inserts"
	killsPart    = "kills"
	cpuPart      = "cpu"
	distancePart = "distance"
)

var partsOf = map[string][]string{
	everyday: {ratesPart, takeoverPart, idlePart, drainPart, writersPart, insertsPart, killsPart},
	scaling:  {cpuPart, distancePart},
}

func readOptions() (options, error) {
	o := options{
		benchmark: os.Getenv("BENCH"), only: os.Getenv("BENCH_ONLY"),
		peers: os.Getenv("BENCH_PEERS") == "1", json: os.Getenv("BENCH_JSON"), profiles: os.Getenv("BENCH_PROFILE"),
		otherProgram: os.Getenv("BENCH_OTHER"),
	}
	events, rate, seconds, runs := 200_000, 1000, 60, 1
	switch o.benchmark {
	case throughput, history, retention, byKey:
	case heldXmin:
		rate, seconds = 3000, 120
	case byShard:
		events, seconds = 1_000_000, 30
	case everyday:
		events, seconds, runs = 150_000, 0, 3 // Each measurement has its own length.
	case scaling:
		events, runs = 300_000, 3
	case byBatch:
		events, runs = 40_000, 3
	case paired:
		events, runs = 500_000, 7
		if o.otherProgram == "" {
			return o, errors.New("BENCH=pair needs another build of the relay in BENCH_OTHER")
		}
	default:
		return o, fmt.Errorf("BENCH=%s: there is only %s", o.benchmark,
			strings.Join([]string{everyday, scaling, byShard, history, heldXmin, retention, byKey, paired, byBatch}, ", "))
	}
	compared := events
	if o.peers {
		compared = 1_000_000
	}
	var err error
	o.userSettings, err = readUserSettings()
	return o, errors.Join(err, o.readSelection(),
		cmp.Or(number("BENCH_EVENTS", &o.events, events), number("BENCH_EVENTS", &o.comparedEvents, compared)),
		number("BENCH_RUNS", &o.runs, runs),
		number("BENCH_RATE", &o.rate, rate), number("BENCH_SECONDS", &o.seconds, seconds))
}

func (o *options) readSelection() error {
	isComma := func(r rune) bool { return r == ',' }
	for part := range strings.FieldsFuncSeq(os.Getenv("BENCH_PARTS"), isComma) {
		if !slices.Contains(partsOf[o.benchmark], part) {
			return fmt.Errorf("BENCH_PARTS: BENCH=%s has no part %q, only %q", o.benchmark, part, partsOf[o.benchmark])
		}
		o.parts = append(o.parts, part)
	}
	for text := range strings.FieldsFuncSeq(os.Getenv("BENCH_RATES"), isComma) {
		rate, err := strconv.Atoi(text)
		if err != nil || rate < 1 {
			return fmt.Errorf("BENCH_RATES: %s is not a number above 0", text)
		}
		o.commitRates = append(o.commitRates, rate)
	}
	return nil
}

func number(name string, value *int, unset int) error {
	*value = unset
	text := os.Getenv(name)
	if text == "" {
		return nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return fmt.Errorf("%s=%s is not a number above 0", name, text)
	}
	*value = n
	return nil
}

func (o options) latencyFor() time.Duration { return time.Duration(o.seconds) * time.Second }

// lasting is the length of a measurement: BENCH_SECONDS, or else its usual one.
func (o options) lasting(usual time.Duration) time.Duration { return cmp.Or(o.latencyFor(), usual) }

// wantsPart tells whether any of the parts is wanted.
func (o options) wantsPart(parts ...string) bool {
	return o.parts == nil || slices.ContainsFunc(parts, func(part string) bool { return slices.Contains(o.parts, part) })
}

func (o options) wants(name string) bool {
	return slices.ContainsFunc(strings.Split(o.only, "|"), func(part string) bool { return strings.Contains(name, part) })
}

// readUserSettings is the settings for a table of the user's; nil when none is named.
func readUserSettings() (*settings.Settings, error) {
	file, uri := os.Getenv("BENCH_SETTINGS"), os.Getenv("BENCH_URI_FILE")
	if file == "" && uri == "" {
		return nil, nil
	}
	var s settings.Settings
	if file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("BENCH_SETTINGS: %w", err)
		}
		if err := yaml.UnmarshalStrict(text, &s); err != nil {
			return nil, fmt.Errorf("BENCH_SETTINGS: %w", err)
		}
	}
	override(&s.Database.URIFile, uri)
	override(&s.Topic, os.Getenv("BENCH_TOPIC"))
	if servers := os.Getenv("BENCH_SERVERS"); servers != "" {
		s.Kafka.BootstrapServers = strings.Split(servers, ",")
	}
	if table := os.Getenv("BENCH_TABLE"); table != "" {
		schema, name, found := strings.Cut(table, ".")
		if !found {
			schema, name = "public", table
		}
		s.Table = settings.Table{Schema: schema, Name: name}
	}
	if s.Fleet.Name == "" {
		s.Fleet = settings.Fleet{Namespace: "bench", Name: "bench"}
	}
	return &s, nil
}

func override(field *string, value string) {
	if value != "" {
		*field = value
	}
}
