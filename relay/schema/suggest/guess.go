package suggest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const ownPrefix = facts.OwnPrefix

func (c *Column) isOwn() bool { return strings.HasPrefix(c.Name, ownPrefix) }

// Guess proposes settings for a table. topic is the user's choice, or empty. It fails if no mapping
// can serve the table.
func Guess(t Table, topic string) (Suggestion, error) {
	g := &guesser{table: t, prefix: sharedPrefix(t.Columns), taken: map[*Column]bool{}, Suggestion: Suggestion{Table: t.Table}}
	id := g.guessIdentity()
	state := g.findState()
	if err := g.checkPartitionKeys(state); err != nil {
		return Suggestion{}, err
	}
	g.preset = g.findPreset(state)
	g.notePriority()
	key, err := g.guessRecord(topic)
	if err != nil {
		return Suggestion{}, err
	}
	g.guessFilter()
	g.guessClaims(state, id)
	g.suggestRetention()
	g.askAboutAlternatives()
	keyed := key != nil || g.askForKey(id)
	if state.inRows() {
		g.guessRowOrdering(state, id, keyed)
	}
	g.addNotes(state)
	g.hideImpliedColumns()
	g.ByShard, g.HasRows = !state.inRows(), t.sampledRows() > 0
	return g.Suggestion, nil
}

// guesser builds the suggestion for one table. It gives each column at most one role.
type guesser struct {
	Suggestion
	table  Table
	prefix string
	taken  map[*Column]bool
	// preset is the result of findPreset.
	preset settings.Preset
	// alternatives holds, for a column with a role, the others that fit the role as well.
	alternatives map[*Column][]*Column
}

// free returns the application's columns that have no role yet and pass the test.
func (g *guesser) free(test func(*Column) bool) []*Column {
	return where(g.table.Columns, func(c *Column) bool { return !g.taken[c] && !c.isOwn() && test(c) })
}

func (g *guesser) rank(n names, c *Column) int {
	if rank := n.rank(c.Name); rank >= 0 {
		return rank
	}
	return n.rank(strings.TrimPrefix(c.Name, g.prefix))
}

func (g *guesser) isNamed(n names) func(*Column) bool {
	return func(c *Column) bool { return g.rank(n, c) >= 0 }
}

// candidates returns the free columns that have one of the names and pass the tests, the best
// first.
func (g *guesser) candidates(n names, tests ...func(*Column) bool) []*Column {
	found := g.free(g.isNamed(n))
	for _, test := range tests {
		found = where(found, test)
	}
	slices.SortStableFunc(found, func(a, b *Column) int { return cmp.Compare(g.rank(n, a), g.rank(n, b)) })
	return found
}

// take reserves the first of the columns. It returns nil if there is none.
func (g *guesser) take(columns []*Column) *Column {
	if len(columns) == 0 {
		return nil
	}
	g.taken[columns[0]] = true
	return columns[0]
}

func (g *guesser) pick(n names, tests ...func(*Column) bool) *Column {
	return g.choose(n, g.candidates(n, tests...))
}

// own returns the column relay_NAME, which was added after an earlier suggestion, or nil.
func (g *guesser) own(name string) *Column { return g.table.column(ownPrefix + name) }

func (g *guesser) add(e Entry) { g.Entries = append(g.Entries, e) }

func (g *guesser) note(format string, args ...any) {
	g.Notes = append(g.Notes, fmt.Sprintf(format, args...))
}

func columnEntry(role, name, why string) Entry {
	return Entry{Key: "mapping.columns." + role, Value: scalar(name), Why: why}
}

func (g *guesser) mapColumn(role string, c *Column, why string) {
	if c.Type == "timestamp without time zone" {
		why += " It has no zone, and is taken as UTC."
	}
	e := columnEntry(role, c.Name, why)
	e.column = c
	g.add(e)
}

// mapOrOmit maps the role to c, or to "" if c is nil.
func (g *guesser) mapOrOmit(role string, c *Column, why string) {
	if c == nil {
		g.add(columnEntry(role, "", "No column looks like it."))
		return
	}
	g.mapColumn(role, c, why)
}

// mapOrAdd maps the role to the first column that exists: relay_<ownName>, then c. If neither does,
// it maps relay_<ownName>, which schema apply will add.
func (g *guesser) mapOrAdd(role string, c *Column, ownName, why string) {
	c = cmp.Or(g.own(ownName), c)
	switch c {
	case nil:
		g.add(columnEntry(role, ownPrefix+ownName, why+" schema apply adds it."))
	default:
		g.mapColumn(role, c, why)
	}
}

// mapIfPresent is like mapOrAdd, but maps the role to "" if neither column exists.
func (g *guesser) mapIfPresent(role string, c *Column, ownName, why string) {
	g.mapOrOmit(role, cmp.Or(g.own(ownName), c), why)
}

// unanswered is an empty value that validation refuses even for an optional column.
const unanswered = "[]"

// askColumn leaves the mapping of a column empty, with a question for the user.
func (g *guesser) askColumn(role, assumed, question string, sql ...string) {
	e := columnEntry(role, "", question)
	e.Kind, e.assumed, e.SQL, e.column = Question, scalar(assumed), sql, g.table.column(assumed)
	if role == "headers" {
		e.Value = unanswered
	}
	g.add(e)
}

// choiceOfColumns returns a question whose answer is one of the columns, or none.
func choiceOfColumns(role, question string, columns []*Column) Entry {
	var names []string
	for _, c := range columns {
		names = append(names, scalar(c.Name))
	}
	e := columnEntry(role, "", question+" Replace the list by one of its items.")
	e.Kind, e.assumed, e.Value = Question, names[0], "["+strings.Join(names, ", ")+`, ""]`
	return e
}

func (g *guesser) addColumnSQL(ownName, definition string) string {
	return ddl.WithLockTimeout("ALTER TABLE %s ADD %s%s %s;", g.table.SQL(), ownPrefix, ownName, definition)
}

func (g *guesser) addNotes(s state) {
	if g.table.sampledRows() == 0 {
		g.note("The table shows no rows, so these guesses are based on its definition alone. Suggest again once it has some.")
	}
	tracksNoPublishing := s.status == nil && s.mark == nil
	if g.isDebezium() && tracksNoPublishing {
		g.note("The application must keep its rows: relays never see a row that is deleted in the inserting transaction, " +
			"as libraries for Debezium do by default. See docs/guides/from-debezium.md.")
	}
	if due := g.candidates(delayNames, (*Column).isInteger); len(due) > 0 {
		g.note("%s looks like a due time, but relays can wait only for a timestamp. They publish at once.", columnList(due))
	}
	if unused := g.free(func(*Column) bool { return true }); len(unused) > 0 {
		g.note("Relays neither send nor change these columns: %s.", columnList(unused))
	}
}
