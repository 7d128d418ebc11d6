package schema

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/report"
)

// checkJournal leaves row security, triggers and publications to journalTrials.
func (r *checkRun) checkJournal(context.Context) error {
	if !r.use.ExactlyOnce {
		return nil
	}
	journal := r.journal()
	r.requireOwnTable(journal, ", which delivery ExactlyOnce needs",
		": schema apply --delivery ExactlyOnce --role ROLE creates it, with --own-schema in a schema that ORMs leave alone")
	if journal.Unlogged {
		r.addFinding(Finding{
			Code: report.Unlogged, Severity: Blocking, Details: ownDetails[journal.Name],
			Message: "table " + journal.SQL() + " is UNLOGGED: a crash or a fail-over of the server empties it, which causes duplicates that are not counted",
			Advice:  "make it logged", Statements: []string{"ALTER TABLE " + journal.SQL() + " SET LOGGED;"},
		})
	}
	return nil
}

// journalTrials write a real record, since policies and triggers judge only rows. No relay has its shard, so none waits for it.
// journal_write fails unless it has changed that record.
func journalTrials() []trial {
	const noShard = int64(-1)
	const journal = sqlstore.JournalTableName
	shards := pgx.NamedArgs{"shards": []int64{noShard}}
	return []trial{
		{name: "journal_rows"},
		{name: "journal_rewound", ownTable: journal},
		{name: "journal_create", ownTable: journal, runs: true, args: shards},
		{name: "journal_take", ownTable: journal, runs: true, args: shards},
		{name: "journal_write", ownTable: journal, runs: true, args: pgx.NamedArgs{
			"shards": []int64{noShard}, "generations": []int64{0}, "published": [][]byte{{0}}, "given_up": []bool{false}, "home": noShard,
			"entry": []byte{0}, "entry_shards": 0, "entered_at": time.Now(), "failed_repeats": 0, "in_doubt": 0, "durable": true,
		}},
		{name: "journal_read", ownTable: journal},
		{name: "journal_in_doubt", ownTable: journal},
	}
}
