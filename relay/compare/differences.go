package compare

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// differences compares a record of the topic with the one that a relay makes of its row.
func (c *comparison) differences(
	ctx context.Context, theirs event.Record, e event.Event, partitions []int32,
) (found []Difference, _ error) {
	if e.Invalid != "" {
		return []Difference{{Part: PartEvent, Detail: "relays would not send it: " + e.Invalid}}, nil
	}
	encoded := c.configured.encode(ctx, e)
	if encoded.Refusal != nil {
		matches := []string{c.matchingKey(ctx, e, theirs.Key), c.matchingValue(ctx, e, theirs.Value)}
		matches = slices.DeleteFunc(matches, func(m string) bool { return m == "" })
		return []Difference{{
			Part:       PartEvent,
			Detail:     "relays would not send it: " + encoded.Refusal.Reason,
			WouldMatch: strings.Join(matches, ", "),
		}}, nil
	}
	ours, err := c.Kafka.Preview(encoded, partitions)
	if err != nil {
		return nil, fmt.Errorf("choose a partition: %w", err)
	}
	if ours.Topic != theirs.Topic {
		found = append(found, Difference{
			Part:    PartTopic,
			Detail:  "relays would send it to another topic; topicFrom.template sets the route",
			Example: sides(theirs.Topic, ours.Topic),
		})
	}
	if !isSame(theirs.Key, ours.Key) {
		match := c.matchingKey(ctx, e, theirs.Key)
		found = append(found, Difference{
			Part: PartKey, Detail: cmp.Or(c.explain(theirs.Key, ours.Key, match), noEncodingMatches), WouldMatch: match,
			Example: sides(show(theirs.Key), show(ours.Key)),
		})
	}
	if ours.Topic == theirs.Topic && ours.Partition != event.AnyPartition && ours.Partition != theirs.Partition {
		detail := "the key is the same, so the topic has grown since, or the other publisher chooses partitions in another way"
		if !isSame(theirs.Key, ours.Key) {
			detail = "the key differs too"
		}
		found = append(found, Difference{
			Part:    PartPartition,
			Detail:  detail,
			Example: sides(fmt.Sprint(theirs.Partition), fmt.Sprint(ours.Partition)),
		})
	}
	isByContent := c.eventID(theirs) == ""
	if !isSame(theirs.Value, ours.Value) && (!isByContent || !isReformatted(theirs.Value, ours.Value)) {
		match := c.matchingValue(ctx, e, theirs.Value)
		d := Difference{
			Part:       PartValue,
			Detail:     c.explain(theirs.Value, ours.Value, match),
			WouldMatch: match,
			Example:    sides(c.showIfAsked(theirs.Value), c.showIfAsked(ours.Value)),
		}
		if d.Detail == "" {
			d.Detail, d.SameDocument = explainDocuments(theirs.Value, ours.Value, e.Payload)
			if isByContent {
				d.Detail += explainMembers(theirs.Value, ours.Value)
			}
		}
		found = append(found, d)
	}
	return append(found, c.headerDifferences(theirs.Headers, ours.Headers)...), nil
}

// isSame reports whether two keys or values are equal. As in Kafka, null differs from empty.
func isSame(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }

const (
	noEncodingMatches = "no encoding matches"
	onlyFromRelays    = "only relays would send it"
)

// explain returns the likely reason why two keys or values differ, or "" if it finds none. The text
// never includes their content.
func (c *comparison) explain(theirs, ours []byte, matchingEncoding string) string {
	theirID, isTheirsFramed := registry.FramedID(theirs)
	ourID, isOursFramed := registry.FramedID(ours)
	switch {
	case matchingEncoding != "":
		return "the topic has another encoding"
	case theirs == nil:
		return "it is null only in the topic"
	case ours == nil:
		return "it is null only in the table"
	case isTheirsFramed && c.Settings.SchemaRegistry == nil:
		return fmt.Sprintf("the topic seems to have schema %d of a registry; set schemaRegistry, and compare again", theirID)
	case isTheirsFramed && isOursFramed && theirID != ourID:
		return fmt.Sprintf("the topic has schema %d, and relays would use schema %d; schemaRegistry.versions pins a version",
			theirID, ourID)
	default:
		return ""
	}
}

// headerDifferences compares the headers of two records. It ignores the order of names, because
// consumers look headers up by name.
func (c *comparison) headerDifferences(inTopic, fromRelay []event.Header) (found []Difference) {
	theirs, ours := c.valuesByName(inTopic), c.valuesByName(fromRelay)
	names := slices.Concat(slices.Collect(maps.Keys(theirs)), slices.Collect(maps.Keys(ours)))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		var detail string
		switch {
		case slices.EqualFunc(theirs[name], ours[name], isSame):
			continue
		case ours[name] == nil:
			detail = "relays would not send it; mapping.headers makes headers from columns"
		case theirs[name] == nil:
			detail = onlyFromRelays
		default:
			detail = "its value differs"
		}
		found = append(found, Difference{
			Part:    PartHeader,
			Header:  name,
			Detail:  detail,
			Example: sides(c.showHeader(theirs[name]), c.showHeader(ours[name])),
		})
	}
	return found
}

// valuesByName groups header values by name. It leaves out the headers that describe the sender and
// not the event: those that name Debezium's connector and task, and a relay's count of claims. It
// also leaves out a header without a value, which Debezium sends for a NULL column where relays
// send none.
func (c *comparison) valuesByName(headers []event.Header) map[string][][]byte {
	values := map[string][][]byte{}
	for _, h := range headers {
		isGeneration := h.Key == publish.GenerationHeader && c.Settings.Mapping.Preset != settings.PresetDebezium
		isAboutConnector := strings.HasPrefix(h.Key, "__debezium.context.")
		if h.Value != nil && !isGeneration && !isAboutConnector {
			values[h.Key] = append(values[h.Key], h.Value)
		}
	}
	return values
}

func sides(inTopic, fromRelay string) Example { return Example{InTopic: inTopic, FromRelay: fromRelay} }

func (c *comparison) showHeader(values [][]byte) string {
	var shown []string
	for _, value := range values {
		shown = append(shown, c.showIfAsked(value))
	}
	return cmp.Or(strings.Join(shown, ", "), "(no header)")
}

func (c *comparison) showIfAsked(data []byte) string {
	if c.ShowsPayloads || len(data) == 0 {
		return show(data)
	}
	if len(data) == 1 {
		return "(1 byte)"
	}
	return fmt.Sprintf("(%d bytes)", len(data))
}

// showNames shortens the list, because an object may have any number of members.
func showNames(names []string) string {
	const most = 30
	if len(names) > most {
		names = append(names[:most:most], "...")
	}
	return cmp.Or(strings.Join(names, ", "), "(none)")
}

// show formats a key or value for the report. It adds no quotes to text, because quotes are the
// most common difference.
func show(data []byte) string {
	isUnprintable := func(r rune) bool { return !unicode.IsPrint(r) }
	switch text := string(data); {
	case data == nil:
		return "(null)"
	case text == "":
		return "(empty)"
	case !utf8.Valid(data) || strings.TrimSpace(text) != text || strings.ContainsFunc(text, isUnprintable):
		return "(escaped) " + strconv.Quote(text)
	default:
		return text
	}
}
