package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Encoding serializes keys and values the way Kafka Connect's converters do with Debezium's outbox
// event router.
type Encoding struct {
	// Key is Plain (StringConverter), JSON or JSONWithSchema (JsonConverter), or Avro (version 1 of
	// the subject TOPIC-key, unless pinned). Changing it moves keys to other partitions. Default: like
	// Plain, with a warning if the registry has a key subject.
	Key KeyEncoding `json:"key,omitempty"`
	// Value is Plain (unchanged, even with a registry), or sends the payload as one string: JSONString
	// or JSONStringWithSchema (JsonConverter), or AvroString (subject TOPIC-value). Default: the
	// registered schema with schemaRegistry, otherwise Plain.
	Value ValueEncoding `json:"value,omitempty"`
}

// KeyEncoding is how a row's key becomes the key of its record.
type KeyEncoding string

// The encodings of keys.
const (
	KeyPlain          KeyEncoding = "Plain"
	KeyJSON           KeyEncoding = "JSON"
	KeyJSONWithSchema KeyEncoding = "JSONWithSchema"
	KeyAvro           KeyEncoding = "Avro"
)

// ValueEncoding is how a payload becomes the value of its record, without being parsed.
type ValueEncoding string

// The encodings of values.
const (
	ValuePlain                ValueEncoding = "Plain"
	ValueJSONString           ValueEncoding = "JSONString"
	ValueJSONStringWithSchema ValueEncoding = "JSONStringWithSchema"
	ValueAvroString           ValueEncoding = "AvroString"
)

// KeyEncodings returns all key encodings. KeyAvro needs a schema registry.
func KeyEncodings() []KeyEncoding {
	return []KeyEncoding{KeyPlain, KeyJSON, KeyJSONWithSchema, KeyAvro}
}

// ValueEncodings returns all named value encodings. ValueAvroString needs a schema registry. The
// empty default, which uses the registered schema if there is a registry, is not in the list.
func ValueEncodings() []ValueEncoding {
	return []ValueEncoding{ValuePlain, ValueJSONString, ValueJSONStringWithSchema, ValueAvroString}
}

// These suffixes turn a topic's name into the schema registry subjects of its keys and values.
const (
	KeySubjectSuffix   = "-key"
	ValueSubjectSuffix = "-value"
)

// KeyVersion returns the pinned version of a key subject, or 1. It never follows the latest
// version, because the schema id is part of each key, and a new id would move keys to other
// partitions.
func (r SchemaRegistry) KeyVersion(subject string) int { return max(r.Versions[subject], 1) }

// KeyFormat returns a fingerprint of the key encoding. Settings with the same fingerprint encode a
// key to the same bytes. It is empty if keys are sent as they are stored.
func (s Settings) KeyFormat() string {
	if s.Encoding.Key == KeyPlain {
		return ""
	}
	terms := []string{string(s.Encoding.Key)}
	if r := s.SchemaRegistry; r != nil && s.Encoding.Key == KeyAvro {
		for _, subject := range slices.Sorted(maps.Keys(r.Versions)) {
			if strings.HasSuffix(subject, KeySubjectSuffix) && r.KeyVersion(subject) > 1 {
				terms = append(terms, fmt.Sprintf("%s=%d", subject, r.KeyVersion(subject)))
			}
		}
	}
	return strings.Join(terms, " ")
}

func (p *problems) encoding(s Settings) {
	const needsRegistry = "%s needs a schema registry: write schemaRegistry"
	if key := s.Encoding.Key; key != "" {
		oneOf(p, "encoding.key", key, KeyEncodings()...)
		p.check(key != KeyAvro || s.SchemaRegistry != nil, "encoding.key", needsRegistry, key)
	}
	if value := s.Encoding.Value; value != "" {
		oneOf(p, "encoding.value", value, ValueEncodings()...)
		p.check(value != ValueAvroString || s.SchemaRegistry != nil, "encoding.value", needsRegistry, value)
	}
}
