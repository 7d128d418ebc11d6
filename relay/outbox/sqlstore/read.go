package sqlstore

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/event"
)

const (
	// ChunkBytes bounds the estimated size of the rows that one read.sql asks for, and maxChunkBytes
	// the size that it really returns. A larger row is read alone.
	ChunkBytes    = 1 << 20
	maxChunkBytes = 8 << 20
	// maxEventBytes is Kafka's default limit of a request. The publisher sends nothing larger.
	maxEventBytes = 100 << 20
)

// ClaimedRow is a row of a batch, before or after its content is read.
type ClaimedRow struct {
	Key RowKey
	// Bytes is an estimate until the database has measured the content.
	Bytes int64
	// Event is valid if IsRead. The event of an unreadable row has no content, and is Invalid.
	Event  event.Event
	IsRead bool
	// isGone is set if the row has changed, or belongs to another claim.
	isGone bool
}

func (r ClaimedRow) isUnread() bool { return !r.IsRead && !r.isGone }

// heldBytes is what the row adds to the relay's memory.
func (r ClaimedRow) heldBytes() int64 {
	if r.Bytes > maxEventBytes {
		return 0
	}
	const bytesPerHeader = 48 // A header of six bytes in JSON takes this much as an event.Header.
	return r.Bytes + bytesPerHeader*int64(len(r.Event.Headers))
}

// RowQuery asks for read.sql or read_key.sql.
type RowQuery struct {
	Statement string
	// Rows are indexes of Reader.Rows.
	Rows     []int
	MaxBytes int64
	Scan     func(pgx.Rows) error
	// MayOverlap is set if the query may run during another one, so it needs its own connection.
	MayOverlap bool
}

// Reader reads the content of one batch, for either store. A row that cannot be read harms no
// other: see unreadable.go.
type Reader struct {
	Table *Table
	Rows  []ClaimedRow
	// MaxBytes bounds the content of the batch, unless its first row is larger; 0: no limit.
	MaxBytes int64
	// Now is the database's time, from which ages are counted.
	Now time.Time
	// Query runs a statement in a transaction of its own. The previous one may have closed its
	// connection.
	Query func(context.Context, RowQuery) error

	// chunkRows is the most rows that the next chunk may have. It shrinks after an error, to find the
	// row that has caused it, and grows again after a success.
	chunkRows int
}

// Read reads the content of Rows. It drops rows from the end of Rows if they exceed MaxBytes, or if
// reading takes too long. If a remaining row is not IsRead afterwards, it has changed since the
// claim.
func (r *Reader) Read(ctx context.Context) error {
	end := time.Now().Add(2 * r.Table.db.StatementTimeout())
	for r.chunkRows = len(r.Rows); ; {
		r.cutAt(r.rowsThatFit())
		first := slices.IndexFunc(r.Rows, ClaimedRow.isUnread)
		if first < 0 {
			return nil
		}
		if first > 0 && time.Now().After(end) {
			r.cutAt(first)
			return nil
		}
		if err := r.readFrom(ctx, first); err != nil {
			return err
		}
	}
}

func (r *Reader) cutAt(n int) {
	clear(r.Rows[n:])
	r.Rows = r.Rows[:n]
}

func (r *Reader) rowsThatFit() int {
	var bytes int64
	for i := range r.Rows {
		bytes += r.Rows[i].heldBytes()
		if r.MaxBytes > 0 && bytes > r.MaxBytes && i > 0 {
			return i
		}
	}
	return len(r.Rows)
}

// readFrom reads the next chunk, or makes the next try smaller.
func (r *Reader) readFrom(ctx context.Context, first int) error {
	chunk := r.chunkFrom(first)
	if len(chunk) == 1 {
		return r.readAlone(ctx, first)
	}
	err := r.readChunk(ctx, chunk)
	switch {
	case err == nil:
		r.chunkRows = max(r.chunkRows, 2*len(chunk))
	case MayBeUnreadable(err):
		r.chunkRows = len(chunk) / 2
	case IsTimeout(err):
		r.chunkRows = 0 // Halving would wait for the timeout again and again.
	default:
		return err
	}
	return nil
}

// chunkFrom returns the indexes of the rows to read in one statement, beginning with first. It adds
// unread rows, up to chunkRows, while their estimated sizes add up to at most ChunkBytes and the
// largest of them fits into an equal share of maxChunkBytes.
func (r *Reader) chunkFrom(first int) []int {
	chunk, sum, largest := []int{first}, r.Rows[first].Bytes, r.Rows[first].Bytes
	for i := first + 1; i < len(r.Rows) && len(chunk) < r.chunkRows; i++ {
		if row := &r.Rows[i]; row.isUnread() {
			sum, largest = sum+row.Bytes, max(largest, row.Bytes)
			if sum > ChunkBytes || largest*int64(len(chunk)+1) > maxChunkBytes {
				break
			}
			chunk = append(chunk, i)
		}
	}
	return chunk
}

// readChunk reads the rows of a chunk. Each row has an equal share of maxChunkBytes. A larger row
// stays unread and only gets its true size, so that it is read in a smaller chunk. Rows is
// unchanged unless the transaction commits.
func (r *Reader) readChunk(ctx context.Context, chunk []int) error {
	var (
		share   = max(maxChunkBytes/int64(len(chunk)), r.Rows[chunk[0]].Bytes)
		places  = make(map[RowKey]int, len(chunk))
		found   = make([]ClaimedRow, len(chunk))
		content Content
		bytes   pgtype.Int8
	)
	for place, i := range chunk {
		places[r.Rows[i].Key], found[place] = place, ClaimedRow{Key: r.Rows[i].Key, isGone: true}
	}
	columns := ScanTargets{"bytes": &bytes}
	maps.Copy(columns, content.ScanTargets())
	visit := func() error {
		place, isAsked := places[content.RowKey()]
		e, fits := content.Event(&r.Table.config.Mapping, r.Table.ColumnTypes(), r.Now)
		isWronglyWithheld := bytes.Valid && bytes.Int64 <= share
		if !isAsked || !fits || isWronglyWithheld {
			return ErrUnexpectedResult
		}
		found[place] = ClaimedRow{Key: content.RowKey(), Bytes: max(bytes.Int64, content.bytes()), Event: e, IsRead: !bytes.Valid}
		return nil
	}
	err := r.Query(ctx, RowQuery{Statement: "read", Rows: chunk, MaxBytes: share, Scan: func(result pgx.Rows) error {
		return columns.ForEach(result, visit)
	}})
	if err != nil {
		return err
	}
	for place, i := range chunk {
		r.Rows[i] = found[place]
	}
	return nil
}
