package schema

import (
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/ownership"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// trial is a statement of the store that the check sends as a relay would. PostgreSQL applies rules, and checks privileges
// and publications, before it reads a row, even for EXPLAIN. So a trial finds causes that no other check knows.
type trial struct {
	// name is that of the statement's file. A trial of a statement that the store does not send is left out.
	name string
	need need
	// runs: the statement is run, so that statement triggers fire too. Otherwise it is only explained.
	runs bool
	// args are NULL unless they are given. A statement that runs must then address no row.
	args pgx.NamedArgs
	// mayMarkInstead: if a trigger refuses this DELETE, relays mark the rows.
	mayMarkInstead bool
	// ownTable names the table of the statement, unless that is the outbox.
	ownTable string
	sql      string
}

// need says which events cannot be published without a statement.
type need int

const (
	forEveryEvent need = iota
	forSomeEvents
	forNoEvent
)

// lockArgs keep the calls of lock functions in a plan. With NULL the planner would drop them, and check no privilege.
var lockArgs = pgx.NamedArgs{
	"key": 0, "fleet_key": 0, "fleet": 0, "config_hash_key": 0, "config_hash": 0, "session_key": 0, "session_id": 0, "claim_key": 0,
}

// sharedTrials need views and functions of the catalog, which a hardened database revokes.
var sharedTrials = []trial{
	{name: "ownership_mutex", args: lockArgs},
	{name: "ownership_locks"},
	{name: "ownership_acquire", args: lockArgs},
	{name: "ownership_guard", args: lockArgs},
	{name: "backlog", need: forNoEvent},
	{name: "backlog_capacity", need: forNoEvent},
	{name: "audit_access", need: forNoEvent},
}

// checkStatements takes one round trip, and one more for each statement that is refused.
func (r *checkRun) checkStatements(ctx context.Context) error {
	if r.blocked() {
		return nil
	}
	for trials := r.renderTrials(); len(trials) > 0; {
		reads := make([]outbox.Read, len(trials))
		for i, t := range trials {
			reads[i] = r.trialRead(t)
		}
		passed, err := r.try(ctx, reads...)
		if !isRefusal(err) || passed == len(trials) {
			return r.reportUntried(err)
		}
		refused := trials[passed]
		if err := r.reportRefusal(ctx, refused, err); err != nil {
			return err
		}
		// The trials of an own table build on each other's rows, which the refusal has rolled back.
		trials = slices.DeleteFunc(trials[passed+1:], func(t trial) bool { return t.ownTable != "" && t.ownTable == refused.ownTable })
	}
	return nil
}

func (r *checkRun) try(ctx context.Context, reads ...outbox.Read) (passed int, err error) {
	passed, err = r.reader.Try(ctx, append([]outbox.Read{outbox.NewRead(r.render("check_trial_timeout", nil))}, reads...)...)
	return max(passed-1, 0), err
}

func (r *checkRun) renderTrials() []trial {
	sent := r.storeSQL().Statements(r.layout, 1)
	if r.use.Pooling != settings.PoolingTransaction {
		for _, s := range ownership.Statements() {
			sent = append(sent, sqlstore.Statement{Statement: s})
		}
	}
	trials := withSQL(slices.DeleteFunc(slices.Concat(r.mode.trials(r), sharedTrials), r.skipsTrial), sent)
	if whole := r.layout; len(whole.Partitions.Skipped) > 0 { // Relays skip empty partitions only until they get rows.
		whole.Partitions = sqlstore.Partitions{}
		settle := trial{name: "settle_sent", need: forSomeEvents}
		trials = append(withSQL([]trial{settle}, r.storeSQL().Statements(whole, 1)), trials...)
	}
	return trials
}

// skipsTrial is true if another finding names the missing grant, or if the result could not stop the relay that waits for it.
func (r *checkRun) skipsTrial(t trial) bool {
	return t.name == "retention" && !r.relation.MayDelete || t.name == "replay" && !r.audit().isUsable() ||
		t.need == forNoEvent && r.purpose == forRelay
}

func withSQL(trials []trial, sent []sqlstore.Statement) (found []trial) {
	for _, t := range trials {
		if i := slices.IndexFunc(sent, func(s sqlstore.Statement) bool { return s.Name == t.name }); i >= 0 {
			t.sql = sent[i].SQL[strings.Index(sent[i].SQL, "/* relayfleet:"):]
			found = append(found, t)
		}
	}
	return found
}

func (r *checkRun) trialRead(t trial) outbox.Read {
	statement := fragments{"Statement": t.sql}
	if t.runs {
		return outbox.NewRead(r.render("check_trial", statement), t.args)
	}
	return outbox.NewRead(r.render("check_plan", statement), t.args)
}
