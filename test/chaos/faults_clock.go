package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/relayfleet/relayfleet/hack/database/postgres"
	"github.com/relayfleet/relayfleet/test/network"
)

func clockFaults() []Fault {
	return []Fault{
		{Name: "clock of the database stepped", Expensive: needsAnotherServer, Steady: true, Strike: stepDatabaseClock},
	}
}

// fewWaiting is how many rows are to wait when the clock goes back.
const fewWaiting = 20

// stepDatabaseClock lets the database's clock jump forward, over the end of claims that
// relays hold, and then back, so that rows which were due have to wait for their time to
// come again. It counts both.
func stepDatabaseClock(ctx context.Context, s *Stage, r *rand.Rand) (hits int, err error) {
	clock, err := postgres.NewClock()
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, clock.Remove()) }()
	if err := s.restartWith(ctx, clock.Environment()); err != nil {
		return 0, err
	}
	held, forwardErr := s.stepForward(ctx, r, clock, s.Lease+time.Duration(1+r.IntN(10))*time.Second)
	waiting, backErr := s.stepBack(ctx)
	return held + waiting, errors.Join(forwardErr, backErr)
}

// stepBack lets the server come back with the machine's clock, which is behind the one
// it had, and returns how many rows have to wait for their time now.
func (s *Stage) stepBack(ctx context.Context) (waiting int, err error) {
	var links []*network.Link
	for _, site := range s.Sites {
		links = append(links, site.Database)
	}
	return disturbed(ctx, links, (*network.Link).Cut, func() (int, error) {
		waitErr := s.awaitWaiting(ctx)
		if err := errors.Join(waitErr, s.restartWith(ctx, nil)); err != nil {
			return 0, err
		}
		return s.notDueYet(ctx)
	})
}

// awaitWaiting waits until each fleet has rows that nobody can claim.
func (s *Stage) awaitWaiting(ctx context.Context) error {
	for _, fleet := range s.Fleets {
		err := until(ctx, "rows that wait", func() bool {
			waiting, err := fleet.Count(ctx, s, "status = 'READY'")
			return err == nil && waiting >= fewWaiting
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// stepForward ends the claims of a relay that knows nothing of it, and returns how many
// rows it held.
func (s *Stage) stepForward(ctx context.Context, r *rand.Rand, clock *postgres.Clock, step time.Duration) (held int, err error) {
	pod := pick(r, s.Pods())
	if err := pod.AwaitRunning(ctx); err != nil {
		return 0, err
	}
	if held, err = s.freezeHolding(ctx, pod, r.IntN(2) == 0); err != nil {
		return 0, err
	}
	return mending(func() (int, error) {
		if err := clock.Step(step); err != nil {
			return 0, err
		}
		return held, until(ctx, "others to take what "+pod.Name+" held", func() bool {
			still, err := s.held(ctx, pod)
			return err == nil && still == 0
		})
	}, pod.Relay().Thaw)
}

// notDueYet counts the rows whose time is still to come.
func (s *Stage) notDueYet(ctx context.Context) (total int, err error) {
	for _, fleet := range s.Fleets {
		err := until(ctx, "the database to answer", func() bool {
			waiting, err := fleet.Count(ctx, s, "status = 'READY' AND next_attempt_at > clock_timestamp()")
			if err == nil {
				total += int(waiting)
			}
			return err == nil
		})
		if err != nil {
			return total, err
		}
	}
	return total, nil
}

// restartWith starts the database again, with these variables beside its own.
func (s *Stage) restartWith(ctx context.Context, environment []string) error {
	options := s.Database.Options()
	options.Environment = environment
	if err := s.Database.Stop(ctx); err != nil {
		return err
	}
	server, err := postgres.Start(ctx, options)
	if err != nil {
		return fmt.Errorf("start the database with another environment: %w", err)
	}
	s.Database = server
	return nil
}
