package outboxtest

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

// Store is what the pipeline and replays require of an outbox.
type Store interface {
	pipeline.Store
	NewProbe() event.Probe
	Find(ctx context.Context, r sqlstore.Replay, limit int64) ([]sqlstore.RowKey, error)
	List(ctx context.Context, selection sqlstore.Selection, limit int64, payloads bool) ([]sqlstore.FailedRow, error)
	Replay(ctx context.Context, r sqlstore.Replay, rows []sqlstore.RowKey) ([]sqlstore.RowKey, error)
	Outcome(ctx context.Context, r sqlstore.Replay) (sqlstore.Outcome, error)
	Purge(ctx context.Context) (deleted int, more bool, err error)
}

type shardStore interface {
	Finish(ctx context.Context, b event.Batch, unacked bool)
	Balance(ctx context.Context) error
	FollowChanges(ctx context.Context, readsWriters bool) error
	FindLowRows(ctx context.Context) error
}

// The settlements of tests.
var (
	Sent       = event.Settlement{Action: event.Sent}
	RetryLater = event.Settlement{Action: event.Retry, Delay: time.Hour, Reason: "refused for now"}
	Fail       = event.Settlement{Action: event.Fail, Reason: "too large"}
)

// Relay calls a store as the pipeline does, one step at a time.
type Relay struct {
	Request event.ClaimRequest
	// Refuse has the outcome of an event's next attempt, by name. All other attempts succeed.
	Refuse map[string]event.Settlement
	store  Store
	t      *testing.T
}

// NewRelay returns a relay with batches of ten events.
func NewRelay(t *testing.T, store Store) *Relay {
	return &Relay{Request: event.ClaimRequest{Rows: 10}, Refuse: map[string]event.Settlement{}, store: store, t: t}
}

// maxClaims is only reached by a busy loop.
const maxClaims = 500

// Claim returns the next batch that has events or does not ask for another claim.
func (r *Relay) Claim() event.Batch {
	for claims := 0; ; claims++ {
		require.Less(r.t, claims, maxClaims, "empty claims keep asking for more")
		b, err := r.store.Claim(r.t.Context(), r.Request)
		require.NoError(r.t, err)
		require.LessOrEqual(r.t, len(b.Events), r.Request.Rows)
		if len(b.Events) > 0 || !b.More {
			return b
		}
	}
}

func (r *Relay) claimAfterErrors() (b event.Batch) {
	Eventually(r.t, "a claim succeeds", func() bool {
		var err error
		b, err = r.store.Claim(r.t.Context(), r.Request)
		return err == nil && len(b.Events) > 0
	})
	return b
}

// Settle records the same outcome for all events of b.
func (r *Relay) Settle(b event.Batch, s event.Settlement) event.RowCounts {
	counts, err := r.store.Settle(r.t.Context(), b, slices.Repeat([]event.Settlement{s}, len(b.Events)))
	require.NoError(r.t, err)
	return counts
}

// Finish ends a batch.
func (r *Relay) Finish(b event.Batch) {
	if store, ok := r.store.(shardStore); ok {
		store.Finish(r.t.Context(), b, false)
	}
}

// Release returns some events of b and finishes it.
func (r *Relay) Release(b event.Batch, mode event.ReleaseMode, events ...int) {
	if store, ok := r.store.(pipeline.RowStore); ok {
		counts, err := store.Release(r.t.Context(), b, events, mode)
		require.NoError(r.t, err)
		require.Equal(r.t, event.RowCounts{Released: len(events)}, counts)
	}
	r.Finish(b)
}

// Publish settles and finishes b. Like the publisher, it does not send the later events of a
// refused event's key.
func (r *Relay) Publish(b event.Batch) (published []string) {
	settlements, blocked := make([]event.Settlement, len(b.Events)), map[string]bool{}
	var unsent []int
	for i, e := range b.Events {
		switch refusal, isRefused := r.Refuse[nameOf(e)]; {
		case e.OrderKey() != nil && blocked[string(e.OrderKey())]:
			unsent = append(unsent, i)
		case isRefused:
			settlements[i], blocked[string(e.OrderKey())] = refusal, true
			delete(r.Refuse, nameOf(e))
		default:
			settlements[i], published = Sent, append(published, nameOf(e))
		}
	}
	_, err := r.store.Settle(r.t.Context(), b, settlements)
	require.NoError(r.t, err)
	r.Release(b, event.KeepDueTime, unsent...)
	return published
}

// Drain publishes until the store is idle. It lists the events by key, and those of a key in the
// order of publication.
func (r *Relay) Drain() string { return ByKey(strings.Fields(r.DrainInOrder())) }

// DrainInOrder is like Drain, but lists all events in the order of publication.
func (r *Relay) DrainInOrder() string {
	var published []string
	for idle, claims := 0, 0; idle < 2; claims++ {
		require.Less(r.t, claims, maxClaims, "the table does not drain")
		if b := r.Claim(); len(b.Events) > 0 {
			published, idle = append(published, r.Publish(b)...), 0
		} else {
			idle++
		}
		if store, ok := r.store.(shardStore); ok {
			require.NoError(r.t, store.FollowChanges(r.t.Context(), true))
		}
	}
	return strings.Join(published, " ")
}

// Await is Drain with a relay's periodic tasks, repeated until the wanted events have been
// published.
func (r *Relay) Await(want string) {
	r.t.Helper()
	var published []string
	Eventually(r.t, "publish "+want, func() bool {
		if store, ok := r.store.(shardStore); ok {
			require.NoError(r.t, store.Balance(r.t.Context()))
		}
		published = append(published, strings.Fields(r.Drain())...)
		r.Backlog()
		return len(published) >= len(strings.Fields(want))
	})
	require.Equal(r.t, want, ByKey(published))
}

// Backlog does what a relay does every five seconds: it searches for low rows, and samples the
// table.
func (r *Relay) Backlog() event.Backlog {
	if store, ok := r.store.(shardStore); ok {
		require.NoError(r.t, store.FindLowRows(r.t.Context()))
	}
	backlog, err := r.store.Backlog(r.t.Context())
	require.NoError(r.t, err)
	return backlog
}

// Replay replays all rows of a selection and counts them.
func (r *Relay) Replay(selection sqlstore.Selection) int {
	selection.Before = r.Backlog().SampledAt
	replay := sqlstore.Replay{Selection: selection, Request: []byte(rand.Text()), Reason: "repaired", RequestedBy: "test"}
	found, err := r.store.Find(r.t.Context(), replay, 1000)
	require.NoError(r.t, err)
	replayed, err := r.store.Replay(r.t.Context(), replay, found)
	require.NoError(r.t, err)
	return len(replayed)
}

// nameOf ignores the spaces with which tests enlarge a payload.
func nameOf(e event.Event) string { return strings.TrimSpace(string(e.Payload)) }

// Names lists the events of a batch like ByKey.
func Names(b event.Batch) string {
	names := make([]string, len(b.Events))
	for i, e := range b.Events {
		names[i] = nameOf(e)
	}
	return ByKey(names)
}

// ByKey sorts names by key and keeps the order within each key, which is all that a store promises.
func ByKey(names []string) string {
	return strings.Join(slices.SortedStableFunc(slices.Values(names), func(a, b string) int { return cmp.Compare(a[0], b[0]) }), " ")
}
