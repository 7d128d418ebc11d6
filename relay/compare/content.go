package compare

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

// Records without an id header are compared in a second pass. The first pass has chosen them before
// the rows are read, so their rows are among those. The second reads on to each partition's end, so
// it meets the record of every row that was marked as published by then. A running publisher thus
// causes no difference, and the table's clock is never compared with the topic's.

const (
	// maxRows and maxRowBytes bound the rows that are held in memory.
	maxRows, maxRowBytes = 20_000, 32 << 20
	// sendingTime allows for a publisher that marks its rows without waiting for Kafka.
	sendingTime = time.Second
)

// reading is a topic's result, with what has been read of it.
type reading struct {
	Topic

	partitions []int32
	// chosen has the offsets of the records to compare, by partition.
	chosen map[int32]offsets
	// unchecked describes the latest of those that could not be compared, from uncheckedTime.
	unchecked     string
	uncheckedTime time.Time

	matches []match
	// completeAfter is the timestamp after which the second pass has read all records of every
	// partition. It is nil if it has read all that were ever written.
	completeAfter *time.Time
	// emptied are the partitions whose records have all expired.
	emptied []int32
	// isWithheld says that an open transaction hides some records.
	hasGaps, isWithheld bool
	hasKeyless          bool
}

type offsets struct{ start, end int64 }

// match is a record that only one row fits. Only a chosen one has an example and differences, and
// only one that differs has a description.
type match struct {
	row         *row
	time        time.Time
	example     *Example
	differences []Difference
	description string
}

// compareByContent compares the records without an id header, and shows one of those that
// match no row.
func (c *comparison) compareByContent(ctx context.Context, topics []*reading) error {
	recent, err := c.Table.Newest(ctx, maxRows, maxRowBytes)
	if err != nil {
		return fmt.Errorf("read the newest rows: %w", err)
	}
	rows, x := make([]row, len(recent)), newIndex()
	for i, r := range recent {
		rows[i].RecentRow = r
		x.add(&rows[i], c.configured.encode(ctx, r.Event).Payload)
	}
	seeksLacking := len(c.Topics) == 0 && len(rows) > 0 && rows[0].IsPublished
	if seeksLacking {
		time.Sleep(sendingTime)
	}
	var matches []match
	for _, t := range topics {
		for _, partition := range t.partitions {
			// Publishers reorder rows, so a row's record may be well before the chosen ones.
			margin := len(rows) / len(topics) / len(t.partitions)
			if err := c.matchPartition(ctx, t, partition, x, int64(margin)); err != nil {
				return err
			}
		}
		t.addMatches()
		if t.unchecked != "" && (t.Compared == 0 || t.ByContent > 0) {
			t.Sample = &Sample{InTopic: t.unchecked, FromRelay: c.sampleRow(ctx, t, rows)}
		}
		t.WithoutMark = t.ByContent > 0 && !rows[0].IsPublished
		matches = append(matches, t.matches...)
	}
	if seeksLacking && slices.ContainsFunc(topics, func(t *reading) bool { return t.ByContent > 0 }) {
		for _, t := range topics {
			c.addLacking(ctx, t, rows, matches)
		}
	}
	return ctx.Err()
}

func (c *comparison) matchPartition(ctx context.Context, t *reading, partition int32, x index, margin int64) error {
	chosen := t.chosen[partition]
	var next int64
	end, err := c.Kafka.Scan(ctx, t.Name, partition, chosen.start-margin, func(r event.Record) (err error) {
		followsUnread := next == 0 && r.Offset > 0
		if followsUnread && (t.completeAfter == nil || r.Time.After(*t.completeAfter)) {
			t.completeAfter = new(r.Time)
		}
		t.hasGaps = t.hasGaps || (next > 0 && r.Offset > next)
		next = r.Offset + 1

		rows := x.find(r)
		if i := slices.IndexFunc(rows, func(r *row) bool { return r.isLacking }); i >= 0 {
			rows[i].isLacking = false
		}
		isChosen := r.Offset >= chosen.start && r.Offset < chosen.end
		isComparable := len(rows) == 1 && c.eventID(r) == ""
		if isChosen && !isComparable && (t.Compared == 0 || c.eventID(r) == "") {
			t.noteUnchecked(c.describe(r), r.Time)
		}
		if len(rows) != 1 {
			return nil
		}
		m := match{row: rows[0], time: r.Time}
		if isChosen && isComparable {
			m.example = &Example{ID: m.row.ID, Partition: partition, Offset: r.Offset}
			m.differences, err = c.differences(ctx, r, m.row.Event, t.partitions)
			m.differences = t.withoutAddedHeaders(m.differences)
		}
		if m.differences != nil {
			m.description = c.describe(r)
		}
		t.matches = append(t.matches, m)
		return err
	})
	if err == nil && end.IsWithheld {
		t.isWithheld = true
	} else if err == nil && next == 0 && end.Offset > 0 {
		t.emptied = append(t.emptied, partition, event.AnyPartition)
	}
	return err
}

func (t *reading) noteUnchecked(description string, at time.Time) {
	if !at.Before(t.uncheckedTime) {
		t.unchecked, t.uncheckedTime = description, at
	}
}

// withoutAddedHeaders moves the headers that only relays send to AddedHeaders.
func (t *Topic) withoutAddedHeaders(differences []Difference) (others []Difference) {
	for _, d := range differences {
		if d.Detail != onlyFromRelays {
			others = append(others, d)
		} else if at, isListed := slices.BinarySearch(t.AddedHeaders, d.Header); !isListed {
			t.AddedHeaders = slices.Insert(t.AddedHeaders, at, d.Header)
		}
	}
	return others
}

// addMatches counts the chosen records. If one record equals a row's, another that differs is left
// for the user to judge: it may come from a row with the same payload that is deleted, too old or
// not yet marked, or from a publisher that sends several records for each row.
func (t *reading) addMatches() {
	hasEqual := map[*row]bool{}
	for _, m := range t.matches {
		hasEqual[m.row] = hasEqual[m.row] || (m.example != nil && m.differences == nil)
	}
	for _, m := range slices.Backward(t.matches) {
		switch {
		case m.example == nil:
		case m.differences != nil && hasEqual[m.row]:
			t.noteUnchecked(m.description, m.time)
		default:
			t.WithoutID--
			t.ByContent++
			t.add(*m.example, m.differences)
		}
	}
}

// addLacking reports the published rows that relays would send to this topic, and that none has.
func (c *comparison) addLacking(ctx context.Context, t *reading, rows []row, allMatches []match) {
	// Few logins may read the policy. Without it, missing offsets are the only sign of compaction.
	isCompacted, isKnown := c.Kafka.IsCompacted(ctx, t.Name)
	t.MayBeCompacted = isCompacted || (!isKnown && t.hasGaps)
	if t.MayBeCompacted || t.isWithheld {
		return
	}
	covered := t.coveredRanks(allMatches)
	t.isSearched = covered > 0
	d := Difference{Part: PartTopic, Detail: "published rows have no record; the publisher sent them to another topic, " +
		"with another value or not at all; topicFrom sets the route"}
	for _, r := range rows {
		if r.Rank >= covered || !c.isFor(t, r) {
			continue
		}
		t.isSearched = t.isSearched && r.isTraceable
		if !r.isLacking {
			continue
		}
		ours, err := c.Kafka.Preview(c.configured.encode(ctx, r.Event), t.partitions)
		if err != nil || !slices.Contains(t.emptied, ours.Partition) {
			d.Records++
			d.Example = cmp.Or(d.Example, Example{ID: r.ID, Partition: -1, Offset: -1, InTopic: "(no record)", FromRelay: t.Name})
		}
	}
	if d.Records > 0 {
		t.Lacking, t.Differences = d.Records, append(t.Differences, d)
	}
}

// coveredRanks returns the rank below which rows are so new that their records must have been read.
// If the topic has older records, that is the median of the matched rows, since the oldest of them
// may have been published late.
func (t *reading) coveredRanks(matches []match) int {
	if len(t.matches) > 0 {
		matches = t.matches
	}
	var ranks []int
	for _, m := range matches {
		if t.completeAfter == nil || m.time.After(*t.completeAfter) {
			ranks = append(ranks, m.row.Rank)
		}
	}
	slices.Sort(ranks)
	switch {
	case len(ranks) == 0:
		return 0
	case t.completeAfter == nil:
		return ranks[len(ranks)-1] + 1
	default:
		return ranks[(len(ranks)-1)/2]
	}
}

func (c *comparison) isFor(t *reading, r row) bool {
	return cmp.Or(r.Topic, c.Settings.Topic) == t.Name
}

// sampleRow describes the record that relays would make of a row, if possible one of this topic.
func (c *comparison) sampleRow(ctx context.Context, t *reading, rows []row) string {
	if len(rows) == 0 {
		return "(the table has no row)"
	}
	at := max(0, slices.IndexFunc(rows, func(r row) bool { return c.isFor(t, r) }))
	e := c.configured.encode(ctx, rows[at].Event)
	if e.Refusal != nil {
		e.Invalid = e.Refusal.Reason
	}
	if e.Invalid != "" {
		return "relays would not send it: " + e.Invalid
	}
	ours, _ := c.Kafka.Preview(e, t.partitions) // Only the partition can fail, which is not shown.
	return c.describe(ours)
}

func (c *comparison) describe(r event.Record) string {
	value := c.showIfAsked(r.Value)
	if members := membersOf(r.Value); len(members) > 0 && !c.ShowsPayloads {
		value = "with the members " + showNames(members)
	}
	headers := slices.Sorted(maps.Keys(c.valuesByName(r.Headers)))
	return fmt.Sprintf("key %s; headers %s; value %s", show(r.Key), showNames(headers), value)
}
