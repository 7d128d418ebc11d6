package facts

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/shards"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Trial is a relay's statement that the check runs or explains, to see whether PostgreSQL accepts
// it. PostgreSQL applies rules and checks privileges and publications even for EXPLAIN, so a trial
// finds problems that no specific check looks for.
type Trial struct {
	// Name is the name of the statement's SQL file. The trial is skipped if relays do not use that
	// statement with these settings.
	Name string
	Need Need
	// MayMarkInstead says that relays mark the rows if a trigger refuses this DELETE.
	MayMarkInstead bool
	// OwnTable names the relayfleet_* table that the statement uses. It is empty for the outbox.
	OwnTable string
	// runs says that the statement is run, so that statement triggers fire too. Otherwise it is only
	// explained.
	runs bool
	// args are the statement's arguments; those left out are NULL. A statement that is run must
	// match no row with those NULLs.
	args pgx.NamedArgs
	sql  string
}

// Need says which events cannot be published without a statement.
type Need int

// A statement is needed for every event (a claim), for some (a retry), or for none (retention).
const (
	ForEveryEvent Need = iota
	ForSomeEvents
	ForNoEvent
)

// Refusal is a trial that PostgreSQL has refused.
type Refusal struct {
	Trial
	Err error
	// IsMet says that the relay has also hit this error in its real work, outside the trial.
	IsMet bool
}

// IsRefused says whether the statement of that name has failed its trial.
func (f Facts) IsRefused(name string) bool {
	return slices.ContainsFunc(f.Refusals, func(r Refusal) bool { return r.Name == name })
}

// TryStatements tries the statements of relays in a transaction that is rolled back, and records
// those that PostgreSQL refuses. The table must have no blocking finding. It takes one round trip,
// and one more for each refusal.
func TryStatements(ctx context.Context, db *Session, f Facts) (Facts, error) {
	for trials := renderTrials(f); len(trials) > 0; {
		reads := make([]postgres.Read, len(trials))
		for i, t := range trials {
			reads[i] = trialRead(f, t)
		}
		passed, err := db.Try(ctx, reads...)
		if IsContention(err) {
			f.Contention, err = err, nil
		}
		if !IsRefusal(err) || passed == len(trials) {
			return f, err
		}
		refused := trials[passed]
		f.Refusals = append(f.Refusals, Refusal{Trial: refused, Err: err, IsMet: db.pool.HasMet(err)})
		// Skip the remaining trials on the same relayfleet_* table. They need rows from earlier
		// trials, which have just been rolled back.
		trials = slices.DeleteFunc(trials[passed+1:], func(t Trial) bool { return t.OwnTable != "" && t.OwnTable == refused.OwnTable })
	}
	return f, nil
}

func renderTrials(f Facts) []Trial {
	sent := f.StoreSQL().Statements(f.Layout, 1)
	if f.Use.Pooling != settings.PoolingTransaction {
		for _, s := range ownership.Statements() {
			sent = append(sent, sqlstore.Statement{Statement: s})
		}
	}
	trials := trialsInRows
	if f.Mapping.ByShard() {
		trials = slices.Concat(trialsByShard(f), journalTrials())
	}
	trials = withSQL(slices.DeleteFunc(slices.Concat(trials, sharedTrials), func(t Trial) bool { return skipsTrial(f, t) }), sent)
	if whole := f.Layout; len(whole.Partitions.Skipped) > 0 { // Relays skip empty partitions only until they get rows.
		whole.Partitions = sqlstore.Partitions{}
		settle := Trial{Name: "settle_sent", Need: ForSomeEvents}
		trials = append(withSQL([]Trial{settle}, f.StoreSQL().Statements(whole, 1)), trials...)
	}
	return trials
}

// skipsTrial says whether a trial is left out: another finding already names the missing grant, or
// a relay is waiting to start and the result could not block it.
func skipsTrial(f Facts, t Trial) bool {
	switch {
	case t.Name == "retention" && !f.Relation.MayDelete:
		return true
	case t.Name == "replay" && !f.Audit().IsUsable():
		return true
	}
	return t.Need == ForNoEvent && f.Caller.IsWaiting
}

func withSQL(trials []Trial, sent []sqlstore.Statement) (found []Trial) {
	for _, t := range trials {
		if i := slices.IndexFunc(sent, func(s sqlstore.Statement) bool { return s.Name == t.Name }); i >= 0 {
			t.sql = sent[i].SQL[strings.Index(sent[i].SQL, "/* relayfleet:"):]
			found = append(found, t)
		}
	}
	return found
}

func trialRead(f Facts, t Trial) postgres.Read {
	statement := Fragments{"Statement": t.sql}
	if t.runs {
		return postgres.NewRead(f.Render("check_trial", statement), t.args)
	}
	return postgres.NewRead(f.Render("check_plan", statement), t.args)
}

// lockArgs are dummy arguments for the statements that take advisory locks. With NULL the planner
// would drop the calls of the lock functions, and check no privilege.
var lockArgs = pgx.NamedArgs{
	"key": 0, "fleet_key": 0, "fleet": 0, "config_hash_key": 0, "config_hash": 0, "session_key": 0, "session_id": 0, "claim_key": 0,
}

// sharedTrials are the trials for both ways of claiming. Their statements need catalog views and
// functions that a hardened database may revoke.
var sharedTrials = []Trial{
	{Name: "ownership_mutex", args: lockArgs},
	{Name: "ownership_locks"},
	{Name: "ownership_acquire", args: lockArgs},
	{Name: "ownership_guard", args: lockArgs},
	{Name: "backlog", Need: ForNoEvent},
	{Name: "backlog_capacity", Need: ForNoEvent},
	{Name: "audit_access", Need: ForNoEvent},
}

var trialsInRows = []Trial{
	{Name: "claim_begin"},
	{Name: "claim"},
	{Name: "claim_ordered"},
	{Name: "claim_priority"},
	{Name: "read"},
	{Name: "settle_sent", runs: true},
	{Name: "settle_retry", runs: true, Need: ForSomeEvents},
	{Name: "settle_failed", runs: true, Need: ForSomeEvents},
	{Name: "retention", Need: ForNoEvent},
	{Name: "replay", Need: ForNoEvent},
}

// trialsByShard returns the trials for claims by shard. They insert and then update a real crash
// record, because policies and triggers act only on real rows.
func trialsByShard(f Facts) []Trial {
	record := Trial{Name: "crashes_write", runs: true, Need: ForSomeEvents, OwnTable: sqlstore.CrashTableName, args: pgx.NamedArgs{
		"shards": []int64{shards.Count - 1}, "crashes": []int64{0}, "isolated_rows": []string{""}, "retries": true, "sending": false,
	}}
	return []Trial{
		{Name: "shards_lock", args: lockArgs},
		{Name: "guard", args: lockArgs},
		{Name: "claim", args: pgx.NamedArgs{"max_bytes": 1}}, // With NULL the planner would drop the payload.
		{Name: "claim_state"},
		{Name: "settle_sent", runs: true, MayMarkInstead: f.DeletesAtOnce()},
		{Name: "settle_mark", runs: true, Need: ForSomeEvents},
		{Name: "settle_refused", runs: true, Need: ForSomeEvents},
		{Name: "retention", Need: ForNoEvent},
		{Name: "replay", Need: ForNoEvent},
		{Name: "crashes_read", Need: ForSomeEvents, OwnTable: sqlstore.CrashTableName},
		record,
		record,
	}
}

// journalTrials returns the trials of the journal's statements. They write a real record, because
// policies and triggers act only on real rows. Its shard does not exist, so no relay waits for its
// lock. journal_write fails unless it has changed that record.
func journalTrials() []Trial {
	const noShard = int64(-1)
	const journal = sqlstore.JournalTableName
	shards := pgx.NamedArgs{"shards": []int64{noShard}}
	return []Trial{
		{Name: "journal_rows"},
		{Name: "journal_rewound", OwnTable: journal},
		{Name: "journal_create", OwnTable: journal, runs: true, args: shards},
		{Name: "journal_take", OwnTable: journal, runs: true, args: shards},
		{Name: "journal_write", OwnTable: journal, runs: true, args: pgx.NamedArgs{
			"shards": []int64{noShard}, "generations": []int64{0}, "published": [][]byte{{0}}, "given_up": []bool{false}, "home": noShard,
			"entry": []byte{0}, "entry_shards": 0, "entered_at": time.Now(), "failed_repeats": 0, "in_doubt": 0, "durable": true,
		}},
		{Name: "journal_read", OwnTable: journal},
		{Name: "journal_in_doubt", OwnTable: journal},
	}
}
