package pipeline

import (
	"context"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

const (
	// An empty claim costs the database about 0.2 ms, so polling starts fast and backs off while the table is idle.
	minIdleWait = 3 * time.Millisecond
	maxIdleWait = 150 * time.Millisecond
	// minShardWait replaces minIdleWait for claims by shard, where a small batch costs no durable commit.
	minShardWait = time.Millisecond
	// shardBackoffAfter is how long after the last event polling by shard keeps that pace.
	shardBackoffAfter = 8 * time.Millisecond
	// notifiedIdleWait replaces maxIdleWait while notifications arrive. Polling continues because they can get lost.
	notifiedIdleWait = time.Second
)

// waitForRows sleeps until the next poll or notification, but at least the shortest wait, so that commits are batched.
func (c *claimer) waitForRows(ctx context.Context, active bool) error {
	shortest := minIdleWait
	if c.shards != nil {
		shortest = minShardWait
	}
	c.waitTimedOut = false
	c.idle = min(max(2*c.idle, shortest), c.maxIdle())
	if active {
		c.activeAt = time.Now()
	}
	if active || c.shards != nil && time.Since(c.activeAt) < shardBackoffAfter {
		c.idle = shortest
	}
	if c.idle == shortest {
		return Sleep(ctx, shortest)
	}
	begin, timer := time.Now(), time.NewTimer(c.idleWait())
	defer timer.Stop()
	select {
	case <-timer.C:
		c.waitTimedOut = c.idle >= maxIdleWait
	case <-c.config.Notifications: // nil without LISTEN
		c.idle = 0
		c.notified()
	case <-c.shardsChanged():
	case <-ctx.Done():
	}
	return Sleep(ctx, shortest-time.Since(begin))
}

func (c *claimer) idleWait() time.Duration {
	if c.shards != nil && c.idle == maxIdleWait {
		return event.UntilNext(event.Tick)
	}
	return Jittered(c.idle)
}

func (c *claimer) maxIdle() time.Duration {
	if c.isListening() && !c.notifyMissing {
		return notifiedIdleWait
	}
	return maxIdleWait
}

func (c *claimer) isListening() bool { return c.config.Listening != nil && c.config.Listening() }

// maxMissedNotifies is above 1 because a claim can outrun the notification, and rows can be scheduled for later.
const maxMissedNotifies = 3

// detectMissingNotify notices a missing trigger. The listener cannot: its own heartbeat still arrives.
func (c *claimer) detectMissingNotify(b event.Batch) {
	isNew := func(e event.Event) bool { return e.Attempts <= 1 }
	if !c.waitTimedOut || !c.isListening() || len(c.config.Notifications) > 0 || b.Reclaimed > 0 || !slices.ContainsFunc(b.Events, isNew) {
		return
	}
	if c.missedNotifies++; c.missedNotifies == maxMissedNotifies {
		c.notifyMissing = true
		c.observe(NotifyTriggerChanged{Working: false})
	}
}

func (c *claimer) notified() {
	c.missedNotifies = 0
	c.observe(WokenUp{})
	if c.notifyMissing {
		c.notifyMissing = false
		c.observe(NotifyTriggerChanged{Working: true})
	}
}
