// Package tracing exports an OpenTelemetry span for each event with a sampled trace context, so
// that the time in the outbox shows in the application's trace. The span is a child of that
// context, and the record keeps the context unchanged.
//
// Publishing never waits for the collector: spans that do not fit the queue are dropped and
// counted.
//
// The package uses OpenTelemetry's propagator and message types, but not its exporter, which links
// gRPC into every relay.
package tracing

import (
	"cmp"
	"context"
	"crypto/rand"
	"strings"
	"time"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"

	"github.com/relayfleet/relayfleet/relay/event"
)

// span holds the data of one event's span until it is exported. It has no reference to a payload or
// header, so the queue stays small.
type span struct {
	parent         trace.SpanContext
	topic, eventID string
	start, end     time.Time
	// failure is empty for a published event.
	failure string
}

// QueueSpans queues a span for each sampled event that has a final outcome. Call it after a send,
// with the time at which that send began.
func (e *Exporter) QueueSpans(ctx context.Context, events []event.Event, outcomes []event.Outcome, sentAt time.Time) {
	end, dropped := time.Now(), 0
	for i, outcome := range outcomes {
		if outcome.Kind != event.Published && outcome.Kind != event.PermanentError {
			continue
		}
		sent := &events[i]
		parent := trace.SpanContextFromContext(propagation.TraceContext{}.Extract(ctx, carrier{sent}))
		if !parent.IsSampled() {
			continue
		}
		s := span{
			parent:  parent,
			topic:   cmp.Or(sent.Topic, e.config.Topic),
			eventID: sent.ID,
			start:   sentAt,
			end:     end,
			failure: outcome.Reason,
		}
		if !sent.CreatedAt.IsZero() && sent.CreatedAt.Before(sentAt) { // The database's clock may be ahead.
			s.start = sent.CreatedAt
		}
		select {
		case e.queue <- s:
		default:
			dropped++
		}
	}
	if dropped > 0 {
		e.config.Counted(0, dropped)
	}
}

// carrier lets the propagator read an event's headers.
type carrier struct{ event *event.Event }

func (c carrier) Get(name string) string { return string(c.event.HeaderValue(name)) }
func (carrier) Set(string, string)       {}
func (carrier) Keys() []string           { return nil }

// schemaURL is the version of the semantic conventions that names the attributes. Later ones rename
// some.
const schemaURL = "https://opentelemetry.io/schemas/1.37.0"

// The attributes that all spans share.
var (
	system        = attribute("messaging.system", "kafka")
	operationName = attribute("messaging.operation.name", "send")
	operationType = attribute("messaging.operation.type", "send")
)

// message converts the span to its OTLP form. Its kind is CLIENT, because PRODUCER would say that
// the record carries this span's context.
func (s *span) message() *tracepb.Span {
	traceID, parentID, id := s.parent.TraceID(), s.parent.SpanID(), make([]byte, len(trace.SpanID{}))
	_, _ = rand.Read(id) // It never fails.
	const remoteParent = tracepb.SpanFlags_SPAN_FLAGS_CONTEXT_HAS_IS_REMOTE_MASK | tracepb.SpanFlags_SPAN_FLAGS_CONTEXT_IS_REMOTE_MASK
	m := &tracepb.Span{
		TraceId: traceID[:], ParentSpanId: parentID[:], SpanId: id, TraceState: s.parent.TraceState().String(),
		Flags: uint32(s.parent.TraceFlags()) | uint32(remoteParent),
		Name:  validText("send " + s.topic), Kind: tracepb.Span_SPAN_KIND_CLIENT,
		StartTimeUnixNano: uint64(s.start.UnixNano()), EndTimeUnixNano: uint64(s.end.UnixNano()),
		Attributes: []*commonpb.KeyValue{
			system, operationName, operationType,
			attribute("messaging.destination.name", s.topic),
			attribute("messaging.message.id", s.eventID),
		},
	}
	if s.failure != "" {
		m.Status = &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR, Message: validText(s.failure)}
		m.Attributes = append(m.Attributes, attribute("error.type", "rejected"))
	}
	return m
}

func attribute(key, value string) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: validText(value)}}}
}

// validText truncates a text and replaces invalid UTF-8. That keeps one row from making a whole
// request invalid or too large.
func validText(text string) string { return strings.ToValidUTF8(text[:min(len(text), 1000)], "?") }
