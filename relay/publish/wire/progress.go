package wire

import (
	"context"
	"errors"
	"net"
	"time"
)

// progressEvery is how often a request that has no response yet looks at its connection. Most
// requests end sooner, and cost no system call.
const progressEvery = 250 * time.Millisecond

// sendQueue is what the kernel knows about the bytes that were written to a connection.
type sendQueue struct {
	// delivered counts the bytes that the peer's TCP has acknowledged since the connection was opened.
	delivered uint64
	// isBusy is set while any written byte lacks that acknowledgement. hasUnsent is set while some
	// have not even been sent.
	isBusy, hasUnsent bool
}

// progress follows one produce request across the link, so that its timeouts count silence instead
// of duration. A completed write shows nothing, because the kernel buffers up to 4 MiB.
type progress struct {
	client  *Client
	request *Request
	began   time.Time
	// busyLooks counts the looks that have found the request on its way.
	busyLooks int
	// seen is the latest state of each connection that those looks have found busy.
	seen map[*deadlineConn]sendQueue
	// isOverLimit is set once the connection has been reset because of the request's SendLimit.
	isOverLimit bool
}

// await follows the request until it has a reply, or ctx ends.
func (p *progress) await(ctx context.Context, reply <-chan Reply) (got Reply, hasReply bool) {
	looks := time.NewTicker(progressEvery)
	defer looks.Stop()
	for {
		select {
		case got := <-reply:
			if got.Err != nil && p.isOverLimit {
				got.Err = ErrTimeout
			}
			got.IsCutShort = got.Err != nil && p.request.SendLimit > 0 && (p.isOverLimit || isWriteTimeout(got.Err))
			return got, true
		case <-ctx.Done():
			return Reply{}, false
		case <-looks.C:
			p.look()
		}
	}
}

// look restarts the timeouts if bytes have been delivered since the previous look. The first look
// never does, so a broker that hangs gains no time from the buffer of its own kernel.
func (p *progress) look() {
	isBusy := false
	// sarama does not tell which connection it uses, but any other to that address is idle.
	for _, conn := range p.client.dialer.connectionsTo(p.request.Leader.Addr()) {
		queue := sendQueueOf(conn.Conn)
		previous, isKnown := p.seen[conn]
		// The step that empties the queue counts too, because a proxy may take a request in a single
		// late step. Bytes that were merely in flight only show that the broker is far away.
		if !queue.isBusy && !previous.hasUnsent {
			continue
		}
		isBusy = isBusy || queue.isBusy
		if p.seen == nil {
			p.seen = map[*deadlineConn]sendQueue{}
		}
		p.seen[conn] = queue
		switch limit := p.request.SendLimit; {
		case limit > 0 && queue.hasUnsent && time.Since(p.began) > limit:
			p.isOverLimit = true
			conn.reset()
		case isKnown && queue.delivered > previous.delivered:
			// An error means that the connection is closed, which the request notices too.
			end := time.Now().Add(p.client.config.RequestTimeout + ResponseMargin)
			_ = conn.SetWriteDeadline(end)
			_ = conn.SetReadDeadline(end)
			p.client.config.OnProgress(queue.delivered-previous.delivered, time.Duration(p.busyLooks)*progressEvery)
		}
	}
	if isBusy {
		p.busyLooks++
	}
}

func isWriteTimeout(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "write" && op.Timeout()
}

// sendTime is how long the request has taken to cross the link, rounded up.
func (p *progress) sendTime() time.Duration { return time.Duration(p.busyLooks+1) * progressEvery }
