package roundtrips

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/google/uuid"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// step is a part of the scenario. It returns when its events are published.
type step func(*fleet, context.Context) error

// The scenario of `make test` leaves out the steps that wait for other relays. Faults that end a
// relay still cause a takeover.
var (
	shortScenario = []step{(*fleet).start, (*fleet).publishBatches, (*fleet).refuseAndReplay}
	batchScenario = slices.Concat(shortScenario, []step{(*fleet).join, (*fleet).takeOver, (*fleet).rest})
	handOverSteps = []step{(*fleet).join, (*fleet).standBy, (*fleet).handOver}
	spreadSteps   = []step{(*fleet).join, (*fleet).spread}
	renewalSteps  = []step{(*fleet).renew}
)

// wholeScenario has every round trip of the mode.
func (m mode) wholeScenario() []step {
	if m.preset != settings.PresetQueue {
		return slices.Concat(batchScenario, renewalSteps)
	}
	if m == wholeTable { // One shard has all rows, so no backlog spreads.
		return slices.Concat(batchScenario, handOverSteps, renewalSteps)
	}
	return slices.Concat(batchScenario, handOverSteps, spreadSteps, renewalSteps)
}

// scenarioOf leaves out the steps that have nothing to do with a case.
func (m mode) scenarioOf(c faultCase) []step {
	start := []step{(*fleet).start}
	switch {
	case c.phase == anyPhase:
		return m.wholeScenario()
	case c.isOnBatchPath():
		return batchScenario
	case c.phase == phaseTakeover:
		return append(start, (*fleet).join, (*fleet).takeOver)
	case c.phase == phaseSpread || c.phase == phaseShare:
		return append(start, spreadSteps...)
	default:
		return append(start, handOverSteps...)
	}
}

// The phases tell round trips of the same name apart.
const (
	phaseStart    = "start"
	phaseBatches  = "batches"
	phaseRefusal  = "refusal"
	phaseReplay   = "replay"
	phaseTakeover = "takeover"
	// phaseSpare has only the round trips of the spare.
	phaseSpare    = "spare"
	phaseHandover = "handover"
	// phaseSpread ends when the relay that is behind releases the solo lock. In phaseShare it gives
	// shards up.
	phaseSpread, phaseShare = "spread", "share"
	phaseRenewal            = "renewal"
	// phaseOther has the batches that differ in nothing from those of phaseBatches.
	phaseOther = "other"
	// No fault strikes in these.
	phaseEnd, phaseStopped = "end", "stopped"
)

type event struct {
	id, key   string
	isRefused bool
	// partition is known only for an event that was read from the topic.
	partition int32
}

const keys = 6

// onAllKeys returns that many events for each key.
func onAllKeys(rounds int) (events []event) {
	for i := range rounds * keys {
		events = append(events, event{id: uuid.NewString(), key: "key-" + strconv.Itoa(i%keys)})
	}
	return events
}

// play runs the steps, and then shows that the fleet still publishes every key. After a fault
// beside the path of a batch it leaves the remaining steps out, which halves the processor time of
// most cases.
func (f *fleet) play(ctx context.Context, steps []step) error {
	for _, step := range steps {
		if err := step(f, ctx); err != nil {
			return err
		}
		if f.hasStruck() && f.target.phase == anyPhase {
			break
		}
		if time.Since(f.lastFault()) > lease {
			if err := f.thaw(ctx); err != nil {
				return err
			}
		}
	}
	if err := f.thaw(ctx); err != nil {
		return err
	}
	for f.hasStruck() && !f.target.isOnBatchPath() && f.target.fault.isSilent && time.Since(f.struckAt) < timeLimitsEndAfter {
		if err := f.publish(ctx, phaseEnd, onAllKeys(1)); err != nil {
			return err
		}
		time.Sleep(min(lease/2, timeLimitsEndAfter-time.Since(f.struckAt)))
	}
	if err := f.publish(ctx, phaseEnd, onAllKeys(2)); err != nil {
		return err
	}
	return poll(ctx, "the exit of a relay that was told to stop", func() (bool, error) {
		f.mu.Lock()
		defer f.mu.Unlock()
		return !slices.ContainsFunc(f.relays, func(r *relay) bool { return r.isStopping && !r.isFrozen && r.Running() }), nil
	})
}

// timeLimitsEndAfter is how long the scenario goes on after a silent fault beside the path of a
// batch. A background task that waits for its answer may stop the relay only when its time limit,
// or that of its session, has ended.
const timeLimitsEndAfter = 17 * time.Second

// start lets the first relay find events that were committed before it.
func (f *fleet) start(ctx context.Context) error { return f.publish(ctx, phaseStart, onAllKeys(1)) }

// publishBatches commits a backlog, so that settles and claims overlap.
func (f *fleet) publishBatches(ctx context.Context) error {
	return f.publish(ctx, phaseBatches, onAllKeys(4))
}

// refuseAndReplay commits an event above the topic's limit, between two others of its key, and one
// more when it is FAILED. The later ones must wait, and with ordering mode Table so must the whole
// second commit.
func (f *fleet) refuseAndReplay(ctx context.Context) error {
	events := onAllKeys(3)
	events[keys].isRefused = true
	waiting := 3
	if f.mode == wholeTable {
		waiting = 2 + keys
		for _, e := range events[keys:] {
			if e.key != events[keys].key {
				f.mayPass = append(f.mayPass, e.id)
			}
		}
	}
	if err := f.commit(ctx, phaseRefusal, events); err != nil {
		return err
	}
	if err := f.awaitRows(ctx, rowCounts{Unpublished: 2, Failed: 1}); err != nil {
		return err
	}
	if err := f.commit(ctx, phaseRefusal, onAllKeys(1)); err != nil {
		return err
	}
	if err := f.awaitRows(ctx, rowCounts{Unpublished: waiting, Failed: 1}); err != nil {
		return err
	}
	f.mayPass = nil
	return f.replayEvent(ctx)
}

// replayEvent repairs the FAILED row and runs the command that an OutboxReplay runs. That is no
// relay, and has no proxy.
func (f *fleet) replayEvent(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 3*giveUpAfter)
	defer cancel()
	config, file := f.Settings, filepath.Join(f.Dir, "replay.yaml")
	config.Database.URIFile = filepath.Join(f.Dir, "replay.uri")
	if err := os.WriteFile(config.Database.URIFile, []byte(databaseURI(relayRole, f.server.Address(), f.Name)), 0o600); err != nil {
		return err
	}
	text, err := settings.RenderReplay(config, settings.Replay{
		Name: "repair", Selection: settings.ReplaySelection{FailedBefore: time.Now()}, Execute: true, Reason: "it is smaller", RequestedBy: "the test",
	})
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return err
	}
	if _, err := f.Owner.Exec(ctx, "UPDATE outbox SET payload = convert_to(event_id::text, 'UTF8') WHERE failed_at IS NOT NULL"); err != nil {
		return fmt.Errorf("repair the refused event: %w", err)
	}
	f.enter(phaseReplay)
	replay := exec.CommandContext(ctx, f.Binary, "replay", "--config", file, "--listen=")
	replay.Env = thrifty
	if output, err := replay.CombinedOutput(); err != nil {
		return fmt.Errorf("replay: %w: %s", err, output)
	}
	return f.awaitRows(ctx, rowCounts{})
}

// join starts a second relay, and waits for its first claim. By shard it is a spare, whose claims
// are empty.
func (f *fleet) join(ctx context.Context) error {
	f.enter(phaseOther)
	return poll(ctx, "two relays that claim", func() (bool, error) {
		err := f.keepRelays(2)
		f.mu.Lock()
		defer f.mu.Unlock()
		return !slices.ContainsFunc(f.relays, func(r *relay) bool { return r.isWorking() && !r.hasClaimed }), err
	})
}

// takeOver kills the relay that sends a certain event, so never a spare. That begins phaseTakeover.
// The batch has one key, so that the other relay has no batch of its own before it has taken over.
func (f *fleet) takeOver(ctx context.Context) error {
	events := slices.DeleteFunc(onAllKeys(3), func(e event) bool { return e.key != "key-0" })
	f.mu.Lock()
	f.crashOn = events[0].id
	f.mu.Unlock()
	if err := f.publish(ctx, phaseOther, events); err != nil {
		return err
	}
	return f.publish(ctx, phaseTakeover, onAllKeys(1))
}

// standBy waits for a heartbeat of the spare.
func (f *fleet) standBy(ctx context.Context) error {
	f.enter(phaseSpare)
	return poll(ctx, "a heartbeat of the spare", func() (bool, error) {
		return f.hasStruck() || f.hasPassed(func(p passage) bool { return p.phase == phaseSpare && p.name == "shards_heartbeat" }), nil
	})
}

// handOver stops the relay that has the shards, once it has the wake lock too, and waits for its
// exit.
func (f *fleet) handOver(ctx context.Context) error {
	f.mu.Lock()
	f.phase = phaseOther
	i := slices.IndexFunc(f.relays, (*relay).isWorking)
	owner := f.relays[max(i, 0)]
	f.mu.Unlock()
	err := poll(ctx, "the wake lock", func() (bool, error) {
		return f.hasStruck() || f.hasPassed(func(p passage) bool { return p.relay == owner.Name && p.name == "wake_lock" }), nil
	})
	if err != nil {
		return err
	}
	f.mu.Lock()
	f.phase, owner.isStopping = phaseHandover, true
	f.mu.Unlock()
	if err := owner.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	if err := f.publish(ctx, phaseHandover, onAllKeys(1)); err != nil {
		return err
	}
	return poll(ctx, "the exit of "+owner.Name, func() (bool, error) { return f.hasStruck() || !owner.Running(), nil })
}

// spread commits a batch for each key, which is more than a relay has workers. The broker is slow
// meanwhile (delaySend), so the relay falls behind and shares its shards.
func (f *fleet) spread(ctx context.Context) error {
	isSpreading := func(p passage) bool { return p.phase == phaseSpread && p.name == "shards_unlock" }
	isSharing := func(p passage) bool { return p.phase == phaseShare && p.name == "shards_unlock" }
	return poll(ctx, "shards for the spare", func() (bool, error) {
		if f.hasStruck() || f.hasPassed(isSpreading) {
			return f.hasStruck() || f.hasPassed(isSharing), nil
		}
		return false, f.publish(ctx, phaseSpread, onAllKeys(batchSize+1))
	})
}

// renew publishes a batch that the broker holds for so long (delaySend) that its lease is renewed.
func (f *fleet) renew(ctx context.Context) error {
	return f.publish(ctx, phaseRenewal, onAllKeys(1)[:1])
}

// restFor is longer than the period of every task that a relay runs more than once a minute.
const restFor = 17 * time.Second

// rest gives periodic tasks the time to run. A case needs it only while it waits for one of them.
func (f *fleet) rest(ctx context.Context) error {
	if f.target != nil && f.target.phase != anyPhase {
		return nil
	}
	f.enter(phaseOther)
	began := time.Now()
	return poll(ctx, "the end of the rest", func() (bool, error) { return f.hasStruck() || time.Since(began) > restFor, nil })
}

func (f *fleet) enter(phase string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.phase = phase
}

func (f *fleet) publish(ctx context.Context, phase string, events []event) error {
	if err := f.commit(ctx, phase, events); err != nil {
		return err
	}
	return f.awaitRows(ctx, rowCounts{})
}

// commit holds all requests meanwhile, so that the first claim of a phase is one that finds events.
func (f *fleet) commit(ctx context.Context, phase string, events []event) error {
	var ids, keys, payloads []string
	for _, e := range events {
		payload := e.id
		if e.isRefused {
			payload = refusedMark + strings.Repeat("x", maxRecordBytes)
		}
		ids, keys, payloads = append(ids, e.id), append(keys, e.key), append(payloads, payload)
	}
	ctx, cancel := context.WithTimeout(ctx, giveUpAfter)
	defer cancel()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.phase, f.events = phase, append(f.events, events...)
	_, err := f.Owner.Exec(ctx, `INSERT INTO outbox (event_id, key, payload)
		SELECT id::uuid, key, convert_to(payload, 'UTF8') FROM unnest($1::text[], $2::text[], $3::text[]) AS e (id, key, payload)`, ids, keys, payloads)
	if err != nil {
		return fmt.Errorf("commit events: %w", err)
	}
	return nil
}

// refusedMark begins the payload that is too large.
const refusedMark = "too large: "

type rowCounts struct{ Unpublished, Failed int }

// awaitRows waits until the outbox has just these rows left, and notes how long that took. A fleet
// gets a new relay only when it has none that runs, so a relay must recover from a broken
// connection by itself.
func (f *fleet) awaitRows(ctx context.Context, wanted rowCounts) error {
	began := time.Now()
	var found rowCounts
	err := poll(ctx, "the events", func() (bool, error) {
		if err := f.keepRelays(1); err != nil {
			return false, err
		}
		asked := time.Now()
		err := f.Owner.QueryRow(ctx, `SELECT count(*), count(failed_at) FROM outbox WHERE sent_at IS NULL
			AND ($1::text[] IS NULL OR (event_id::text <> ALL ($1) AND coalesce(failed_at, next_attempt_at) IS NOT NULL))`,
			f.mayPass).Scan(&found.Unpublished, &found.Failed)
		if found != wanted {
			f.slowest = max(f.slowest, min(asked.Sub(began), asked.Sub(f.lastFault())))
		}
		return found == wanted, err
	})
	if err != nil {
		return fmt.Errorf("%w: the outbox has %+v instead of %+v", err, found, wanted)
	}
	return nil
}
