package roundtrips

import (
	"bytes"
	"context"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// fault is what happens to one round trip, and to its relay just before.
type fault struct {
	name    string
	fate    testnet.Fate
	toRelay func(*relay)
	// isSilent says that only a time limit tells the relay of the fault.
	isSilent bool
	// needs says which round trips the fault can strike; nil means all.
	needs func(roundTrip) bool
}

var faults = []fault{
	// A cut pipeline lacks only its Sync, so the server holds every lock of its statements.
	{name: "cut-between-messages", fate: testnet.CutBeforeLastMessage, isSilent: true, needs: func(r roundTrip) bool { return r.isPipeline }},
	{name: "cut-in-message", fate: testnet.CutInLastMessage, isSilent: true},
	{name: "cut-and-node-lost", fate: testnet.CutInLastMessage, toRelay: (*relay).loseNode},
	{name: "withheld", fate: testnet.WithholdAnswer, isSilent: true},
	{name: "damaged", fate: testnet.DamageAnswer},
	// The relay tells the errors of TLS apart only for Kafka.
	{name: "damaged-header", fate: testnet.DamageAnswerHeader, needs: func(r roundTrip) bool { return r.isKafka }},
	{name: "alert", fate: testnet.AlertForAnswer, needs: func(r roundTrip) bool { return r.isKafka }},
	{name: "reset", fate: testnet.ResetForAnswer},
	{name: "frozen", toRelay: (*relay).freeze},
	killed,
}

var killed = fault{name: "killed", toRelay: (*relay).kill}

func (r *relay) kill() {
	r.isKilled = true
	_ = r.Signal(syscall.SIGKILL)
}

// loseNode kills the relay without the servers learning of it.
func (r *relay) loseNode() {
	r.database.HideClosing()
	r.broker.HideClosing()
	r.kill()
}

func (r *relay) freeze() {
	r.isFrozen, r.hasClaimed = true, false
	ctx, cancel := context.WithTimeout(context.Background(), giveUpAfter)
	defer cancel()
	_ = r.Freeze(ctx) // keepRelays reports a relay that has exited.
}

// passage is a round trip that a proxy has seen.
type passage struct {
	roundTrip
	at       time.Time
	relay    string
	isStruck bool
}

// sendDelays hold the batches of a phase. A relay asks for help after a second, and renews a lease
// after a third of it.
var sendDelays = map[string]time.Duration{phaseSpread: 1200 * time.Millisecond, phaseRenewal: lease/3 + time.Second}

func (f *fleet) delaySend(trip testnet.RoundTrip) {
	f.mu.Lock()
	delay, hasStruck := sendDelays[f.phase], !f.struckAt.IsZero()
	f.mu.Unlock()
	if !hasStruck && slices.Contains(trip.Names, "Produce") {
		time.Sleep(delay)
	}
}

// decide is the handler of both proxies of a relay.
func (f *fleet) decide(r *relay, seen testnet.RoundTrip) testnet.Fate {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.phase == phaseStopped {
		return testnet.Deliver
	}
	trip := roundTrip{phase: f.phase, name: nameOf(seen), isPipeline: seen.IsPipeline, isKafka: seen.Kafka.Raw != nil}
	switch {
	case f.phase == phaseSpare && r != f.relays[len(f.relays)-1]:
		trip.phase = phaseOther
	case f.phase == phaseSpread && trip.name == "shards_unlock":
		f.phase = phaseShare
	}
	r.hasClaimed = r.hasClaimed || isClaim(seen)
	f.noteRefusedPart(seen.Kafka)
	isCrash := f.crashOn != "" && bytes.Contains(seen.Kafka.Raw, []byte(f.crashOn))
	isStruck := f.target != nil && f.struckAt.IsZero() && !isCrash && !r.isKilled && f.target.matches(trip)
	if !r.isKilled {
		f.trace = append(f.trace, passage{trip, time.Now(), r.Name, isStruck})
	}
	if isCrash {
		f.phase, f.crashOn, f.crashedAt = phaseTakeover, "", time.Now()
		r.kill()
	}
	if !isStruck {
		return testnet.Deliver
	}
	f.struckAt = time.Now()
	for _, id := range eventID.FindAll(seen.Kafka.Raw, -1) {
		f.struckEvents[string(id)] = true
	}
	if f.target.fault.toRelay != nil {
		f.target.fault.toRelay(r)
	}
	return f.target.fault.fate
}

// isClaim leaves out the schema check, which tries the claim among statements of its own.
func isClaim(trip testnet.RoundTrip) bool {
	return slices.ContainsFunc(trip.Names, func(name string) bool { return strings.HasPrefix(name, "claim") }) && !slices.ContainsFunc(trip.Names, isCheck)
}

func isCheck(name string) bool { return strings.HasPrefix(name, "check_") }

var eventID = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

func (f *fleet) noteRefusedPart(request testnet.KafkaRequest) {
	produce, isProduce := request.Body.(*kmsg.ProduceRequest)
	if !isProduce {
		return
	}
	for _, topic := range produce.Topics {
		for _, partition := range topic.Partitions {
			if bytes.Contains(partition.Records, []byte(refusedMark)) {
				for _, id := range eventID.FindAll(partition.Records, -1) {
					f.refusedPart[string(id)] = true
				}
			}
		}
	}
}

func (f *fleet) hasStruck() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !f.struckAt.IsZero()
}

func (f *fleet) hasPassed(matches func(passage) bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.ContainsFunc(f.trace, matches)
}

// lastFault is when the fault struck or the scenario killed a relay, whichever was later.
func (f *fleet) lastFault() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.MaxFunc([]time.Time{f.struckAt, f.crashedAt}, time.Time.Compare)
}

func (f *fleet) frozenRelay() *relay {
	f.mu.Lock()
	defer f.mu.Unlock()
	if i := slices.IndexFunc(f.relays, func(r *relay) bool { return r.isFrozen && !r.isKilled }); i >= 0 {
		return f.relays[i]
	}
	return nil
}

// thaw lets a frozen relay go on once others have published newer events and its lease is over. It
// returns when that relay claims again or has stopped, so that whatever it still had in hand has
// arrived.
func (f *fleet) thaw(ctx context.Context) error {
	r := f.frozenRelay()
	if r == nil {
		return nil
	}
	if err := f.publish(ctx, phaseEnd, onAllKeys(1)); err != nil {
		return err
	}
	time.Sleep(lease - time.Since(f.lastFault()))
	f.mu.Lock()
	r.isFrozen = false
	f.mu.Unlock()
	if err := r.Thaw(); err != nil {
		return err
	}
	return poll(ctx, "a claim of the thawed relay", func() (bool, error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		if r.isStopping {
			return !r.Running(), nil
		}
		return r.hasClaimed, nil
	})
}
