package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Encoding gives keys and values the bytes that Kafka Connect's converters give them behind
// Debezium's outbox event router.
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

// KeyEncodings returns all. KeyAvro needs a schema registry.
func KeyEncodings() []KeyEncoding {
	return []KeyEncoding{KeyPlain, KeyJSON, KeyJSONWithSchema, KeyAvro}
}

// ValueEncodings returns all but the unset one, which encodes documents if there is a schema
// registry. ValueAvroString needs one.
func ValueEncodings() []ValueEncoding {
	return []ValueEncoding{ValuePlain, ValueJSONString, ValueJSONStringWithSchema, ValueAvroString}
}

// The subjects of a topic's keys and values end so.
const (
	KeySubjectSuffix   = "-key"
	ValueSubjectSuffix = "-value"
)

// KeyVersion is the version of a key's subject. It never follows the latest, because the schema's
// id is a part of each key.
func (r SchemaRegistry) KeyVersion(subject string) int { return max(r.Versions[subject], 1) }

// KeyFormat is equal for settings that give each key the same bytes. It is empty for keys that are
// sent as they are stored.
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
