package shards

import (
	"cmp"
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

const (
	// chunkBytes bounds the payloads of one read.sql.
	chunkBytes = 1 << 20
	// maxClaimBytes bounds those of one claim.sql.
	maxClaimBytes = 8 << 20
)

// inlineBytes is the size up to which claim.sql returns a payload.
func (c *claim) inlineBytes() int64 {
	return min(cmp.Or(c.request.Bytes, maxClaimBytes), maxClaimBytes) / int64(c.limit)
}

// limitBytes cuts off the rows beyond the request's bytes, and sizes the next claim by how many fit.
func (c *claim) limitBytes() {
	listed, bytes := len(c.rows), int64(0)
	c.remove(func(r *row) bool {
		bytes += r.bytes
		return c.request.Bytes > 0 && bytes > c.request.Bytes && r != &c.rows[0]
	})
	s := c.session
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(c.rows) < listed {
		s.rowsFit = max(2, len(c.rows))
	} else if s.rowsFit *= 2; s.rowsFit >= c.request.Rows {
		s.rowsFit = 0
	}
}

// read fetches the content that the claim has left out. A row that has changed meanwhile is left to the next claim,
// together with the later rows of its key.
func (c *connection) read(ctx context.Context, claim *claim) error {
	chunks := claim.unreadChunks()
	for _, chunk := range chunks {
		if err := c.readChunk(ctx, claim, chunk); err != nil {
			return err
		}
	}
	if len(chunks) > 0 {
		changed := map[int64]bool{}
		claim.remove(func(r *row) bool {
			changed[r.keyHash] = changed[r.keyHash] || !r.hasContent
			return changed[r.keyHash]
		})
	}
	return nil
}

// unreadChunks returns indexes of rows.
func (c *claim) unreadChunks() (chunks [][]int) {
	var bytes int64
	for i := range c.rows {
		if r := &c.rows[i]; !r.hasContent {
			if bytes += r.bytes; len(chunks) == 0 || bytes > chunkBytes {
				chunks, bytes = append(chunks, nil), r.bytes
			}
			chunks[len(chunks)-1] = append(chunks[len(chunks)-1], i)
		}
	}
	return chunks
}

func (c *connection) readChunk(ctx context.Context, claim *claim, chunk []int) error {
	some := make([]*row, len(chunk))
	for ordinal, i := range chunk {
		some[ordinal] = &claim.rows[i]
	}
	var (
		content sqlstore.Content
		ordinal int
	)
	columns := content.Columns()
	columns["ordinal"] = &ordinal
	tx := c.begin()
	tx.queue("read", c.rowArgs(some)).Query(func(result pgx.Rows) error {
		return columns.ForEach(result, func() error {
			e, fits := content.Event(&c.store.config.Mapping, time.Time{})
			if !fits || ordinal < 1 || ordinal > len(chunk) {
				return sqlstore.ErrUnexpectedResult
			}
			claim.events[chunk[ordinal-1]], some[ordinal-1].hasContent = e, true
			return nil
		})
	})
	return tx.commit(ctx)
}
