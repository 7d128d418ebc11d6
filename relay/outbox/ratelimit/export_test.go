package ratelimit

import (
	"time"

	"github.com/relayfleet/relayfleet/relay/postgres"
)

// SkipTo acts as if the database's clock had shown at.
func (b *Bucket) SkipTo(at time.Time) { b.next = at.Unix() * slotsPerSecond }

func (b *Bucket) DB() *postgres.DB { return b.db }
