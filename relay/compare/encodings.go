package compare

import (
	"context"
	"errors"
	"time"

	"github.com/relayfleet/relayfleet/relay/encode"
	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// encodeTimeout bounds the requests to the registry for one event.
const encodeTimeout = 30 * time.Second

// encoder encodes events as a relay with these settings does.
type encoder struct {
	settings settings.Settings
	registry *registry.Registry
}

// encode returns the event as a relay would send it, or with a Refusal if a relay would not. It
// uses a new Encoder each time, so that results do not share a buffer.
func (enc encoder) encode(ctx context.Context, e event.Event) event.Event {
	if !encode.IsNeeded(enc.settings) {
		return e
	}
	deadline := event.NewDeadline(time.Now().Add(encodeTimeout))
	encoded, _ := encode.New(enc.settings, enc.registry).Encode(ctx, event.Batch{Events: []event.Event{e}}, deadline)
	return encoded.Events[0]
}

// openEncoders creates an encoder for the configured encoding, and one for each alternative. Each
// key encoding is paired with plain values and vice versa, so that a refused value cannot hide a
// matching key.
func (c *comparison) openEncoders() (err error) {
	open := func(encoding settings.Encoding) encoder {
		s := c.Settings
		s.Encoding = encoding
		schemas, failure := c.NewRegistry(s)
		err = errors.Join(err, failure)
		return encoder{s, schemas}
	}
	c.configured = open(c.Settings.Encoding)
	hasRegistry := c.Settings.SchemaRegistry != nil
	for _, key := range settings.KeyEncodings() {
		if hasRegistry || key != settings.KeyAvro {
			c.keys = append(c.keys, open(settings.Encoding{Key: key, Value: settings.ValuePlain}))
		}
	}
	for _, value := range settings.ValueEncodings() {
		if hasRegistry || value != settings.ValueAvroString {
			c.values = append(c.values, open(settings.Encoding{Key: settings.KeyPlain, Value: value}))
		}
	}
	if hasRegistry {
		c.values = append(c.values, open(settings.Encoding{Key: settings.KeyPlain}))
	}
	return err
}

// matchingKey returns the setting with which a relay would send exactly this key for the event,
// such as "encoding.key: JSON", or "" if there is none. If several match, it returns the first.
func (c *comparison) matchingKey(ctx context.Context, e event.Event, key []byte) string {
	if key == nil { // Every encoding keeps NULL, so a match would say nothing.
		return ""
	}
	for _, candidate := range c.keys {
		if encoded := candidate.encode(ctx, e); encoded.Refusal == nil && isSame(encoded.Key, key) {
			return "encoding.key: " + string(candidate.settings.Encoding.Key)
		}
	}
	return ""
}

// matchingValue returns the setting with which a relay would send exactly this value for the event,
// or "" if there is none.
func (c *comparison) matchingValue(ctx context.Context, e event.Event, value []byte) string {
	if value == nil {
		return ""
	}
	for _, candidate := range c.values {
		if encoded := candidate.encode(ctx, e); encoded.Refusal == nil && isSame(encoded.Payload, value) {
			if candidate.settings.Encoding.Value == "" {
				return "schemaRegistry without encoding.value"
			}
			return "encoding.value: " + string(candidate.settings.Encoding.Value)
		}
	}
	return ""
}
