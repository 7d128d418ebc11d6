package sqlstore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/limit"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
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

// ScanTargets are the targets for scanning a row into r.
func (r *Content) ScanTargets() ScanTargets {
	return ScanTargets{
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
func (r *Content) Event(m *outbox.Mapping, types *event.ColumnTypes, now time.Time) (event.Event, bool) {
	if len(r.extra) != len(m.HeaderColumns)+strings.Count(m.TopicTemplate, "{")+len(m.EncoderColumns) {
		return event.Event{}, false
	}
	headers, invalid := parseHeaders(r.headers)
	if !r.identity.Valid || r.identity.String == "" {
		invalid = problem.WhyNoIdentity + "a consumer could not recognise a duplicate"
	}
	topic, unnamed := r.topicOf(m)
	if unnamed {
		invalid = problem.WhyTopicColumnNull
	}
	headers = r.withColumns(m, headers)
	return event.Event{
		ID: r.identity.String, Row: r.id.String(), Topic: topic, Key: r.eventKey, Payload: r.Payloads.clone(r.payload),
		Headers: headers, EncoderValues: r.encoderValues(m), ContentType: r.contentTypeOf(m, headers), Invalid: invalid,
		CreatedAt: Finite(r.created), Age: Age(now, r.created), Columns: types,
	}, true
}

// contentTypeOf prefers a content type that a header states to one that is derived from the
// payload's column.
func (r *Content) contentTypeOf(m *outbox.Mapping, headers []event.Header) string {
	isDerived := m.ContentType == "" && r.contentType.Valid
	if i := slices.IndexFunc(headers, statesContentType); isDerived && i >= 0 {
		return string(headers[i].Value)
	}
	return r.contentType.String
}

func statesContentType(h event.Header) bool {
	return len(h.Value) > 0 && strings.EqualFold(h.Key, "content-type")
}

// withColumns adds the headers that the mapping takes from columns and constants. A row's content
// type overrides a constant one.
func (r *Content) withColumns(m *outbox.Mapping, headers []event.Header) []event.Header {
	for i, h := range m.HeaderColumns {
		if value := r.extra[i]; value.Valid {
			headers = append(headers, event.Header{Key: h.Name, Value: []byte(value.String)})
		}
	}
	for _, h := range m.ConstantHeaders {
		constant := event.Header{Key: h.Name, Value: []byte(h.Value)}
		if !statesContentType(constant) || !slices.ContainsFunc(headers, statesContentType) {
			headers = append(headers, constant)
		}
	}
	return headers
}

func (r *Content) encoderValues(m *outbox.Mapping) (values []string) {
	for _, value := range r.extra[len(r.extra)-len(m.EncoderColumns):] {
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

const maxHeaders = 10_000

var headerLimits = limit.JSON{MiB: 4, Depth: limit.Depth}

// parseHeaders turns a JSON object into headers, sorted by name so that each attempt sends the same
// record. A name may occur several times, in json as in Kafka. A row with invalid headers is still
// claimed, so that it ends FAILED and blocks no other.
func parseHeaders(data []byte) (headers []event.Header, invalid string) {
	if len(data) == 0 || bytes.Equal(data, []byte("{}")) {
		return nil, ""
	}
	_, err := headerLimits.Check(data)
	if err == nil && data[0] == '"' {
		data = unwrapString(data)
		_, err = headerLimits.Check(data)
	}
	if err != nil {
		return nil, problem.WhyHeadersPastLimit + err.Error()
	}
	if noHeaders.Match(data) {
		return nil, ""
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	if first, err := decoder.Token(); err != nil || first != json.Delim('{') || !json.Valid(data) {
		return nil, problem.WhyHeadersNoObject
	}
	for count := 0; decoder.More(); count++ {
		if count == maxHeaders {
			return nil, problem.WhyHeadersPastLimit + fmt.Sprintf("it has more than %d members", maxHeaders)
		}
		begin := decoder.InputOffset()
		token, _ := decoder.Token() // The object is valid.
		name, _ := token.(string)
		var value json.RawMessage
		_ = decoder.Decode(&value)
		if !isUnicode(data[begin:decoder.InputOffset()]) {
			return nil, aboutHeader(problem.WhyHeadersNoUnicode, name)
		}
		if string(value) != "null" {
			headers = append(headers, event.Header{Key: name, Value: headerValue(value)})
		}
	}
	slices.SortStableFunc(headers, func(a, b event.Header) int { return strings.Compare(a.Key, b.Key) })
	return headers, ""
}

// noHeaders matches what serializers write for an event without headers: JSON null, and PHP's empty
// array.
var noHeaders = regexp.MustCompile(`^\s*(null|\[\s*\])?\s*$`)

// unwrapString returns the content of data if that is a JSON string, and otherwise data itself.
// Headers are stored as such a string if the application serializes them, and its ORM then encodes
// the result as JSON a second time.
func unwrapString(data []byte) []byte {
	var inner string
	if json.Unmarshal(data, &inner) == nil && isUnicode(data) {
		return []byte(inner)
	}
	return data
}

// headerValue is the text of a valid JSON string, or any other value as compact JSON.
func headerValue(value json.RawMessage) []byte {
	var text string
	if value[0] == '"' && json.Unmarshal(value, &text) == nil {
		return []byte(text)
	}
	var compact bytes.Buffer
	_ = json.Compact(&compact, value)
	return compact.Bytes()
}

// aboutHeader names the header and never its value, which may be a secret.
func aboutHeader(reason, name string) string { return fmt.Sprintf("%s: %+.64q", reason, name) }

// isUnicode says whether valid JSON text has only valid UTF-8 and complete surrogate pairs. The
// JSON decoder would silently replace anything else with U+FFFD.
func isUnicode(text []byte) bool {
	const escapeBytes = len(`\u0000`)
	for i := 0; i < len(text); i++ {
		if text[i] != '\\' {
			continue
		}
		if first := escapedRune(text[i:]); utf16.IsSurrogate(first) {
			i += escapeBytes
			if utf16.DecodeRune(first, escapedRune(text[i:])) == utf8.RuneError {
				return false
			}
		}
		i++ // The escaped byte may be a backslash.
	}
	return utf8.Valid(text)
}

// escapedRune returns the code unit of the \uXXXX escape with which text begins, or 0 if there is
// none. text must be a part of valid JSON.
func escapedRune(text []byte) rune {
	digits, isEscape := bytes.CutPrefix(text, []byte(`\u`))
	if !isEscape {
		return 0
	}
	code, _ := strconv.ParseUint(string(digits[:4]), 16, 16)
	return rune(code)
}

// maxReusedBytes bounds what a PayloadBuffer keeps between batches. Larger payloads are few, and
// cheap to collect.
const maxReusedBytes = 1 << 20

// PayloadBuffer holds the payloads of one batch after another. A payload that does not fit is
// allocated by itself, so the zero value works too.
type PayloadBuffer struct {
	space []byte
	// needed counts the bytes of the current batch, including those that did not fit.
	needed int
}

// Reuse returns an empty buffer for a batch like b's. It may overwrite b's payloads.
func (b *PayloadBuffer) Reuse() PayloadBuffer {
	if size := min(b.needed, maxReusedBytes); size > cap(b.space) {
		// The next batch may be a little larger.
		return PayloadBuffer{space: make([]byte, 0, size+size/8)}
	}
	return PayloadBuffer{space: b.space[:0]}
}

// clone copies a payload into the buffer, if it fits. nil, which is a tombstone, stays nil, and an
// empty payload stays empty.
func (b *PayloadBuffer) clone(payload []byte) []byte {
	b.needed += len(payload)
	start, end := len(b.space), len(b.space)+len(payload)
	if len(payload) == 0 || end > cap(b.space) {
		return bytes.Clone(payload)
	}
	b.space = append(b.space, payload...)
	return b.space[start:end:end]
}
