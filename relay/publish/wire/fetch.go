package wire

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"github.com/relayfleet/relayfleet/relay/event"
)

const (
	// fetchBytes bounds one response, unless its first batch is larger.
	fetchBytes = 1 << 20
	// fetchWaitMillis is the time that a broker gets to load records from remote storage. It is no
	// longer than ResponseMargin, so the response arrives within the read timeout. Requests ask for no
	// minimum of bytes, so a broker does not spend this time waiting for new records.
	fetchWaitMillis = 2000
	// emptyRepeats is how often a request is repeated if its response lacks the expected records.
	emptyRepeats = 2
)

// OnEmpty says what a read does at an offset below the last stable one for which the broker keeps
// returning no records. Compaction may have emptied the batches there, or the broker may have
// failed to load them in time, and sarama's response looks the same in both cases.
type OnEmpty int

const (
	// SkipEmpty assumes compaction, and reads on.
	SkipEmpty OnEmpty = iota
	// FailOnEmpty ends the read with ErrEmptyFetch.
	FailOnEmpty
)

// ErrEmptyFetch is the error of FailOnEmpty.
var ErrEmptyFetch = errors.New("the broker keeps returning no records")

// NewestRecords returns the last committed records of a partition, at most count, oldest first. It
// uses no consumer group and no fetch session, so the broker keeps nothing of it.
//
// Compaction, transaction markers and aborted transactions leave offsets without a record. So the
// search goes back in ever longer ranges of offsets.
func (c *Client) NewestRecords(ctx context.Context, from TopicPartition, count int, onEmpty OnEmpty) ([]event.Record, error) {
	leader, err := c.leaderOf(ctx, from) // sarama would read from a leader in any cluster.
	if err != nil {
		return nil, err
	}
	return await(ctx, c, func() (newest []event.Record, err error) {
		oldest, end, err := c.offsets(from, leader)
		for length := int64(count); err == nil && end > oldest && len(newest) < count; length *= 2 {
			start := max(oldest, end-length)
			var earlier []event.Record
			earlier, err = c.lastInRange(from, start, end, count-len(newest), onEmpty)
			newest, end = append(earlier, newest...), start
		}
		if errors.Is(err, sarama.ErrOffsetOutOfRange) {
			// Retention has deleted the older records meanwhile.
			err = nil
		}
		return newest, err
	})
}

// ScanEnd says where a scan of a partition has ended.
type ScanEnd struct {
	// Offset is the partition's end.
	Offset int64
	// IsWithheld says that an open transaction has kept the scan from reaching it.
	IsWithheld bool
}

// ScanRecords visits the committed records of a partition from an offset, or from the oldest one,
// to its present end. It holds only one response at a time, and reads with SkipEmpty.
func (c *Client) ScanRecords(ctx context.Context, from TopicPartition, offset int64, visit func(event.Record) error) (ScanEnd, error) {
	leader, err := c.leaderOf(ctx, from)
	if err != nil {
		return ScanEnd{}, err
	}
	return await(ctx, c, func() (ScanEnd, error) {
		oldest, end, err := c.offsets(from, leader)
		if err != nil {
			return ScanEnd{}, err
		}
		stable, err := c.scanRange(from, max(oldest, offset), end, SkipEmpty, visit)
		return ScanEnd{Offset: end, IsWithheld: stable < end}, err
	})
}

func (c *Client) offsets(of TopicPartition, leader *sarama.Broker) (oldest, end int64, err error) {
	oldest, err = c.sarama.GetOffset(of.Topic, of.Partition, sarama.OffsetOldest)
	if err != nil {
		return 0, 0, c.advertised(leader, err)
	}
	end, err = c.sarama.GetOffset(of.Topic, of.Partition, sarama.OffsetNewest)
	return oldest, end, err
}

// lastInRange returns at most count records, from offset up to but excluding end.
func (c *Client) lastInRange(from TopicPartition, offset, end int64, count int, onEmpty OnEmpty) (last []event.Record, _ error) {
	_, err := c.scanRange(from, offset, end, onEmpty, func(r event.Record) error {
		if len(last) == count {
			last[0] = event.Record{} // This frees its value.
			last = last[1:]
		}
		last = append(last, r)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return last, nil
}

// scanRange visits the records from offset up to but excluding end. It returns end, or the
// offset of an open transaction before that.
//
// sarama hides the batches that compaction has emptied, and with them the offset at which they end.
// So after a response that stays empty, each request skips further ahead. A request that skips
// offsets and finds records may have missed some, so its records are dropped, and the search
// resumes at the first offset that is not known to be empty.
func (c *Client) scanRange(from TopicPartition, offset, end int64, onEmpty OnEmpty, visit func(event.Record) error) (int64, error) {
	for ahead, repeats := int64(0), 0; offset < end; {
		asked := min(offset+ahead, end-1)
		block, err := c.fetch(from, asked)
		if err != nil {
			return 0, err
		}
		if block.LastStableOffset >= 0 {
			// The broker withholds everything behind an open transaction.
			end = min(end, block.LastStableOffset)
		}
		records, next := committedRecords(from, block)
		isEmpty := next <= asked
		if isEmpty && repeats < emptyRepeats {
			// A request behind an open transaction is not repeated, because it has lowered end.
			repeats++
			continue
		}
		repeats = 0
		switch {
		case isEmpty && onEmpty == FailOnEmpty:
			return 0, fmt.Errorf("%w for offset %d, which is below the partition's end", ErrEmptyFetch, asked)
		case isEmpty:
			offset, ahead = asked+1, 2*ahead+1
		case asked > offset:
			ahead = 0
		default:
			for _, r := range slices.DeleteFunc(records, func(r event.Record) bool { return r.Offset < offset || r.Offset >= end }) {
				if err := visit(r); err != nil {
					return 0, err
				}
			}
			offset, ahead = next, 0
		}
	}
	return end, nil
}

func (c *Client) fetch(from TopicPartition, offset int64) (*sarama.FetchResponseBlock, error) {
	const noSession, anyLeaderEpoch = -1, -1
	leader, err := c.sarama.Leader(from.Topic, from.Partition)
	if err != nil {
		return nil, err
	}
	request := &sarama.FetchRequest{
		Version: 11, MaxWaitTime: fetchWaitMillis, MaxBytes: fetchBytes, Isolation: sarama.ReadCommitted, SessionEpoch: noSession,
	}
	request.AddBlock(from.Topic, from.Partition, offset, fetchBytes, anyLeaderEpoch)
	response, err := leader.Fetch(request)
	if err != nil {
		return nil, err
	}
	switch block := response.GetBlock(from.Topic, from.Partition); {
	case block == nil && response.ThrottleTime > 0:
		// sarama waits out the throttle time before the next request.
		return c.fetch(from, offset)
	case block == nil:
		return nil, sarama.ErrIncompleteResponse
	case !errors.Is(block.Err, sarama.ErrNoError):
		return nil, block.Err
	default:
		return block, nil
	}
}

// committedRecords also returns the offset behind the last batch.
func committedRecords(from TopicPartition, block *sarama.FetchResponseBlock) (records []event.Record, next int64) {
	aborted := slices.SortedFunc(slices.Values(block.AbortedTransactions), func(a, b *sarama.AbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	isAborting := map[int64]bool{}
	for _, set := range block.RecordsSet {
		batch := set.RecordBatch
		if batch == nil || batch.PartialTrailingRecord {
			// The formats before Kafka 0.11 have no headers, and so no event id.
			continue
		}
		next = batch.LastOffset() + 1
		for ; len(aborted) > 0 && aborted[0].FirstOffset < next; aborted = aborted[1:] {
			isAborting[aborted[0].ProducerID] = true
		}
		switch {
		case batch.Control:
			isAborting[batch.ProducerID] = isAborting[batch.ProducerID] && !isAbortMarker(batch)
		case !batch.IsTransactional || !isAborting[batch.ProducerID]:
			for _, r := range batch.Records {
				records = append(records, event.Record{
					Topic:     from.Topic,
					Partition: from.Partition,
					Offset:    batch.FirstOffset + r.OffsetDelta,
					Time:      batch.FirstTimestamp.Add(r.TimestampDelta),
					Key:       r.Key,
					Value:     r.Value,
					Headers:   HeadersOf(r.Headers),
				})
			}
		}
	}
	return records, next
}

// isAbortMarker reads the marker's key: two bytes of version, and two of type, which are zero for
// an abort.
func isAbortMarker(control *sarama.RecordBatch) bool {
	return len(control.Records) > 0 && bytes.HasSuffix(control.Records[0].Key, []byte{0, 0})
}

// HeadersOf converts the headers of a record.
func HeadersOf(headers []*sarama.RecordHeader) (converted []event.Header) {
	for _, h := range headers {
		converted = append(converted, event.Header{Key: string(h.Key), Value: h.Value})
	}
	return converted
}
