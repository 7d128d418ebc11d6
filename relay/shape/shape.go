package shape

import (
	"context"
	"slices"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/relay/shape/registry"
)

// step serves one worker.
type step struct {
	settings settings.Settings
	columns  []settings.MappedColumn
	registry *registry.Registry
	next     pipeline.Publisher
	// events and values are the memory of the previous batch.
	events []event.Event
	values []byte
}

// maxReusedBytes bounds the values that a step keeps between batches.
const maxReusedBytes = 2 << 20

// Before returns a publisher that shapes events for next. schemas is nil without a registry.
func Before(next pipeline.Publisher, s settings.Settings, schemas *registry.Registry) pipeline.Publisher {
	columns := s.TableMapping().ShapingColumns
	if schemas == nil && s.CloudEvents == nil && len(columns) == 0 {
		return next
	}
	return &step{settings: s, columns: columns, registry: schemas, next: next}
}

// Publish implements pipeline.Publisher.
func (s *step) Publish(ctx context.Context, b event.Batch, deadline *event.Deadline) ([]event.Outcome, error) {
	s.events = append(s.events[:0], b.Events...)
	defer clear(s.events)
	b.Events = s.events
	values := s.shapeAll(ctx, deadline)
	if b.IsRepeat() && slices.ContainsFunc(b.Events, waitsForOutage) {
		return slices.Repeat([]event.Outcome{{Kind: event.Unsent}}, len(b.Events)), nil
	}
	outcomes, err := s.next.Publish(ctx, b, deadline)
	// After any other outcome, an abandoned request may still read the values.
	isUnpublished := func(o event.Outcome) bool { return o.Kind != event.Published }
	if s.values = nil; cap(values) <= maxReusedBytes && !slices.ContainsFunc(outcomes, isUnpublished) {
		s.values = values[:0]
	}
	return outcomes, err
}

func waitsForOutage(e event.Event) bool { return e.Refusal != nil && e.Refusal.RetryAfter > 0 }

// shapeAll returns the memory of the framed values.
func (s *step) shapeAll(ctx context.Context, deadline *event.Deadline) (values []byte) {
	framer := s.newFramer(deadline)
	for i := range s.events {
		e := &s.events[i]
		if e.Invalid != "" {
			continue
		}
		e.Headers = slices.Clip(e.Headers) // Appending must not write into the store's memory.
		addTraceContext(e, s.columnValue(e, settings.RoleTraceContext))
		if s.registry != nil {
			e.Refusal = framer.frame(ctx, e, s.valueOf(e, s.settings.SchemaRegistry.RecordNameFrom, settings.RoleRecordName))
		}
		if c := s.settings.CloudEvents; c != nil && e.Refusal == nil {
			e.Refusal = addCloudEvent(e, c.Source, s.valueOf(e, &c.TypeFrom, settings.RoleEventType))
		}
	}
	return framer.values
}

func (s *step) columnValue(e *event.Event, role string) string {
	if at := slices.IndexFunc(s.columns, func(c settings.MappedColumn) bool { return c.Role == role }); at >= 0 {
		return e.ShapingValues[at]
	}
	return ""
}

// valueOf is empty if the event has no such value.
func (s *step) valueOf(e *event.Event, from *settings.ValueSource, role string) string {
	switch {
	case from == nil:
		return ""
	case from.Column != "":
		return s.columnValue(e, role)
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
