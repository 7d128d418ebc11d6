package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"time"

	"github.com/relayfleet/relayfleet/hack/service"
)

func relayFaults() []Fault {
	return []Fault{
		{Name: "relay killed while it holds claims", Steady: true, Strike: killHolding},
		{Name: "relay frozen beyond its lease", Steady: true, Strike: freezeBeyondLease},
		{Name: "relay killed after a publication, before it is recorded", Expensive: waitsForTimeouts, Steady: true, Strike: killBeforeSettle},
		{Name: "relay told to end in the middle of a batch", Steady: true, Strike: terminateHolding},
		{Name: "all relays killed", Expensive: waitsForTimeouts, Steady: true, Strike: killAll},
	}
}

func killHolding(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	pod := pick(r, s.Pods())
	held, err := s.freezeHolding(ctx, pod, false)
	if err != nil {
		return 0, err
	}
	return held, pod.Relay().Signal(syscall.SIGKILL)
}

func killBeforeSettle(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	pod := pick(r, s.Pods())
	held, err := s.freezeHolding(ctx, pod, true)
	if err != nil {
		return 0, err
	}
	return held, pod.Relay().Signal(syscall.SIGKILL)
}

// freezeBeyondLease lets the relay go on when others have taken all that it held.
func freezeBeyondLease(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	pod := pick(r, s.Pods())
	held, err := s.freezeHolding(ctx, pod, r.IntN(2) == 0)
	if err != nil {
		return 0, err
	}
	return mending(func() (int, error) {
		return held, until(ctx, "the end of the leases of "+pod.Name, func() bool {
			still, err := s.held(ctx, pod)
			return err == nil && still == 0
		})
	}, pod.Relay().Thaw)
}

func terminateHolding(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	pod := pick(r, s.Pods())
	held, err := s.freezeHolding(ctx, pod, false)
	if err != nil {
		return 0, err
	}
	relay := pod.Relay()
	if err := relay.Signal(syscall.SIGTERM); err != nil {
		return 0, err
	}
	if err := relay.Thaw(); err != nil {
		return 0, err
	}
	_, err = relay.Wait(ctx)
	return held, err
}

func killAll(_ context.Context, s *Stage, _ *rand.Rand) (hits int, err error) {
	for _, pod := range s.Pods() {
		if err := pod.Relay().Signal(syscall.SIGKILL); err != nil {
			return hits, err
		}
		hits++
	}
	return hits, nil
}

const (
	// slowBroker keeps claims open for long enough to be caught.
	slowBroker = 40 * time.Millisecond
	// inFlight is enough for a statement that the server had got before a freeze.
	inFlight = 200 * time.Millisecond
)

// freezeHolding freezes the relay at a moment at which it holds claims and, if
// delivered is set, the consumer has got some of their events already: between the
// broker's answer and the settle. It returns how many rows are held.
func (s *Stage) freezeHolding(ctx context.Context, pod *Pod, delivered bool) (held int, err error) {
	for _, link := range pod.Site.Brokers {
		if err := link.Delay(slowBroker, slowBroker/2); err != nil {
			return 0, err
		}
		defer func() { err = errors.Join(err, link.Mend(ctx)) }()
	}
	for began := time.Now(); time.Since(began) < patience; {
		if err := pod.Relay().Freeze(ctx); err != nil {
			return 0, err
		}
		if held, err = s.caught(ctx, pod, delivered); err != nil {
			return 0, errors.Join(err, pod.Relay().Thaw())
		}
		if held > 0 {
			return held, nil
		}
		if err := pod.Relay().Thaw(); err != nil {
			return 0, err
		}
		if err := service.Sleep(ctx, 5*time.Millisecond); err != nil { // Let it come to another moment.
			return 0, err
		}
	}
	return 0, fmt.Errorf("%s was never caught in the middle of a batch", pod.Name)
}

// caught tells how many rows a frozen relay holds for good: nothing that is still under
// way may change that.
func (s *Stage) caught(ctx context.Context, pod *Pod, delivered bool) (held int, err error) {
	if held, err = s.held(ctx, pod); err != nil || held == 0 {
		return 0, err
	}
	if err := service.Sleep(ctx, inFlight); err != nil {
		return 0, err
	}
	if held, err = s.held(ctx, pod); err != nil || held == 0 || !delivered {
		return held, err
	}
	return s.heldAndDelivered(ctx, pod)
}

// held counts the rows that the relay has claimed and still holds.
func (s *Stage) held(ctx context.Context, pod *Pod) (int, error) {
	return s.heldAnd(ctx, pod, "true")
}

// heldAndDelivered counts those of them that the consumer has got already.
func (s *Stage) heldAndDelivered(ctx context.Context, pod *Pod) (int, error) {
	return s.heldAnd(ctx, pod, "EXISTS (SELECT 1 FROM "+pod.Fleet+".receipts AS r WHERE r.event_id = o.event_id)")
}

func (s *Stage) heldAnd(ctx context.Context, pod *Pod, condition string) (n int, err error) {
	err = s.Owner.QueryRow(ctx, `SELECT count(*) FROM `+pod.Fleet+`.outbox AS o JOIN `+pod.Fleet+`.claims AS c USING (claim_token)
		WHERE o.status = 'INPROGRESS' AND c.client = $1 AND `+condition, "relayfleet "+pod.Relay().Name).Scan(&n)
	if err != nil {
		return 0, fmt.Errorf("ask what %s holds: %w", pod.Name, err)
	}
	return n, nil
}
