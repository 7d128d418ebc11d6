package encode

import (
	"context"
	"slices"

	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Encoder converts the keys, payloads and headers of a batch to the configured format. It
// implements pipeline.Encoder, and each worker has its own.
type Encoder struct {
	settings settings.Settings
	columns  []settings.MappedColumn
	registry *registry.Registry
	// events and values are buffers for the current batch's events and their encoded bytes. The next
	// batch reuses them.
	events []event.Event
	values []byte
	// keyJSON and valueJSON write Kafka Connect's JSON, and cache the schema of their column.
	keyJSON, valueJSON connectJSON
	// isNoted has the topics that noteBareKey has seen.
	isNoted map[string]bool
}

// maxReusedBytes is the size of the largest buffer that an encoder keeps between batches.
const maxReusedBytes = 2 << 20

// IsNeeded is false if the settings ask for events to be published as they are stored.
func IsNeeded(s settings.Settings) bool {
	encodesData := s.SchemaRegistry != nil || s.Encoding != (settings.Encoding{})
	setsHeaders := s.CloudEvents != nil || hasTimeColumn(s)
	return encodesData || setsHeaders || len(s.TableMapping().EncoderColumns) > 0
}

// New returns an encoder for one worker. schemas is nil without a schema registry.
func New(s settings.Settings, schemas *registry.Registry) *Encoder {
	return &Encoder{settings: s, columns: s.TableMapping().EncoderColumns, registry: schemas, isNoted: map[string]bool{}}
}

// Encode returns a copy of the batch with encoded events. mayPublish is false if the batch is being
// resent and one of its events must wait for the schema registry.
func (enc *Encoder) Encode(ctx context.Context, b event.Batch, deadline *event.Deadline) (encoded event.Batch, mayPublish bool) {
	enc.events = append(enc.events[:0], b.Events...)
	enc.values = enc.encodeAll(ctx, deadline, b.IsRepeat())
	b.Events = enc.events
	mustWait := b.IsRepeat() && slices.ContainsFunc(b.Events, waitsForOutage) // A resent batch must be complete (invariant 4).
	return b, !mustWait
}

// Release ends the use of the last encoded batch. Its buffer is reused only if every event was
// published, because otherwise an abandoned Kafka request may still be reading it.
func (enc *Encoder) Release(outcomes []event.Outcome) {
	clear(enc.events)
	isUnpublished := func(o event.Outcome) bool { return o.Kind != event.Published }
	if cap(enc.values) <= maxReusedBytes && !slices.ContainsFunc(outcomes, isUnpublished) {
		enc.values = enc.values[:0]
	} else {
		enc.values = nil
	}
}

func waitsForOutage(e event.Event) bool { return e.Refusal != nil && e.Refusal.RetryAfter > 0 }

// encodeAll encodes enc.events in place, and sets Refusal on those that cannot be encoded. It
// returns the buffer that holds the encoded keys and values, for reuse by the next batch.
func (enc *Encoder) encodeAll(ctx context.Context, deadline *event.Deadline, isRepeat bool) (values []byte) {
	framer := enc.newFramer(deadline, isRepeat)
	formatsTime := enc.settings.CloudEvents != nil || hasTimeColumn(enc.settings)
	for i := range enc.events {
		e := &enc.events[i]
		if e.Invalid != "" {
			continue
		}
		e.Headers = slices.Clip(e.Headers) // Appending must not write into the store's memory.
		addTraceContext(e, enc.columnValue(e, settings.RoleTraceContext))
		e.Refusal = framer.convertKey(ctx, e)
		switch {
		case e.Refusal != nil:
		case enc.settings.Encoding.Value != "":
			e.Refusal = framer.convertValue(ctx, e)
		case enc.registry != nil:
			e.Refusal = framer.frame(ctx, e, enc.valueOf(e, enc.settings.SchemaRegistry.RecordNameFrom, settings.RoleRecordName))
		}
		if formatsTime {
			formatTimeHeaders(e)
		}
		if c := enc.settings.CloudEvents; c != nil && e.Refusal == nil {
			e.Refusal = addCloudEvent(e, c.Source, enc.valueOf(e, &c.TypeFrom, settings.RoleEventType))
		}
	}
	return framer.values
}

func (enc *Encoder) columnValue(e *event.Event, role string) string {
	if at := slices.IndexFunc(enc.columns, func(c settings.MappedColumn) bool { return c.Role == role }); at >= 0 {
		return e.EncoderValues[at]
	}
	return ""
}

// valueOf returns the value of the column, header or constant that from names, or "" if the event
// has none.
func (enc *Encoder) valueOf(e *event.Event, from *settings.ValueSource, role string) string {
	switch {
	case from == nil:
		return ""
	case from.Column != "":
		return enc.columnValue(e, role)
	case from.Header != "":
		return string(e.HeaderValue(from.Header))
	default:
		return from.Value
	}
}

func reject(reason string) *event.Outcome {
	return &event.Outcome{Kind: event.PermanentError, Reason: reason}
}

// setHeader replaces all headers of that name.
func setHeader(e *event.Event, name, value string) {
	hasName := func(h event.Header) bool { return h.Key == name }
	if slices.ContainsFunc(e.Headers, hasName) {
		e.Headers = slices.DeleteFunc(slices.Clone(e.Headers), hasName)
	}
	e.Headers = append(e.Headers, event.Header{Key: name, Value: []byte(value)})
}
