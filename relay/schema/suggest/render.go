package suggest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// Output selects the kind of YAML file, and holds its content other than the guessed settings.
type Output struct {
	// Resource asks for an OutboxRelay instead of a settings file.
	Resource bool
	Brokers  []string
	// Statements are what schema apply would run, and Problems what it would report.
	Statements, Problems []string
	// NeedsApply says that the table lacks something, even if Statements could not be planned.
	// NeedsChoiceOfRows says that a provisioning Job would ask what to do with the existing rows.
	NeedsApply, NeedsChoiceOfRows bool
}

// These problems only explain why an Output has no Statements.
const (
	PreviewNeedsOwner   = "To see what schema apply would run, connect as the table's owner."
	PreviewNeedsAnswers = "What schema apply would run depends on the open points; its --dry-run shows it afterwards."
)

// PreviewAssumesPublish begins the problem of a table that may have an unmapped mark.
const PreviewAssumesPublish = "schema apply needs --existing-rows publish, which is assumed here, or skip"

// keyOrder is the order of the keys in the YAML: first the parts of the record, then the columns
// that relays write.
var keyOrder = strings.Fields(`topic template preset id eventID partitionKey sequence
	mapping.columns.topic key payload mapping.columns.headers
	contentType createdAt status sentAt attempts nextAttemptAt failedAt lastError leaseUntil claimToken generation
	statuses headers filter contextColumn mode onFailed policy`)

func position(e Entry) int {
	if i := slices.Index(keyOrder, e.Key); i >= 0 {
		return i
	}
	return slices.Index(keyOrder, e.Key[strings.LastIndex(e.Key, ".")+1:])
}

func (s Suggestion) sortedEntries() []Entry {
	printed := where(s.Entries, func(e Entry) bool { return !e.isImplied })
	return slices.SortedStableFunc(slices.Values(printed), func(a, b Entry) int { return cmp.Compare(position(a), position(b)) })
}

// YAML renders the suggestion with its comments. It holds no secret, and no sampled value but
// statuses and those of the filter.
func (s Suggestion) YAML(o Output) string {
	var d document
	s.writeIntroduction(&d, o)
	table := fmt.Sprintf("{schema: %s, name: %s}", scalar(s.Table.Schema), scalar(s.Table.Name))
	head := []Entry{{Key: "version", Value: strconv.Itoa(settings.Version)}, {Key: "table", Value: table}}
	prefix := ""
	if o.Resource {
		prefix = "spec."
		head = []Entry{
			{Key: "apiVersion", Value: "outbox.relayfleet.io/v1beta1"},
			{Key: "kind", Value: "OutboxRelay"},
			{Key: "metadata.name", Value: scalar(s.resourceName())},
			{Key: "spec.tableRef", Value: table},
		}
	}
	for _, e := range head {
		d.entry(e)
	}
	for _, e := range append(s.sortedEntries(), s.connections(o)...) {
		e.Key = prefix + e.Key
		d.entry(e)
	}
	d.path = nil
	writePreview(&d, o)
	return d.String()
}

// Assumed returns a settings file in which each question has a likely answer, for the preview of
// schema apply.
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
		d.comment("With this file as relay.yaml, see what would change for consumers, while the table's old publisher still runs:")
		d.code(`relayfleet compare --config relay.yaml --database-url "$DATABASE_URL" --brokers HOST:PORT`)
		d.comment("Then stop the old publisher, and run:")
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
	return entries
}

var notInResourceName = regexp.MustCompile(`[^a-z0-9]+`)

// resourceName derives the OutboxRelay's name from that of the table. It leaves room for the
// suffixes of the resource's children.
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

var (
	plainScalar = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)
	// keywords are the words that YAML 1.1 reads as a boolean or null unless they are quoted.
	keywords = []string{"y", "n", "yes", "no", "on", "off", "true", "false", "null"}
)

// scalar writes any text as YAML on one line. Go's escapes are a subset of YAML's.
func scalar(text string) string {
	if plainScalar.MatchString(text) && !slices.Contains(keywords, strings.ToLower(text)) {
		return text
	}
	return strconv.Quote(text)
}

// commentWidth is where prose is wrapped.
const commentWidth = 120

// document writes YAML line by line, because no encoder keeps comments beside values that are
// written in flow style.
type document struct {
	strings.Builder
	// path holds the keys of the mappings that are open.
	path []string
}

func (d *document) line(text string) {
	d.WriteString(strings.TrimRight(strings.Repeat("  ", len(d.path))+text, " ") + "\n")
}

// comment writes text as a YAML comment, wrapped at commentWidth.
func (d *document) comment(text string) {
	line := "#"
	for word := range strings.FieldsSeq(text) {
		if len(line) > 1 && 2*len(d.path)+len(line)+len(word) >= commentWidth {
			d.line(line)
			line = "#"
		}
		line += " " + printable(word)
	}
	d.line(line)
}

// code writes SQL or a command as an indented comment.
func (d *document) code(text string) {
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		d.line("#   " + printable(line))
	}
}

// printable replaces what YAML forbids in a comment or takes for the end of a line.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, text)
}

// entry writes one setting with its comment, after those of its parent keys that are not written
// yet. Entries with the same parent must follow each other.
func (d *document) entry(e Entry) {
	keys := strings.Split(e.Key, ".")
	parents := keys[:len(keys)-1]
	for len(d.path) > len(parents) || !slices.Equal(d.path, parents[:len(d.path)]) {
		d.path = d.path[:len(d.path)-1]
	}
	for _, key := range parents[len(d.path):] {
		d.line(key + ":")
		d.path = append(d.path, key)
	}
	line := keys[len(keys)-1] + ": " + e.Value
	hasOnlyReason := e.Kind == Guessed && e.Why != "" && len(e.SQL) == 0
	fitsOnLine := 2*len(d.path)+len(line)+len(e.Why)+4 <= commentWidth
	if hasOnlyReason && fitsOnLine {
		d.line(line + "  # " + printable(e.Why))
		return
	}
	if e.Why != "" {
		d.comment(e.Comment())
	}
	for _, statement := range e.SQL {
		d.code(statement)
	}
	d.line(line)
}
