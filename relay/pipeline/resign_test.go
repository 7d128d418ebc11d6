package pipeline

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
)

var errSilent = &fakeError{problem.Problem{Code: problem.Unreachable}}

// reply is what becomes of a batch, and when.
type reply struct {
	after time.Duration
	err   error
}

// replies has the reply to each batch, by the id of its first event.
type replies map[string]reply

func (r replies) Publish(ctx context.Context, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error) {
	ctx, cancel := deadline.Context(ctx)
	defer cancel()
	got := r[b.Events[0].ID]
	select {
	case <-time.After(got.after):
	case <-ctx.Done():
		got.err = errSilent
	}
	if got.err != nil {
		return allOfKind(b, event.Unknown), got.err
	}
	return allOfKind(b, event.Published), nil
}

func TestRelayResignsOnlyWithoutAnyAcknowledgement(t *testing.T) {
	const s = time.Second
	lost, endless, quick := reply{34 * s, errSilent}, reply{after: time.Hour}, reply{3 * s, errSilent}
	refused := reply{34 * s, &fakeError{problem.Problem{Code: problem.BrokerFailed, Outage: true}}}
	for name, c := range map[string]struct {
		replies                  replies
		poison                   []string
		isAlone, checkFails      bool
		resignations, suspicions int
	}{
		"requests vanish":               {replies: replies{"0": lost, "10": endless}, resignations: 1},
		"they vanish after an answer":   {replies: replies{"0": lost, "10": {after: s}}, resignations: 1},
		"connections hang":              {replies: replies{"0": endless, "10": endless}, checkFails: true, resignations: 1},
		"there is no other relay":       {replies: replies{"0": lost}, isAlone: true, resignations: 1, suspicions: 1},
		"the broker is slow":            {replies: replies{"0": {after: 34 * s}, "10": {after: 34 * s}}},
		"the broker lacks replicas":     {replies: replies{"0": refused, "10": refused}},
		"other events are acknowledged": {replies: replies{"0": lost, "10": {after: 30 * s}}, suspicions: 1},
		"one batch fails quickly":       {replies: replies{"0": quick}, suspicions: 1},
		"a suspected event fails":       {replies: replies{"p": lost}, poison: []string{"p"}, suspicions: 1},
		"it fails after another batch":  {replies: replies{"0": quick, "p": quick}, poison: []string{"p"}, resignations: 1, suspicions: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				suspicions, trips := 0, 0
				f, store := newShardFixture(20, 2, countFailures(&suspicions, &trips), func(config *Config) {
					config.Publishers, config.MaxClaimDuration = []Publisher{c.replies, c.replies}, 5*time.Minute
				})
				store.hasSpare, store.poison = !c.isAlone, c.poison
				stop := f.start(t)
				time.Sleep(s)
				if c.checkFails {
					f.broker.set(errSilent)
				}
				time.Sleep(35 * s)
				store.mu.Lock()
				open := store.open
				store.mu.Unlock()
				stop()
				require.Zero(t, open, "a batch still keeps its shards")
				require.EqualValues(t, c.resignations, store.resignations.Load())
				require.Equal(t, c.suspicions, suspicions)
			})
		})
	}
}

func TestBatchThatWasClaimedDuringAResignationIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, store := newShardFixture(20, 2, func(c *Config) {
			r := replies{"0": {19 * time.Second, errSilent}}
			c.Publishers = []Publisher{r, r}
		})
		store.hasSpare, store.claimTakes = true, 20*time.Second
		f.runFor(t, 41*time.Second)
		require.EqualValues(t, 1, store.resignations.Load())
		require.Len(t, store.released, 20)
	})
}
