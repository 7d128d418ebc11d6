package outboxtest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

var outcomes = []testCase{
	{"events are delivered once and in order", delivery},
	{"an event has the content of its row", content},
	{"a key is in one batch at a time", oneBatchPerKey},
	{"a retry waits and blocks only its key", retry},
	{"a FAILED event halts its key until a replay", failed},
	{"the backlog has the causes of the oldest FAILED events", failureCauses},
	{"a discard keeps the event and frees its key", discard},
	{"the waiting events of a topic are marked as FAILED", markByTopic},
	{"an event that is marked on its way is published once", markInFlight},
	{"a refusal does not undo a mark", markBeforeRefusal},
	{"a repair spares a row whose topic was corrected", correctedTopic},
	{"a range of time has no row without a time", rangeOfTime},
	{"a replay counts the events that fail again", failedAgain},
	{"a backlog above the cap is estimated", estimate},
	{"a backlog that the sampled pages hold little of is counted", recount},
	{"a release costs no attempt", release},
	{"an outage of a topic costs no attempt", topicOutage},
	{"postponed events stay in the backlog", postponedBacklog},
	{"a repeated settle changes nothing", repeatedSettle},
	{"an empty table gives an empty batch", emptyTable},
	{"an outcome affects only its own event", selectiveOutcome},
	{"invalid arguments are errors", invalidArguments},
}

func delivery(t *testing.T, f fixture) {
	r := f.relay()
	r.Request.Rows = 3
	f.Insert("a1 b1 a2 c1 a3 b2 a4 d1 a5 c2")
	require.Equal(t, 10, r.Backlog().Eligible)
	r.Await("a1 a2 a3 a4 a5 b1 b2 c1 c2 d1")
	require.Empty(t, f.Unsent())
	require.Zero(t, r.Backlog().Eligible)
}

func content(t *testing.T, f fixture) {
	r := f.relay()
	for _, row := range []string{"1", "2"} { // A store may read its first batch differently.
		id := database.Query[string](t, f.Owner, `INSERT INTO outbox (topic, key, payload, headers, created_at)
			VALUES ('orders', 'a', '\x00ff', '{"h": "v"}', now() - interval '1 hour') RETURNING event_id::text`)
		b := r.Claim()
		require.Len(t, b.Events, 1)
		e := b.Events[0]
		require.Equal(t, []string{id, row, "orders", "a", "\x00\xff"}, []string{e.ID, e.Row, e.Topic, string(e.Key), string(e.Payload)})
		require.Equal(t, []event.Header{{Key: "h", Value: []byte("v")}}, e.Headers)
		require.InDelta(t, 1, e.Age.Hours(), 0.1)
		r.Publish(b)
	}
	f.Exec("INSERT INTO outbox DEFAULT VALUES")
	tombstone := r.Claim()
	require.Len(t, tombstone.Events, 1)
	require.Nil(t, tombstone.Events[0].Key)
	require.Nil(t, tombstone.Events[0].Payload)
	r.Publish(tombstone)
}

func oneBatchPerKey(t *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1")
	inFlight := r.Claim()
	f.Insert("a2 b1")
	r.Await("b1")
	require.Equal(t, []string{"a1"}, r.Publish(inFlight))
	r.Await("a2")
}

func retry(t *testing.T, f fixture) {
	r := f.relay()
	r.Refuse["a2"] = RetryLater
	f.Insert("a1 a2 a3 b1")
	r.Await("a1 b1")
	require.Equal(t, "a2", f.Where("attempts = 1 AND last_error = 'refused for now' AND next_attempt_at - now() BETWEEN '50 min' AND '1 hour'"))

	const makeDue = "UPDATE outbox SET next_attempt_at = now() WHERE payload = 'a2'"
	r.Refuse["a2"] = RetryLater
	f.Exec(makeDue)
	f.Insert("a4 b2")
	r.Await("b2")
	require.Equal(t, "a2", f.Where("attempts = 2"))
	f.Exec(makeDue)
	r.Await("a2 a3 a4")
}

func failed(t *testing.T, f fixture) {
	r := f.relay()
	r.Refuse["a2"] = Fail
	f.Insert("a1 a2 a3 b1 a4")
	r.Await("a1 b1")
	require.Equal(t, "a2", f.Where("failed_at IS NOT NULL AND last_error = 'too large'"))
	backlog := r.Backlog()
	require.Equal(t, []int{0, 1, 2}, []int{backlog.Eligible, backlog.Failed, backlog.Blocked})
	require.Equal(t, 1, r.Replay(sqlstore.Selection{}))
	f.Insert("a5")
	r.Await("a2 a3 a4 a5")
	require.Empty(t, f.Unsent())
}

func failureCauses(t *testing.T, f fixture) {
	r := f.relay()
	require.Empty(t, r.Backlog().FailureCauses)
	f.Insert("a1 b1 c1 d1 e1 f1 g1 h1 i1 j1 k1")
	require.Equal(t, 11, r.Mark(""))
	require.Equal(t, []string{problem.FailedMarked}, r.Backlog().FailureCauses)

	f.Exec("UPDATE outbox SET last_error = $1, failed_at = failed_at + interval '1 hour' WHERE payload = 'a1'", problem.WhyTopicMissing)
	f.Exec("UPDATE outbox SET last_error = $1 WHERE payload = 'k1'", problem.WhyLargerThanTopic+" (it has 9 bytes)")
	f.Exec("UPDATE outbox SET last_error = NULL WHERE payload = 'b1'; UPDATE outbox SET last_error = 'private' WHERE payload = 'c1'")
	require.Equal(t, []string{problem.FailedMarked, problem.FailedOther, problem.FailedTooLarge}, r.Backlog().FailureCauses,
		"the newest is not among the ten")
}

func release(t *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1")
	for _, cause := range []event.ReleaseMode{event.DueNow, event.KeepDueTime, event.KeepDueTime} {
		b := r.Claim()
		require.Equal(t, "a1", Names(b))
		require.Equal(t, 1, b.Events[0].Attempts)
		require.Empty(t, r.Drain())
		r.Release(b, cause, 0)
	}
	f.Insert("a2")
	r.Await("a1 a2")
}

func repeatedSettle(t *testing.T, f fixture) {
	r := f.relay()
	for name, settlement := range map[string]event.Settlement{"a1": Sent, "b1": RetryLater, "c1": Fail} {
		f.Insert(name)
		b := r.Claim()
		counts := r.Settle(b, settlement)
		require.Equal(t, 1, counts.Sent+counts.Retried+counts.Failed)
		before := f.Versions()
		require.Equal(t, event.RowCounts{AlreadyRecorded: 1}, r.Settle(b, settlement))
		require.Equal(t, before, f.Versions())
		r.Finish(b)
	}
}

func emptyTable(t *testing.T, f fixture) {
	r := f.relay()
	require.Empty(t, r.Claim().Events)
	backlog := r.Backlog()
	require.Equal(t, []int{0, 0, 0}, []int{backlog.Eligible, backlog.Failed, backlog.Blocked})
}

func selectiveOutcome(t *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1 a2")
	b := r.Claim()
	require.Equal(t, "a1 a2", Names(b))
	before := f.Versions()
	counts, err := r.store.Settle(t.Context(), b, []event.Settlement{Sent, {Action: event.Leave}})
	require.NoError(t, err)
	require.Equal(t, event.RowCounts{Sent: 1}, counts)
	require.Equal(t, "a2", f.Unsent())
	require.Contains(t, f.Versions(), before[1], "the other row is not written")
	r.Release(b, event.DueNow, 1)
}

func invalidArguments(t *testing.T, f fixture) {
	r := f.relay()
	f.Insert("a1 a2")
	_, err := r.store.Claim(t.Context(), event.ClaimRequest{})
	require.Error(t, err, "no rows requested")
	b := r.Claim()
	_, err = r.store.Settle(t.Context(), b, []event.Settlement{Sent})
	require.Error(t, err, "one settlement for two events")
	foreign := b
	foreign.Claim = "another store's"
	_, err = r.store.Settle(t.Context(), foreign, []event.Settlement{Sent, Sent})
	require.Error(t, err)
	require.Equal(t, "a1 a2", f.Unsent())
	require.Equal(t, []string{"a1", "a2"}, r.Publish(b))
}
