package publish

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// reconnectPause keeps a busy relay from trying a refused login for each batch.
const reconnectPause = 5 * time.Second

// Worker publishes with a producer of its own. A broker can refuse that producer while the
// connections of others work, for example after a change of the password or at a connection limit.
// The worker then takes turns on the connections of one of those. It is not safe for concurrent
// use.
type Worker struct {
	own *Producer
	all []*Producer
	// refused is the code of the latest failure to connect, or empty after a success.
	refused problem.Code
	retryAt time.Time
}

// NewWorker returns a worker that publishes with own. While own cannot connect, the worker borrows
// the connections of the first connected producer in all.
func NewWorker(own *Producer, all []*Producer) *Worker { return &Worker{own: own, all: all} }

// Publish is Producer.Publish.
func (w *Worker) Publish(ctx context.Context, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error) {
	outcomes, err := w.choose(ctx, deadline).publishFor(ctx, w.own, b, deadline)
	// Even a connected producer can have a login refused, when it connects to another leader. That is
	// no outage while some producer is connected and no outcome is unknown. The unsent events are
	// claimed again.
	found, isProblem := errors.AsType[*problem.Problem](err)
	isUnknown := func(o event.Outcome) bool { return o.Kind == event.Unknown }
	isLoginRefused := isProblem && isRefusedLogin(found)
	if isLoginRefused && w.firstConnected().isConnected.Load() && !slices.ContainsFunc(outcomes, isUnknown) {
		w.noteRefusal(found)
		return outcomes, nil
	}
	return outcomes, err
}

func isRefusedLogin(p *problem.Problem) bool {
	return p.Code == problem.AuthenticationFailed || p.Code == problem.TooManyConnects
}

func (w *Worker) noteRefusal(found *problem.Problem) {
	if found.Code != w.refused {
		w.own.config.Log.Warn("cannot open another connection, trying the open ones",
			"dependency", "broker", "code", found.Code, "error", found)
	}
	w.refused, w.retryAt = found.Code, time.Now().Add(reconnectPause)
}

// choose returns the producer whose connections send the next batch. That is the worker's own,
// unless it cannot log in while another is connected. If none is connected, the worker's own
// producer tries, and reports the outage.
func (w *Worker) choose(ctx context.Context, deadline *event.Deadline) *Producer {
	if w.own.isConnected.Load() || w.firstConnected() == w.own || deadline.Passed() {
		return w.own
	}
	if time.Now().Before(w.retryAt) {
		return w.firstConnected()
	}
	found, isProblem := errors.AsType[*problem.Problem](w.own.logIn(ctx, deadline))
	if !isProblem {
		w.refused = ""
		return w.own
	}
	if ctx.Err() != nil || deadline.Passed() {
		// The login ran out of time and was not refused. The next batch uses borrowed connections, which
		// shows whether the broker is down.
		w.retryAt = time.Now().Add(reconnectPause)
	} else {
		w.noteRefusal(found)
	}
	return w.firstConnected()
}

// firstConnected returns the first producer that has a session, or the worker's own if none has.
func (w *Worker) firstConnected() *Producer { return firstConnectedOr(w.own, w.all) }

func firstConnectedOr(fallback *Producer, all []*Producer) *Producer {
	if i := slices.IndexFunc(all, func(p *Producer) bool { return p.isConnected.Load() }); i >= 0 {
		return all[i]
	}
	return fallback
}

// ConnectOne makes sure that one of the producers has connections, which workers can borrow.
func ConnectOne(ctx context.Context, all []*Producer) error {
	return firstConnectedOr(all[0], all).Connect(ctx)
}

// logIn opens the session ahead of a batch. It has no shorter timeout than the batch's deadline: a
// broker that refuses a login does so quickly, and a slow login may only be waiting for its turn
// under the broker's limit on the rate of logins.
func (p *Producer) logIn(ctx context.Context, deadline *event.Deadline) error {
	ctx, release, err := p.acquire(ctx, deadline)
	if err != nil {
		return err
	}
	defer release()
	if err := p.open(ctx, deadline); err != nil {
		found := wire.ProblemOf("connect", err)
		p.noteRefusedLogin(found)
		p.discard()
		return found
	}
	return nil
}
