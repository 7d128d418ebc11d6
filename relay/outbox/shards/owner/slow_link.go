package owner

import (
	"cmp"
	"context"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// This file lets a relay resign if its own link to the brokers is far too slow. Its small batches
// are still acknowledged, so resign.go never applies. A link that all relays share is slow for each
// of them. So the relays that share the shards and publish without delay hold a lock in shared
// mode, and a slow one resigns only if it finds that lock taken.

const (
	compareLinksEvery = time.Second
	// outpacedFor is how long other relays must have done better, because a single small batch is
	// quick on any link.
	outpacedFor = 10 * time.Second
)

// linkComparison is guarded by Session.connMu.
type linkComparison struct {
	at time.Time
	// outpacedSince is zero unless the last comparison has found a faster relay.
	outpacedSince time.Time
}

// compareLinks shows whether this relay's link is fast, and resigns if it has been outpaced for
// long. The batches in flight end normally, so that causes no duplicate.
func (s *Session) compareLinks(ctx context.Context) error {
	link, c := event.LinkUnknown, &s.links
	if s.config.Link != nil && s.Role() == Sharing {
		link = s.config.Link()
	}
	if err := s.set(ctx, &s.locks.fastLink, link == event.LinkFast); err != nil {
		return err
	}
	if link != event.LinkTooSlow {
		*c = linkComparison{}
		return nil
	}
	if time.Since(c.at) < compareLinksEvery {
		return nil
	}
	c.at = time.Now()
	exclusive := lock{key: s.config.Keys.FastLink}
	if err := s.set(ctx, &exclusive, true); err != nil {
		return err
	}
	if exclusive.isHeld { // No relay is faster.
		c.outpacedSince = time.Time{}
		return s.set(ctx, &exclusive, false)
	}
	c.outpacedSince = cmp.Or(c.outpacedSince, c.at)
	if c.at.Sub(c.outpacedSince) >= outpacedFor {
		s.resignation.at, s.resignation.staysBack = c.at, true
		s.config.Outpaced()
	}
	return nil
}
