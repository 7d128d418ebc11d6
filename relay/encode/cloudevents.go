package encode

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/relayfleet/relayfleet/relay/event"
)

const contentTypeHeader = "content-type"

// structuredMode begins the media type of a payload that is a whole CloudEvent.
var structuredMode = []byte("application/cloudevents")

// addCloudEvent adds the headers of binary mode that the event lacks.
func addCloudEvent(e *event.Event, source, eventType string) *event.Outcome {
	// A JSON column only gives application/json, so the row's header knows better.
	for _, contentType := range [][]byte{e.HeaderValue(contentTypeHeader), []byte(e.ContentType)} {
		if len(contentType) >= len(structuredMode) && bytes.EqualFold(contentType[:len(structuredMode)], structuredMode) {
			e.ContentType = string(contentType)
			setHeader(e, contentTypeHeader, e.ContentType)
			return nil
		}
	}
	if cmp.Or(string(e.HeaderValue("ce_type")), eventType) == "" {
		return reject("the event has no CloudEvents type: the column or header of cloudEvents.typeFrom is missing or empty")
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
		{"ce_time", createdAt},
		{contentTypeHeader, e.ContentType}, // Preset Debezium sends none by itself.
	}
	e.Headers = slices.Grow(e.Headers, len(attributes))
	for _, a := range attributes {
		if a[1] != "" && len(e.HeaderValue(a[0])) == 0 {
			setHeader(e, a[0], a[1])
		}
	}
	return nil
}
