package suggest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Suggestion holds the proposed settings for one table.
type Suggestion struct {
	Table   outbox.Table
	Entries []Entry
	// Notes concern the table as a whole.
	Notes []string
	// ByShard says that the mapping has no status, and HasRows that the sample was not empty.
	ByShard, HasRows bool
}

// Entry is one line of the settings, with its comment.
type Entry struct {
	// Key is a path such as mapping.columns.id, and Value is YAML on one line.
	Key, Value string
	Why        string
	// SQL are statements that Why offers to the user. Each is one line.
	SQL  []string
	Kind Kind
	// assumed is the likely answer to a Question, which the preview of schema apply uses.
	assumed string
	// column is the existing column that the entry is about, or nil.
	column *Column
	// isImplied says that the preset has the same value, so the entry is not printed.
	isImplied bool
}

// Kind says what an entry needs from the user.
type Kind int

const (
	// Guessed entries work as they are.
	Guessed Kind = iota
	// Question entries need the user's answer. Until then they have a value that validation
	// refuses.
	Question
	// Prerequisite entries work once their SQL has run.
	Prerequisite
)

// Open returns the entries that need the user.
func (s Suggestion) Open() []Entry {
	return where(s.Entries, func(e Entry) bool { return e.Kind != Guessed })
}

// WithOrdering returns the suggestion with the user's ordering, if its mode is Table. Otherwise it
// adds a note about that mode, because a table does not show whether consumers need it.
func (s Suggestion) WithOrdering(present settings.Ordering) Suggestion {
	if !present.OrdersTable() {
		s.Notes = append(slices.Clip(s.Notes), "Do consumers rely on the order of different keys, "+
			"as Debezium or a single poller keeps it? "+
			"Relays keep it only with ordering.mode Table, which needs claims by shard: see docs/guides/ordering.md.")
		return s
	}
	mode := Entry{Key: "ordering.mode", Value: string(present.Mode), Why: "The whole table stays in order, as at present."}
	s.Entries = where(s.Entries, func(e Entry) bool { return e.Key != mode.Key })
	if !s.ByShard {
		mode.Kind, mode.assumed = Question, string(settings.OrderNone)
		mode.Why = "Table needs claims by shard, but this mapping has a status. " +
			"Write Key or None if consumers can do without the order of different keys, or else use a table without a status."
	} else if present.OnFailed == settings.Skip {
		s.Entries = append(s.Entries, Entry{Key: "ordering.onFailed", Value: string(settings.Skip), Why: "As at present."})
	}
	s.Entries = append(s.Entries, mode)
	return s
}

// Comment returns the entry's YAML comment: Why, prefixed with ANSWER or RUN FIRST if the user must
// act.
func (e Entry) Comment() string {
	return map[Kind]string{Question: "ANSWER " + e.Key + ": ", Prerequisite: "RUN FIRST: "}[e.Kind] + e.Why
}

// maxListed is the most items that a message lists, so that a column with many values does not fill
// the screen.
const maxListed = 20

func shortList(items []string) string {
	if len(items) > maxListed {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:maxListed], ", "), len(items)-maxListed)
	}
	return strings.Join(items, ", ")
}

func valueList(values []string) string {
	var items []string
	for _, v := range values {
		items = append(items, scalar(v))
	}
	return shortList(items)
}

func columnList(columns []*Column) string {
	var items []string
	for _, c := range columns {
		items = append(items, c.Name)
	}
	return valueList(items)
}
