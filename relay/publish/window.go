package publish

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

const (
	// minWindow is the window of a new relay, and the window after a timeout. With it, the 16 workers
	// of four relays need four seconds at 2 Mbit/s.
	minWindow = 64 << 10
	// smallRound is the size below which the time until a response is the broker's, not the link's.
	smallRound = 2 * minWindow
	// targetSendTime is how long a batch should take to cross the link. Other requests may queue
	// behind it, and a new connection has only three seconds.
	targetSendTime = 2 * time.Second
	// sendLimit ends a round that was sized for a much wider link. Smaller rounds then get rows
	// published within the 30 s after which the audit reports a stop.
	sendLimit = 5 * targetSendTime

	// A proxy with large buffers hides the send time, so the time until the response counts too. But a
	// broker that waits for a slow follower is just as late with any size. So the link may add
	// linkShare of the response's timeout to the broker's latency, and only a response after lateShare
	// of that timeout is too slow.
	linkShare, lateShare = 1.0 / 3, 3.0 / 4

	// The link has held a round up if the window has no room for heldUpBelow such rounds. On a wide
	// link it has room for eight.
	heldUpBelow = 4
	// narrowFor is how long claims follow the window after that.
	narrowFor = 30 * time.Second
)

// window is how many bytes cross the link to the brokers in good time. It always limits the rounds,
// but limits the claims only while the link is narrow. The producers of a relay share it. doc.go
// says why it exists.
type window struct {
	mu sync.Mutex
	// measured is 0 until a round has ended.
	measured int
	// latency is the time until the response to the latest small round.
	latency time.Duration
	// heldUpAt is when the link last held a round up, and quickAt when a round was last acknowledged
	// within targetSendTime.
	heldUpAt, quickAt time.Time
}

func (w *window) state() (bytes int, isNarrow bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(w.measured, minWindow), time.Since(w.heldUpAt) < narrowFor
}

// isQuick reports whether rounds are passing, and none has been held up lately.
func (w *window) isQuick() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Since(w.quickAt) < idleAfter && time.Since(w.heldUpAt) >= fastAfter
}

func (w *window) claimBytes() int64 {
	if bytes, isNarrow := w.state(); isNarrow {
		return int64(bytes)
	}
	return math.MaxInt64
}

func (w *window) roundBytes() int {
	bytes, _ := w.state()
	return min(withHeaders(bytes), maxRoundBytes)
}

// withHeaders adds room for the keys and headers, which a claim does not count.
func withHeaders(payloadBytes int) int { return payloadBytes + payloadBytes/2 }

// update sets the window to what would have crossed the link in time. Only a slow round lowers it,
// because any other may only have been small. A timeout does not show that the link is narrow,
// since a leader that hangs causes one too.
func (w *window) update(round pace, responseTimeout time.Duration) {
	if round.bytes == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if round.hasTimedOut {
		w.measured = 0
		return
	}
	if round.took > 0 && round.bytes < smallRound {
		w.latency = round.took
	}
	late := lateShare * responseTimeout.Seconds()
	allowed := min(w.latency.Seconds()+linkShare*responseTimeout.Seconds(), late)
	timeUsed := max(round.sendTime.Seconds()/targetSendTime.Seconds(), round.took.Seconds()/allowed)
	fitting := int(float64(round.bytes) / timeUsed)
	isSlow := round.sendTime > targetSendTime || round.took.Seconds() > late
	if isSlow || fitting > w.measured {
		w.measured = fitting
	}
	if max(w.measured, minWindow) < heldUpBelow*round.bytes {
		w.heldUpAt = time.Now()
	} else if round.took > 0 && round.took < targetSendTime {
		w.quickAt = time.Now()
	}
}

// pace is what the replies of one round show about the link.
type pace struct {
	// bytes is the size, before compression, of the requests that got a response or timed out.
	bytes int
	// sendTime is that of the slowest request. It is rounded up to an eighth of targetSendTime, so a
	// round can raise the window only to eight times its own size. A small request says little,
	// because it may have passed a rate limit as a burst.
	sendTime time.Duration
	// took is the longest time until a response. It leaves out the requests that the broker has not
	// accepted as a whole, since those may have waited for replicas in vain.
	took        time.Duration
	hasTimedOut bool
}

func (p *pace) add(r *request, got wire.Reply, isAccepted bool) {
	if got.Err != nil && !wire.IsSendTimeout(got.Err) {
		return
	}
	p.bytes += r.size
	p.sendTime = max(p.sendTime, got.SendTime)
	p.hasTimedOut = p.hasTimedOut || got.Err != nil
	if isAccepted {
		p.took = max(p.took, got.Took)
	}
}

// fitFirstChunks splits each queue's first chunk if it exceeds the round. A chunk that may have
// been appended must not change, or the broker could not deduplicate it.
func (d *delivery) fitFirstChunks(roundBytes int) {
	for _, q := range d.queues {
		if c := q.chunks[0]; c.size > roundBytes && len(c.events) > 1 && !c.mayBeAppended {
			first := d.makeChunks(c.events, roundBytes)[0]
			q.chunks = slices.Replace(q.chunks, 0, 1, first, d.rechunk(c.events[len(first.events):]))
		}
	}
}

// limitSendTime gives the requests of a round the sendLimit, unless no smaller round is possible or
// needed. Such a round goes on for as long as its bytes move.
func limitSendTime(requests []*request) {
	chunks, size := 0, 0
	for _, r := range requests {
		chunks, size = chunks+len(r.chunks), size+r.size
	}
	if chunks > 1 && size > 4*minWindow {
		for _, r := range requests {
			r.SendLimit = sendLimit
		}
	}
}

// shouldEndEarly is asked between rounds. It is true if the link is narrow, and more is left of the
// batch than a new one may have.
//
// A repeat of a journal entry goes on, since a later claim would bring the same parts again. So
// does a batch without a journal that has unknown outcomes, whose events would be duplicated. And
// so does one that has published nothing, or each claim would begin the search for a refused record
// anew.
func (d *delivery) shouldEndEarly() bool {
	bytes, isNarrow := d.config.Cluster.window.state()
	isRepeat := d.journal != nil && d.journal.Repeat() != nil
	wouldDuplicate := d.journal == nil && len(d.unknownChunks()) > 0
	isPublished := func(o event.Outcome) bool { return o.Kind == event.Published }
	if !isNarrow || isRepeat || wouldDuplicate || !slices.ContainsFunc(d.outcomes, isPublished) {
		return false
	}
	left := 0
	for _, q := range d.queues {
		for _, c := range q.chunks {
			left += c.size
		}
	}
	return left > withHeaders(bytes)
}
