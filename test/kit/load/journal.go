package load

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

//go:embed journal.sql
var journalSQL string

// Journal has the totals of a fleet with delivery exactly once.
type Journal struct {
	// InDoubt is the relays' durable count of events. Repeated counts the times that a relay took up
	// an unfinished entry.
	InDoubt, Repeated int64
}

func (j Journal) String() string {
	return fmt.Sprintf("counted in doubt %d, entries repeated %d", j.InDoubt, j.Repeated)
}

// CreateJournal adds what `schema print --delivery ExactlyOnce` has about the journal, and a
// trigger that counts repeats.
func (t Tables) CreateJournal(ctx context.Context, role string) error {
	ddl, err := tablesql.Print(string(t.preset), t.outbox, role, schema.Use{ExactlyOnce: true})
	if err != nil {
		return fmt.Errorf("create the journal: %w", err)
	}
	statements := slices.DeleteFunc(strings.SplitAfter(ddl, ";\n"), func(s string) bool { return !strings.Contains(s, sqlstore.JournalTableName) })
	if _, err := t.pool.Exec(ctx, strings.Join(statements, "")+t.sql(journalSQL)); err != nil {
		return fmt.Errorf("create the journal: %w", err)
	}
	return nil
}

// Journal needs CreateJournal.
func (t Tables) Journal(ctx context.Context) (j Journal, err error) {
	err = t.pool.QueryRow(ctx, t.sql(`
		SELECT (SELECT COALESCE(sum(in_doubt), 0)::bigint FROM /*schema*/public.relayfleet_journal),
		       (SELECT count(*) FROM /*schema*/public.repeated_entries)`)).Scan(&j.InDoubt, &j.Repeated)
	if err != nil {
		return Journal{}, fmt.Errorf("read the journal: %w", err)
	}
	return j, nil
}

// checkDoubts marks the duplicates that were counted. Each uses up one mention in a log and one of
// the durable count.
func (c Checker) checkDoubts(ctx context.Context, v *Verdict) (err error) {
	v.Journal, err = c.Tables.Journal(ctx)
	if err != nil || c.Faults == nil {
		return err
	}
	mentions := map[string]int{}
	doubts, err := c.Faults.Doubts()
	for _, d := range doubts {
		if !slices.Contains(v.DoubtCauses, d.Cause) {
			v.DoubtCauses = append(v.DoubtCauses, d.Cause)
		}
		for _, id := range d.EventIDs {
			mentions[id]++
		}
	}
	left := v.Journal.InDoubt
	for i := range v.Duplicates {
		if d := &v.Duplicates[i]; left > 0 && mentions[d.EventID] > 0 {
			d.IsCounted, left = true, left-1
			mentions[d.EventID]--
		}
	}
	return err
}

// Doubt is a relay's warning that some events may be published twice.
type Doubt struct {
	Level, Msg, Cause string
	Count             int
	EventIDs          []string
}

// Doubts returns these warnings from the logs of all relays that Listen was told of.
func (f *Faults) Doubts() (found []Doubt, err error) {
	err = f.readLogs(func(_, log string) {
		for line := range strings.Lines(log) {
			var d Doubt
			if json.Unmarshal([]byte(line), &d) == nil && d.Level == "WARN" && d.Msg == "events may be published twice" {
				found = append(found, d)
			}
		}
	})
	return found, err
}
