package encode

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	contentTypeHeader = "content-type"
	timeHeader        = "ce_time"
)

// addCloudEvent adds the CloudEvents headers that the event lacks, such as ce_id and ce_type. If
// the payload is already a whole CloudEvent, it sets only the content type. It does not use the
// CloudEvents SDK, which would build and validate a whole event for these few headers.
func addCloudEvent(e *event.Event, source, eventType string) *event.Outcome {
	if contentType := structuredContentType(e); contentType != "" {
		e.ContentType = contentType
		setHeader(e, contentTypeHeader, contentType)
		return nil
	}
	if cmp.Or(string(e.HeaderValue("ce_type")), eventType) == "" {
		if e.Payload == nil {
			return nil // Send the tombstone without attributes, because SDKs refuse an incomplete set.
		}
		return reject(problem.WhyNoEventType + "the column or header of cloudEvents.typeFrom is missing or empty")
	}
	var createdAt string
	if !e.CreatedAt.IsZero() {
		createdAt = e.CreatedAt.UTC().Format(time.RFC3339Nano)
	}
	attributes := [...][2]string{
		{"ce_specversion", "1.0"},
		{"ce_id", e.ID},
		{"ce_source", source},
		{"ce_type", eventType},
		{timeHeader, createdAt},
		{contentTypeHeader, e.ContentType}, // The Debezium preset would not send this header.
	}
	e.Headers = slices.Grow(e.Headers, len(attributes))
	for _, a := range attributes {
		if a[1] != "" && len(e.HeaderValue(a[0])) == 0 {
			setHeader(e, a[0], a[1])
		}
	}
	return nil
}

// structuredMode is the prefix of the media type of a payload that is a whole CloudEvent.
var structuredMode = []byte("application/cloudevents")

// structuredContentType returns the event's content type if the payload is a whole CloudEvent, and
// "" otherwise. It checks the row's headers first, because a JSON column only implies
// application/json.
func structuredContentType(e *event.Event) string {
	var inOtherSpelling []byte
	for _, h := range e.Headers {
		if h.Key != contentTypeHeader && isContentTypeName(h.Key) {
			inOtherSpelling = h.Value
		}
	}
	for _, contentType := range [][]byte{e.HeaderValue(contentTypeHeader), inOtherSpelling, []byte(e.ContentType)} {
		contentType = bytes.TrimLeft(contentType, " \t")
		if len(contentType) >= len(structuredMode) && bytes.EqualFold(contentType[:len(structuredMode)], structuredMode) {
			return string(contentType)
		}
	}
	return ""
}

// isContentTypeName reports whether a header names the content type, in the spelling of HTTP, of
// Spring or of a typical column.
func isContentTypeName(name string) bool {
	return strings.EqualFold(name, contentTypeHeader) || strings.EqualFold(name, "contentType") || strings.EqualFold(name, "content_type")
}

// hasTimeColumn reports whether the mapping fills the ce_time header from a column. That is
// possible without the cloudEvents setting, because a mapping can define all attributes itself.
func hasTimeColumn(s settings.Settings) bool {
	return slices.ContainsFunc(s.Mapping.Headers, func(h settings.HeaderColumn) bool {
		return h.Column != "" && strings.EqualFold(h.Name, timeHeader)
	})
}

// formatTimeHeaders converts the ce_time header from PostgreSQL's time format to RFC 3339. It
// removes the header if RFC 3339 cannot express the time, such as "infinity".
func formatTimeHeaders(e *event.Event) {
	for i, h := range slices.Backward(e.Headers) {
		if !strings.EqualFold(h.Key, timeHeader) {
			continue
		}
		if t, isTime := parsePostgresTime(string(h.Value)); isTime {
			e.Headers = slices.Clone(e.Headers)
			e.Headers[i].Value = t.UTC().AppendFormat(nil, time.RFC3339Nano)
		} else if beyondRFC3339.Match(h.Value) {
			e.Headers = slices.Concat(e.Headers[:i], e.Headers[i+1:])
		}
	}
}

// postgresLayouts are how PostgreSQL prints timestamptz, timestamp and date, and timestamp in JSON.
// Each accepts a fraction of a second too. A time without a zone is in UTC, as in every other
// column that relays read.
var postgresLayouts = []string{time.DateTime + "-07", time.DateTime + "-07:00", time.DateTime, time.DateOnly, "2006-01-02T15:04:05"}

// beyondRFC3339 matches PostgreSQL's infinities, and its years before 1 and after 9999.
var beyondRFC3339 = regexp.MustCompile(`^(-?infinity|\d{4}-\d\d-\d\d.* BC|\d{5,}-\d\d-\d\d.*)$`)

func parsePostgresTime(text string) (_ time.Time, isTime bool) {
	for _, layout := range postgresLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}
