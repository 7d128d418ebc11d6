// Package compare shows whether relays would send the records that another publisher has sent for
// the same rows.
//
// It reads the newest records of each topic, finds their rows by the id in a header or by content,
// and has the relay's own code turn those into records. It writes nothing to the database, the
// cluster or the registry.
package compare

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Options select the records to compare, and how much of their content the report shows.
type Options struct {
	// Topics are the topics to compare. By default, they are those that the settings and the rows
	// name.
	Topics []string
	// Limit is the number of records that are read from each partition.
	Limit int
	// ShowsPayloads puts values and the values of headers into the report, in place of their sizes.
	ShowsPayloads bool
}

// Config has the parts of a relay that a comparison uses.
type Config struct {
	Options

	Settings settings.Settings
	// Table is nil if MissingColumns is set. Only the partitions of keys are compared then.
	Table          *sqlstore.Lookup
	MissingColumns error
	Kafka          *publish.Reader
	// NewRegistry returns nil for settings without a schema registry.
	NewRegistry func(settings.Settings) (*registry.Registry, error)
}

type comparison struct {
	Config

	configured encoder
	// keys and values hold an encoder for each possible encoding.key and encoding.value. If a
	// record differs, they are tried to find a setting that would match it.
	keys, values []encoder
}

// Run compares the newest records of each topic with what relays would send. Differences are
// returned in the report, not as an error; see Report.Err.
func Run(ctx context.Context, config Config) (report Report, err error) {
	c := &comparison{Config: config}
	if err := c.openEncoders(); err != nil {
		return Report{}, fmt.Errorf("open schema registry: %w", err)
	}
	names, err := c.topicNames(ctx)
	if err != nil {
		return Report{}, fmt.Errorf("find the topics that rows name: %w", err)
	}
	topics := make([]*reading, len(names))
	for i, name := range names {
		topics[i], err = c.compareTopic(ctx, name)
		if err != nil {
			return Report{}, err
		}
	}
	readable := slices.DeleteFunc(slices.Clone(topics), func(t *reading) bool { return t.Problem != "" })
	needsRows := func(t *reading) bool { return t.WithoutID > 0 || (t.Records > 0 && t.Compared == 0) }
	if c.Table != nil && slices.ContainsFunc(readable, needsRows) {
		if err := c.compareByContent(ctx, readable); err != nil {
			return Report{}, err
		}
	}
	report = Report{Topics: []Topic{}, Complete: len(topics) > 0, missingColumns: c.MissingColumns}
	sendsKeys := c.Settings.TableMapping().Key != ""
	if sendsKeys && !c.Settings.Ordering.IsOn() {
		report.Unordered, report.Warnings = true, []string{"ordering.mode is None, so the events of a key could overtake each other"}
	}
	for _, t := range topics {
		switch keepsOrder := c.Settings.Ordering.OrdersTable(); {
		case !t.hasKeyless:
		case len(t.partitions) == 1 && !keepsOrder:
			report.Unordered, report.Warnings = true, append(report.Warnings,
				fmt.Sprintf("topic %q has one partition, whose records without a key stay in order only with ordering.mode Table", t.Name))
		case len(t.partitions) > 1 && keepsOrder:
			report.Warnings = append(report.Warnings,
				fmt.Sprintf("with ordering.mode Table, the records without a key will all go to one partition of topic %q", t.Name))
		}
		keysDiffer := slices.ContainsFunc(t.Differences, func(d Difference) bool { return d.Part == PartKey })
		if p := t.Partitioning; p != nil && (keysDiffer || !sendsKeys) {
			p.KeysDiffer, p.WouldMatch = true, ""
		}
		report.add(t.Topic)
	}
	return report, nil
}

// topicNames returns the sorted names of the topics to compare. By default it asks the table and
// not the cluster, so that a wrong route shows as a missing topic.
func (c *comparison) topicNames(ctx context.Context) (names []string, err error) {
	names = slices.Clone(c.Topics)
	if len(names) == 0 {
		if c.Table != nil {
			names, err = c.Table.Topics(ctx)
		}
		if err != nil {
			return nil, err
		}
		names = append(names, c.Settings.Topic)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" })
	slices.Sort(names)
	return slices.Compact(names), nil
}

// compareTopic compares the newest records of one topic. It reads one partition at a time to limit
// its memory.
func (c *comparison) compareTopic(ctx context.Context, name string) (*reading, error) {
	partitioning := newPartitioning(c.Settings.Kafka.Partitioner)
	partitions, err := c.Kafka.Partitions(ctx, name)
	topic := &reading{Topic: Topic{Name: name, Differences: []Difference{}}, partitions: partitions, chosen: map[int32]offsets{}}
	for i := 0; err == nil && i < len(partitions); i++ {
		var records []event.Record
		records, err = c.Kafka.Newest(ctx, name, partitions[i], c.Limit)
		if err == nil {
			partitioning.add(records, partitions[i], partitions)
			err = c.compareRecords(ctx, topic, records)
		}
	}
	if len(partitions) > 1 && partitioning.Keys > 0 {
		topic.Partitioning = &partitioning
	}
	if p, ok := errors.AsType[*problem.Problem](err); ok && topicProblems[p.Code] != "" {
		topic.Problem, err = topicProblems[p.Code], nil
	}
	return topic, err
}

// topicProblems has the messages for errors that affect only one topic. After such an error, the
// comparison continues with the next topic.
var topicProblems = map[problem.Code]string{
	problem.TopicMissing:   "the topic does not exist; check topic and topicFrom against the other publisher's routes",
	problem.TopicForbidden: "the login may not read the topic; it needs the permissions Describe and Read",
}

func (c *comparison) compareRecords(ctx context.Context, topic *reading, records []event.Record) (err error) {
	if len(records) == 0 {
		return nil
	}
	last := records[len(records)-1]
	topic.chosen[last.Partition] = offsets{records[0].Offset, last.Offset + 1}
	ids := make([]string, len(records))
	for i, r := range records {
		ids[i] = c.eventID(r)
	}
	var events map[string]event.Event
	if c.Table != nil {
		events, err = c.Table.Events(ctx, ids)
	}
	if err != nil {
		return fmt.Errorf("read the rows of topic %q: %w", topic.Name, err)
	}
	topic.Records += len(records)
	topic.hasKeyless = topic.hasKeyless || slices.ContainsFunc(records, func(r event.Record) bool { return r.Key == nil })
	for i, r := range slices.Backward(records) { // Newest first, so that the report's examples are recent.
		switch e, hasRow := events[ids[i]]; {
		case ids[i] == "":
			topic.WithoutID++
		case !hasRow:
			topic.WithoutRow++
		default:
			differences, err := c.differences(ctx, r, e, topic.partitions)
			if err := cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
			topic.add(Example{ID: e.ID, Partition: r.Partition, Offset: r.Offset}, differences)
		}
	}
	return nil
}

// eventID returns the event id from a record's headers. It also accepts the id header of another
// preset, and a value that Connect's JsonConverter has written, so that the record's row is still
// found and the header is reported as a difference.
func (c *comparison) eventID(r event.Record) string {
	headers := event.Event{Headers: r.Headers}
	own, other := headers.HeaderValue(publish.EventIDHeader), headers.HeaderValue(publish.DebeziumIDHeader)
	if c.Settings.Mapping.Preset == settings.PresetDebezium {
		own, other = other, own
	}
	id := []byte(cmp.Or(string(own), string(other)))
	var envelope struct {
		Payload json.RawMessage `json:"payload"`
	}
	if json.Unmarshal(id, &envelope) == nil && envelope.Payload != nil {
		id = envelope.Payload
	}
	var text string
	if json.Unmarshal(id, &text) == nil {
		return text
	}
	return string(id)
}
