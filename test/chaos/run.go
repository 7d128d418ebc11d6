package chaos

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"syscall"
	"time"

	"github.com/relayfleet/relayfleet/hack/service"
)

// Plan says what to break, and for how long.
type Plan struct {
	// Seed deals the faults and all that they choose.
	Seed uint64
	// Faults are dealt like cards: each once before any comes again.
	Faults []Fault
	// For is how long to go on dealing; 0 deals each fault once.
	For time.Duration
	// Kills is the chance, 0 to 1, that a relay is killed while something else is
	// broken.
	Kills float64
	// Progress gets a line for each strike.
	Progress io.Writer
}

// strike is one use of a fault.
type strike struct {
	fault     string
	began     time.Time
	hits      int
	recovered time.Duration
	// killed is the relay that was killed meanwhile; empty: none.
	killed string
	// missed says why the fault was not felt; nil: it was.
	missed error
}

func (s strike) String() string {
	text := fmt.Sprintf("%s  %s: hit %d, recovered in %s", s.began.UTC().Format(time.TimeOnly), s.fault, s.hits, s.recovered.Round(100*time.Millisecond))
	if s.missed != nil {
		text += "; missed: " + s.missed.Error()
	}
	if s.killed != "" {
		text += "; meanwhile " + s.killed + " was killed"
	}
	return text
}

// enough strikes that went wrong end a play: the system is then broken for good.
const enough = 3

// Play breaks the stage as planned, lets it come to rest, and returns what each fault
// did. The error says all that is not as it must be: something lost, a stale write, a
// duplicate that no fault explains, a fault that never hit, or one that nobody got
// over. The table is whole as far as the play came.
func Play(ctx context.Context, s *Stage, plan Plan) (Table, error) {
	var strikes []strike
	var failed []error
	dealt := uint64(0)
	for fault := range deal(plan) {
		dealt++
		tries, err := s.tryTwice(ctx, fault, plan, dealt)
		strikes = append(strikes, tries...)
		if err == nil {
			continue
		}
		failed = append(failed, fmt.Errorf("strike %d, %s: %w", len(strikes), fault.Name, err))
		fmt.Fprintln(plan.Progress, failed[len(failed)-1])
		if len(failed) == enough || ctx.Err() != nil {
			break
		}
	}
	table, err := s.judge(ctx, strikes)
	if err = errors.Join(append(failed, err)...); err != nil {
		s.failed = true
		return table, fmt.Errorf("%w\nwhat the relays said is in %s", err, s.dir)
	}
	return table, nil
}

// deal yields the control, which no fault before it can excuse, and then the faults in the
// order that the seed gives them.
func deal(plan Plan) func(yield func(Fault) bool) {
	return func(yield func(Fault) bool) {
		if !yield(control) {
			return
		}
		r := rand.New(rand.NewPCG(plan.Seed, 0))
		for began := time.Now(); ; {
			for _, at := range r.Perm(len(plan.Faults)) {
				if !yield(plan.Faults[at]) || (plan.For > 0 && time.Since(began) > plan.For) {
					return
				}
			}
			if plan.For == 0 {
				return
			}
		}
	}
}

// tryTwice strikes again if the fault missed: it may have been a bad moment. Fault number
// dealt has a source of chance of its own: what one draws, and how often it is tried, does
// not change the next.
func (s *Stage) tryTwice(ctx context.Context, fault Fault, plan Plan, dealt uint64) (tries []strike, err error) {
	for len(tries) == 0 || len(tries) == 1 && tries[0].missed != nil && err == nil {
		var one strike
		one, err = s.play(ctx, fault, plan, rand.New(rand.NewPCG(plan.Seed, dealt)))
		tries = append(tries, one)
		fmt.Fprintln(plan.Progress, one)
	}
	return tries, err
}

// play strikes once, and waits until the system is over it. A fault that missed is no
// failure as long as others of its kind hit, unless it has brought a fleet to a halt.
func (s *Stage) play(ctx context.Context, fault Fault, plan Plan, r *rand.Rand) (strike, error) {
	one := strike{fault: fault.Name, began: time.Now()}
	for _, fleet := range s.Fleets {
		if err := fleet.AwaitProgress(ctx, s); err != nil {
			return one, err
		}
		if !fault.Harmless {
			// What comes late is the fault's, too: replicas that catch up, leases that run out.
			defer fleet.Faults.Begin(fault.Name, fleet.Name)()
		}
	}
	one.began = time.Now()
	kill := s.killMeanwhile(ctx, fault, plan, r)
	one.hits, one.missed = fault.Strike(ctx, s, r)
	mended := time.Now()
	one.killed = kill()
	err := s.awaitRecovery(ctx)
	one.recovered = time.Since(mended)
	if one.missed != nil {
		one.hits = 0 // What some have felt, and others should have, is no hit.
	}
	if errors.Is(one.missed, errHalted) {
		err = errors.Join(one.missed, err)
	}
	return one, err
}

// killMeanwhile kills a relay at some moment of a strike, if chance wills. The result
// waits for that and returns the relay's name.
func (s *Stage) killMeanwhile(ctx context.Context, fault Fault, plan Plan, r *rand.Rand) (name func() string) {
	victim, after, wanted := pick(r, s.Pods()), time.Duration(r.Int64N(int64(3*time.Second))), r.Float64() < plan.Kills
	if fault.Steady || !wanted {
		return func() string { return "" }
	}
	killed := make(chan string, 1)
	go func() {
		_ = service.Sleep(ctx, after) // At the end of the play it does no harm.
		_ = victim.Relay().Signal(syscall.SIGKILL)
		killed <- victim.Name
	}()
	return func() string { return <-killed }
}

// awaitRecovery waits until all that was committed before now has left the outbox,
// and every relay runs.
func (s *Stage) awaitRecovery(ctx context.Context) error {
	for _, fleet := range s.Fleets {
		if err := fleet.awaitRecovery(ctx, s); err != nil {
			return err
		}
	}
	return s.AwaitRunning(ctx)
}

// awaitRecovery gives up when nothing has moved for patience.
func (f *Fleet) awaitRecovery(ctx context.Context, s *Stage) error {
	var newest, before int64 = -1, -1
	for since := time.Now(); time.Since(since) < patience; {
		if newest < 0 {
			newest = f.newest(ctx, s)
		}
		waiting, err := f.Count(ctx, s, fmt.Sprintf("status IN ('READY', 'INPROGRESS') AND id <= %d", newest))
		if err == nil && newest >= 0 && waiting == 0 {
			return nil
		}
		if err == nil && waiting != before {
			before, since = waiting, time.Now()
		}
		if err := service.Sleep(ctx, often); err != nil {
			return fmt.Errorf("wait for the recovery of %s: %w", f.Name, err)
		}
	}
	return fmt.Errorf("%s does not recover: %d events have not moved for %s", f.Name, before, patience)
}

// newest is the id of the last row, or less than 0 while the database is away.
func (f *Fleet) newest(ctx context.Context, s *Stage) (id int64) {
	if s.Owner.QueryRow(ctx, "SELECT COALESCE(max(id), 0) FROM "+f.Tables.Outbox().SQL()).Scan(&id) != nil {
		return -1
	}
	return id
}

// judge waits for the end of the load and draws up the table.
func (s *Stage) judge(ctx context.Context, strikes []strike) (Table, error) {
	var loads []Load
	for _, fleet := range s.Fleets {
		fleet.stopProducer()
		loads = append(loads, Load{fleet.Name, fleet.checker(s)})
	}
	return (&Record{strikes}).Judge(ctx, loads)
}
