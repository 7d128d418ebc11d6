package encode

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// This file applies settings.Encoding: it writes a key or a payload as one value, as Kafka
// Connect's converters do. NULL stays NULL in every encoding, so that a tombstone remains one.

// convertKey applies encoding.key to the event, without changing its OrderKey. It returns a
// refusal if the key cannot be encoded.
func (f *framer) convertKey(ctx context.Context, e *event.Event) (refusal *event.Outcome) {
	if e.Key == nil {
		return nil
	}
	var key []byte
	switch encoding := f.settings.Encoding.Key; encoding {
	case settings.KeyJSON, settings.KeyJSONWithSchema:
		key = f.keep(f.keyJSON.append(f.unused(), e.Key, columnsOf(e).Key, encoding == settings.KeyJSONWithSchema))
	case settings.KeyAvro:
		key, refusal = f.scalarAvro(ctx, e, "key", settings.KeySubjectSuffix, e.Key)
	case settings.KeyPlain:
	default:
		f.noteBareKey(cmp.Or(e.Topic, f.settings.Topic))
	}
	if key != nil {
		e.OrderedBy, e.Key = e.OrderKey(), key
	}
	return refusal
}

// noteBareKey tells the registry client that a topic's keys are sent unencoded, so that it can
// check whether the topic has a key schema.
func (enc *Encoder) noteBareKey(topic string) {
	if enc.registry == nil || enc.isNoted[topic] {
		return
	}
	if len(enc.isNoted) >= registry.MaxBareTopics || len(topic) > maxSubjectBytes {
		return
	}
	enc.isNoted[topic] = true
	if subjectName.MatchString(topic) {
		enc.registry.NoteBareKeys(topic)
	}
}

// convertValue applies encoding.value to the payload. It returns a refusal if the payload cannot be
// encoded.
func (f *framer) convertValue(ctx context.Context, e *event.Event) *event.Outcome {
	if e.Payload == nil {
		return nil
	}
	if contentType := structuredContentType(e); contentType != "" && f.settings.CloudEvents != nil {
		setHeader(e, contentTypeHeader, contentType) // Keep it, since e.ContentType may change below.
	}
	switch encoding := f.settings.Encoding.Value; encoding {
	case settings.ValueJSONString, settings.ValueJSONStringWithSchema:
		values := f.valueJSON.append(f.unused(), e.Payload, columnsOf(e).Payload, encoding == settings.ValueJSONStringWithSchema)
		e.Payload, e.ContentType = f.keep(values), "application/json"
	case settings.ValueAvroString:
		value, refusal := f.scalarAvro(ctx, e, "payload", settings.ValueSubjectSuffix, e.Payload)
		if refusal != nil {
			return refusal
		}
		e.Payload, e.ContentType = value, "application/avro"
	case settings.ValuePlain:
	}
	return nil
}

// columnsOf returns the types of the event's key and payload columns. An event without that
// information is treated as if both were text.
func columnsOf(e *event.Event) event.ColumnTypes {
	if e.Columns == nil {
		return event.ColumnTypes{}
	}
	return *e.Columns
}

// unused returns the free end of the buffer f.values, to append one value to. Appending to the
// whole buffer would copy it as it grows, while earlier events keep every old copy alive.
func (f *framer) unused() []byte { return f.values[len(f.values):] }

// keep reserves the buffer space of a value that was appended to f.unused(), and returns the value.
// If a small value did not fit, it allocates a larger buffer for the next ones.
func (f *framer) keep(value []byte) []byte {
	switch end := len(f.values) + len(value); {
	case end <= cap(f.values):
		f.values = f.values[:end]
	case len(value) < maxReusedBytes/16:
		f.values = make([]byte, 0, min(2*end, maxReusedBytes))
	}
	return slices.Clip(value)
}

// scalarAvro encodes content as a single Avro value in the registry's wire format. The schema's
// subject is the topic plus suffix. what is "key" or "payload", for error messages.
func (f *framer) scalarAvro(ctx context.Context, e *event.Event, what, suffix string, content []byte) ([]byte, *event.Outcome) {
	at := lookupKey{topic: cmp.Or(e.Topic, f.settings.Topic), scalarSuffix: suffix}
	found := f.lookups[at]
	if found == nil {
		subject := at.topic + suffix
		if len(subject) > maxSubjectBytes || !subjectName.MatchString(subject) {
			return nil, reject(problem.WhyTopicNotInSubject + "use letters, digits, '.', '_' and '-'")
		}
		found = f.lookUp(ctx, at, registry.KeyOf(subject, *f.settings.SchemaRegistry, f.settings.Encoding))
	}
	for found.schema != nil {
		values, err := found.schema.Append(f.unused(), content, "")
		switch {
		case err == nil:
			return f.keep(values), nil
		case !found.isFresh:
			f.refresh(ctx, found) // The cached schema may be outdated (invariant 3).
		case found.failure != nil:
			return nil, wait(e, found.failure)
		default:
			return nil, reject(fmt.Sprintf(problem.WhyScalarMisfit,
				what, found.schema.ID, found.key.Subject, err))
		}
	}
	return nil, wait(e, found.failure)
}
