package suggest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// Output says what to write beside the guesses.
type Output struct {
	// Resource: an OutboxRelay instead of a settings file.
	Resource bool
	Brokers  []string
	// Statements are what schema apply would run, and Problems what it would report.
	Statements, Problems []string
}

// keyOrder puts what is sent before what relays write.
var keyOrder = strings.Fields(`topic template preset id eventID partitionKey sequence mapping.columns.topic key payload mapping.columns.headers
	contentType createdAt status sentAt attempts nextAttemptAt failedAt lastError leaseUntil claimToken generation
	statuses headers filter contextColumn mode policy sentSeconds`)

func position(e Entry) int {
	if i := slices.Index(keyOrder, e.Key); i >= 0 {
		return i
	}
	return slices.Index(keyOrder, e.Key[strings.LastIndex(e.Key, ".")+1:])
}

// YAML renders the suggestion with its comments. It holds no secret, and no sampled value but statuses and those of the filter.
func (s Suggestion) YAML(o Output) string {
	var d document
	s.writeIntroduction(&d, o)
	table := fmt.Sprintf("{schema: %s, name: %s}", scalar(s.Table.Schema), scalar(s.Table.Name))
	head := []Entry{{Key: "version", Value: strconv.Itoa(settings.Version)}, {Key: "table", Value: table}}
	prefix := ""
	if o.Resource {
		prefix = "spec."
		head = []Entry{
			{Key: "apiVersion", Value: "outbox.relayfleet.io/v1alpha1"},
			{Key: "kind", Value: "OutboxRelay"},
			{Key: "metadata.name", Value: scalar(s.resourceName())},
			{Key: "spec.tableRef", Value: table},
		}
	}
	for _, e := range head {
		d.entry(e)
	}
	guesses := slices.SortedStableFunc(slices.Values(s.Entries), func(a, b Entry) int { return cmp.Compare(position(a), position(b)) })
	for _, e := range append(guesses, s.connections(o)...) {
		e.Key = prefix + e.Key
		d.entry(e)
	}
	d.path = nil
	writePreview(&d, o)
	return d.String()
}

// Assumed returns a settings file in which each question has a likely answer, for the preview of schema apply.
func (s Suggestion) Assumed() []byte {
	s.Entries = slices.Clone(s.Entries)
	for i, e := range s.Entries {
		s.Entries[i].Value = cmp.Or(e.assumed, e.Value)
	}
	return []byte(s.YAML(Output{}))
}

func (s Suggestion) writeIntroduction(d *document, o Output) {
	d.comment("Suggested by relayfleet schema suggest. Each comment gives the reason for a guess: check them.")
	if len(s.Open()) > 0 {
		d.comment("This file does not work yet: see the comments that begin with ANSWER or RUN FIRST.")
	}
	if o.Resource {
		d.comment("schema apply reads a settings file, which the same command prints without --resource.")
	} else {
		d.comment("Stop the table's old publisher. Then, with this file as relay.yaml:")
		d.code(`relayfleet schema apply --config relay.yaml --database-url "$DATABASE_URL"`)
		d.code(`relayfleet relay --config relay.yaml --database-url "$DATABASE_URL" --brokers HOST:PORT`)
	}
	for _, note := range s.Notes {
		d.comment(note)
	}
}

func (s Suggestion) connections(o Output) (entries []Entry) {
	brokers := Entry{Key: "kafka.bootstrapServers", Value: "[" + valueList(o.Brokers) + "]"}
	if o.Resource {
		entries = append(entries, Entry{
			Key: "database.uriFrom.secretKeyRef", Value: fmt.Sprintf("{name: %s, key: uri}", scalar(s.resourceName()+"-db")),
			Why: "Create this Secret with the connection URI of the relays' role.",
		})
		if len(o.Brokers) == 0 {
			brokers.Kind, brokers.Why = Question, "Write the brokers as host:port, or give --brokers."
		}
	}
	if o.Resource || len(o.Brokers) > 0 {
		entries = append(entries, brokers)
	}
	return append(entries, Entry{Key: "kafka.compression", Value: string(settings.CompressionNone), Why: "Every consumer can read it."})
}

var notInResourceName = regexp.MustCompile(`[^a-z0-9]+`)

// resourceName leaves room for the suffixes of the resource's children.
func (s Suggestion) resourceName() string {
	const longest = 40
	name := strings.TrimLeft(notInResourceName.ReplaceAllString(strings.ToLower(s.Table.Name), "-"), "-0123456789")
	return cmp.Or(strings.TrimRight(name[:min(len(name), longest)], "-"), "outbox")
}

func writePreview(d *document, o Output) {
	if len(o.Statements) > 0 {
		d.line("")
		d.comment("schema apply would run:")
	}
	for _, statement := range o.Statements {
		d.code(statement)
	}
	for _, problem := range o.Problems {
		d.line("")
		d.comment(problem)
	}
}
