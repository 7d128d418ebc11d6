package cluster

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	// burst keeps relays busy: an idle relay rarely holds claims.
	burst = 5000
	// statementGrace lets a statement finish that was sent just before a freeze.
	statementGrace = 200 * time.Millisecond
)

// claimedRows counts the rows that a relay has claimed and not yet settled or given back.
func (s *System) claimedRows(ctx context.Context, f *Fleet, p corev1.Pod) (int, error) {
	return f.aggregate(ctx, s, "count(*)", isHeldBy(f, p))
}

// leasedRows counts the rows on which a relay still has a live lease.
func (s *System) leasedRows(ctx context.Context, f *Fleet, p corev1.Pod) (int, error) {
	return f.aggregate(ctx, s, "count(*)", isHeldBy(f, p)+" AND lease_until > clock_timestamp()")
}

func isHeldBy(f *Fleet, p corev1.Pod) string {
	return "status = 'INPROGRESS' AND claim_token IN (SELECT claim_token FROM " + f.Name + ".claims WHERE client = 'relayfleet " + p.Name + "')"
}

// claimedBatches counts the batches that a relay has claimed in its life.
func (s *System) claimedBatches(ctx context.Context, f *Fleet, p corev1.Pod) (n int, err error) {
	err = s.Owner.QueryRow(ctx, "SELECT count(*) FROM "+f.Name+".claims WHERE client = $1", "relayfleet "+p.Name).Scan(&n)
	return n, err
}

// freezeOne freezes one relay of the fleet in the middle of a batch, and returns how many
// rows it holds.
func (s *System) freezeOne(ctx context.Context, f *Fleet) (p corev1.Pod, held int, err error) {
	pods, err := s.pods(ctx, f)
	if err != nil {
		return corev1.Pod{}, 0, err
	}
	held, err = s.freezeWithClaims(ctx, f, pods[0])
	return pods[0], held, err
}

// freezeWithClaims freezes the relay again and again until it is caught with claimed rows. The
// bursts run in the background, because a fleet has often drained a burst by the time Burst
// returns: its last transactions only roll back.
func (s *System) freezeWithClaims(ctx context.Context, f *Fleet, p corev1.Pod) (held int, err error) {
	stop := s.keepBusy(ctx, f)
	defer func() { err = errors.Join(err, stop()) }()
	err = await(ctx, "pod "+p.Name+" is caught in the middle of a batch", func(ctx context.Context) (bool, string, error) {
		if err := signal(p, syscall.SIGSTOP); err != nil {
			return false, "", err
		}
		if err := service.Sleep(ctx, statementGrace); err != nil {
			return false, "", err
		}
		held, err = s.claimedRows(ctx, f, p)
		if held > 0 && err == nil {
			return true, "", nil
		}
		return false, "it holds nothing", errors.Join(err, signal(p, syscall.SIGCONT))
	})
	return held, err
}

// keepBusy commits a burst whenever the fleet's backlog is small, until stop is called.
func (s *System) keepBusy(ctx context.Context, f *Fleet) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		for service.Sleep(ctx, pollInterval) == nil {
			waiting, err := f.aggregate(ctx, s, "count(*)", "status IN ('READY', 'INPROGRESS')")
			if err == nil && waiting < burst/2 {
				err = f.producer.Burst(ctx, burst)
			}
			if err != nil && ctx.Err() == nil {
				ended <- err
				return
			}
		}
		ended <- nil
	}()
	return func() error { cancel(); return <-ended }
}

// awaitReclaimed waits until other relays have reclaimed the rows of a frozen relay.
func (s *System) awaitReclaimed(ctx context.Context, f *Fleet, p corev1.Pod) error {
	return await(ctx, "other relays reclaim the rows of pod "+p.Name, func(ctx context.Context) (bool, string, error) {
		held, err := s.claimedRows(ctx, f, p)
		return held == 0, fmt.Sprintf("it still holds %d rows", held), err
	})
}
