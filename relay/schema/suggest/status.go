package suggest

import (
	"cmp"
	"fmt"
	"slices"
)

type statuses struct{ ready, inProgress, sent, failed string }

func (s statuses) yaml() string {
	return fmt.Sprintf("{ready: %s, inProgress: %s, sent: %s, failed: %s}", scalar(s.ready), scalar(s.inProgress), scalar(s.sent), scalar(s.failed))
}

// guessStatus maps the status column and its values. It invents no value: the application may fail to read an unknown one.
func (g *guesser) guessStatus(s state, hasLease bool) statuses {
	c := cmp.Or(s.status, s.flag)
	if c == nil {
		return g.requireStatus(s)
	}
	g.mapColumn("status", c, "Says whether a row is published.")
	found := statusEvidence{column: c, state: s, g: g}
	guessed := found.guess(hasLease)
	e := Entry{Key: "mapping.statuses", Why: "Relays publish the rows that are ready."}
	if doubt := found.doubt(guessed); doubt != "" {
		e.Kind, e.Why = Question, doubt+" Write the value of a row that waits as ready, and that of a published row as sent."
		if values := knownValues(c); len(values) > 0 {
			e.Why += " Found: " + valueList(values) + "."
		}
		e.assumed = statuses{cmp.Or(guessed.ready, "-1"), guessed.inProgress, cmp.Or(guessed.sent, "-2"), guessed.failed}.yaml()
		if guessed.ready != "" && guessed.sent != "" {
			e.Why += " The best guess for ready is " + scalar(guessed.ready) + "."
			guessed.ready = ""
		}
	} else {
		e.Why += g.waiting(func(row int) bool { return found.has(row, guessed.ready) })
		if others := where(knownValues(c), func(v string) bool { return !guessed.has(v) }); len(others) > 0 {
			e.Why += " They ignore rows with " + valueList(others) + "."
		}
	}
	if guessed.failed == "" {
		e.Why += " Without a value for failed, a refused event is retried forever."
	}
	e.Value = guessed.yaml()
	g.add(e)
	return guessed
}

func (s statuses) has(value string) bool {
	return slices.Contains([]string{s.ready, s.inProgress, s.sent, s.failed}, value)
}

// requireStatus asks for the column that schema apply never adds, because only the user knows which rows are history.
func (g *guesser) requireStatus(s state) statuses {
	own := statuses{ready: "READY", sent: "SENT", failed: "FAILED"}
	e := columnEntry("status", ownPrefix+"status", "Only claims in rows wait for a due time, and they need a status column.")
	e.Kind = Prerequisite
	e.SQL = []string{g.addColumnSQL("status", "text NOT NULL DEFAULT 'READY' CHECK ("+ownPrefix+"status IN ('READY', 'SENT', 'FAILED'))")}
	if s.mark != nil {
		e.Why += " Stop the old publisher first."
		e.SQL = []string{fmt.Sprintf("BEGIN; %s UPDATE %s SET %sstatus = 'SENT' WHERE %s IS NOT NULL; COMMIT;", e.SQL[0], g.table.SQL(), ownPrefix, s.mark.sql())}
	} else {
		e.Why += " Every row that the table has is then published."
		if possible := g.possibleMarks(); len(possible) > 0 {
			e.Why += " If one of these marks published rows, set their status to SENT: " + columnList(possible) + "."
		}
	}
	g.add(e)
	g.add(Entry{Key: "mapping.statuses", Value: own.yaml(), Why: "The values of that column."})
	return own
}
