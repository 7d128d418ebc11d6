package sqlstore

import (
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
)

// Content is the part of a row that becomes an event.
type Content struct {
	// Payloads receives the payload of each event.
	Payloads PayloadBuffer

	id              TextID
	partition       pgtype.Text
	identity, topic pgtype.Text
	eventKey        []byte // nil for NULL, which is no key; an empty key is a key
	// payload and headers are valid only until the next row.
	payload, headers pgtype.DriverBytes
	created          pgtype.Timestamptz
	contentType      pgtype.Text
	extra            pgtype.FlatArray[pgtype.Text]
}

// Columns are the targets for scanning a row into r.
func (r *Content) Columns() Columns {
	return Columns{
		"id": &r.id, "partition": &r.partition, "event_id": &r.identity, "topic": &r.topic, "key": &r.eventKey,
		"payload": &r.payload, "headers": &r.headers, "created_at": &r.created, "content_type": &r.contentType, "extra": &r.extra,
	}
}

// RowKey names the row.
func (r *Content) RowKey() RowKey { return RowKey{r.id.String(), r.partition.String} }

// EventID is empty for NULL.
func (r *Content) EventID() string { return r.identity.String }

func (r *Content) bytes() int64 { return int64(len(r.eventKey) + len(r.payload) + len(r.headers)) }

// Event converts the row. It reports false if the row does not fit the mapping.
func (r *Content) Event(m *outbox.Mapping, now time.Time) (event.Event, bool) {
	if len(r.extra) != len(m.HeaderColumns)+strings.Count(m.TopicTemplate, "{")+len(m.ShapingColumns) {
		return event.Event{}, false
	}
	headers, invalid := parseHeaders(r.headers)
	if !r.identity.Valid || r.identity.String == "" {
		invalid = "the event has no identity: a consumer could not recognise a duplicate"
	}
	topic, unnamed := r.topicOf(m)
	if unnamed {
		invalid = "a column that names the event's topic is NULL"
	}
	return event.Event{
		ID: r.identity.String, Row: r.id.String(), Topic: topic, Key: r.eventKey, Payload: r.Payloads.clone(r.payload),
		Headers: r.withColumns(m, headers), ShapingValues: r.shapingValues(m), ContentType: r.contentType.String, Invalid: invalid,
		CreatedAt: Finite(r.created), Age: Age(now, r.created),
	}, true
}

// withColumns adds the headers that the mapping takes from columns and constants.
func (r *Content) withColumns(m *outbox.Mapping, headers []event.Header) []event.Header {
	for i, h := range m.HeaderColumns {
		if value := r.extra[i]; value.Valid {
			headers = append(headers, event.Header{Key: h.Name, Value: []byte(value.String)})
		}
	}
	for _, h := range m.ConstantHeaders {
		headers = append(headers, event.Header{Key: h.Name, Value: []byte(h.Value)})
	}
	return headers
}

func (r *Content) shapingValues(m *outbox.Mapping) (values []string) {
	for _, value := range r.extra[len(r.extra)-len(m.ShapingColumns):] {
		values = append(values, value.String)
	}
	return values
}

// topicOf is the row's own topic; empty means the fleet's.
func (r *Content) topicOf(m *outbox.Mapping) (topic string, unnamed bool) {
	if m.TopicTemplate == "" {
		return r.topic.String, false
	}
	var text strings.Builder
	next := len(m.HeaderColumns)
	for _, part := range m.TopicParts() {
		text.WriteString(part.Text)
		if part.Column != "" {
			text.WriteString(r.extra[next].String)
			unnamed = unnamed || !r.extra[next].Valid
			next++
		}
	}
	return text.String(), unnamed
}

// Age is how long ago a moment was; 0 for one that is unknown or still to come.
func Age(now time.Time, t pgtype.Timestamptz) time.Duration {
	if then := Finite(t); !then.IsZero() {
		return max(0, now.Sub(then))
	}
	return 0
}

// Finite is the zero time for NULL and for PostgreSQL's infinities: a row that
// says -infinity is due like any other, and must not stop a batch.
func Finite(t pgtype.Timestamptz) time.Time {
	if !t.Valid || t.InfinityModifier != pgtype.Finite {
		return time.Time{}
	}
	return t.Time
}
