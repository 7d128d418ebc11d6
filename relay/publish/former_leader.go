package publish

import (
	"context"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish/wire"
)

// When a broker is stopped cleanly, a relay learns of it from the response to a chunk: the broker
// is no longer the leader. That error normally means an unknown outcome, so the chunk stays in the
// journal entry. If the partition then remains unavailable, the open entry blocks all keys of its
// shards, including the keys of working partitions. The code in this file takes the chunk out of
// the entry if Kafka has shown that it appended nothing. Such a chunk is called turned away.

// noteIfTurnedAway records whether every send of the chunk that may have been appended was turned
// away. It must run before applyResult, which sets mayBeAppended. A chunk that is repeated from a
// journal entry never counts as turned away, because the outcome of its first send is unknown.
func (d *delivery) noteIfTurnedAway(r chunkResult) {
	if d.isOutcomeUnknown(r) {
		c := r.queue.chunks[0]
		hasEarlierUnknown := c.mayBeAppended && !c.isTurnedAway
		c.isTurnedAway = !hasEarlierUnknown && wire.IsTurnedAway(r.block)
	}
}

// releaseIfTurnedAway makes the events of a chunk that was turned away Unsent, which takes the
// chunk out of the entry. It runs only when the retries have ended, and acts only if the partition
// has no leader or too few replicas. So in an ordinary change of leader, the chunk is retried with
// the same sequence numbers, and nothing depends on this conclusion.
func (d *delivery) releaseIfTurnedAway(ctx context.Context, s *session, f failure) {
	if d.journal == nil || len(f.queue.chunks) == 0 || !wire.IsRefusedByPartition(f.err) {
		return
	}
	if c := f.queue.chunks[0]; c.isTurnedAway && s.client.IsApacheKafka(ctx) {
		c.mayBeAppended = false
		d.setOutcome(c.events, event.Outcome{Kind: event.Unsent})
	}
}
