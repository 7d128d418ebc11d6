package cost

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/effort"
)

const (
	// idleFor includes each statement that follows the clock, except the schema check. The rarest
	// is the comparison with the sequence: it is due every 15 s, and waits up to 2 s for an idle
	// claim.
	idleFor = 17 * time.Second
	// commitEvery is longer than a settle waits for the next claim, so that each event costs the
	// same statements however fast the machine is.
	commitEvery = 80 * time.Millisecond
	// pollTolerance is how many times as often a statement may run before its further calls count
	// as growth. Relays poll more or less often by what their last polls have found.
	pollTolerance = 3
)

// commitsPerWindow last for one round of the searches and samples, or in full for as long as
// idleFor.
var commitsPerWindow = effort.Pick(64, 212)

// window is what a fleet has read while it was idle, and then while it published single events.
type window struct {
	idle, busy  usage
	idleSeconds float64
}

// measure takes a window of each fleet at the same time, so that a busy machine slows all alike.
// Each commit waits for the previous event, so every batch has one row.
func measure(fleets ...*fleet) []window {
	read := func() (all []usage) {
		for _, f := range fleets {
			all = append(all, f.usage())
		}
		return all
	}
	began, atStart := time.Now(), read()
	time.Sleep(idleFor)
	idleSeconds, afterIdle := time.Since(began).Seconds(), read()
	for range commitsPerWindow {
		next := time.Now().Add(commitEvery)
		for _, f := range fleets {
			f.commit(1)
		}
		for _, f := range fleets {
			f.awaitEvents()
		}
		time.Sleep(time.Until(next))
	}
	windows := make([]window, len(fleets))
	for i, atEnd := range read() {
		windows[i] = window{idle: afterIdle[i].since(atStart[i]), busy: atEnd.since(afterIdle[i]), idleSeconds: idleSeconds}
		require.Positive(fleets[i].t, min(windows[i].idle.buffers(), windows[i].busy.buffers()), "buffers of the relays' role")
		fleets[i].awaitSample(began)
	}
	return windows
}

// comparison sets one part of a window against the same part of a reference.
type comparison struct {
	unit  string
	units float64
	// otherPart is the rest of the reference's window.
	measured, reference, otherPart usage
}

func (w window) against(reference window) []comparison {
	return []comparison{
		{"idle second", w.idleSeconds, w.idle, reference.idle, reference.busy},
		{"event", float64(commitsPerWindow), w.busy, reference.busy, reference.idle},
	}
}

// baseline is what the reference has read, plus what it would have read for the calls that it had
// fewer of. More polls in a window, or one more audit, therefore do not count as growth. A
// statement that has become cheaper counts at its lower price, so that it hides no other's growth.
func (c comparison) baseline() (buffers float64) {
	for name, known := range c.reference {
		if c.measured[name].calls == 0 {
			buffers += float64(known.buffers)
		}
	}
	for name, measured := range c.measured {
		if known := cmp.Or(c.reference[name], c.otherPart[name]); known.calls > 0 {
			calls := max(c.reference[name].calls, min(measured.calls, pollTolerance*known.calls))
			buffers += float64(calls) * min(known.perCall(), measured.perCall())
		}
	}
	return buffers
}

func (c comparison) growth() float64 { return float64(c.measured.buffers()) / c.baseline() }

func (c comparison) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "buffers per %s: %.0f, then %.0f; %.1f times as many for the same calls. Calls x buffers per call:",
		c.unit, float64(c.reference.buffers())/c.units, float64(c.measured.buffers())/c.units, c.growth())
	for _, name := range c.measured.mostRead() {
		fmt.Fprintf(&text, "\n    %-20s %16s, then %s", name, c.reference.describe(name), c.measured.describe(name))
	}
	return text.String()
}

func TestGrowthIgnoresTheNumberOfPolls(t *testing.T) {
	reference, otherPart := usage{"claim": {10, 100}}, usage{"audit": {1, 500}}
	growth := func(measured usage) float64 {
		return comparison{measured: measured, reference: reference, otherPart: otherPart}.growth()
	}
	assert.InDelta(t, 1, growth(usage{"claim": {30, 300}}), 0.01, "more polls")
	assert.InDelta(t, 1, growth(usage{"claim": {10, 100}, "audit": {1, 500}}), 0.01, "an audit")
	assert.InDelta(t, 10, growth(usage{"claim": {10, 1000}}), 0.01, "more buffers per call")
	assert.Greater(t, growth(usage{"claim": {100, 1000}}), maxGrowth, "ten times the calls")
	assert.Greater(t, growth(usage{"claim": {10, 100}, "search": {1, 500}}), maxGrowth, "a new statement")
	assert.Greater(t, growth(usage{"claim": {10, 10}, "audit": {1, 1100}}), maxGrowth, "growth beside a cheaper statement")
}
