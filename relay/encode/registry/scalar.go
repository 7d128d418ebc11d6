package registry

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// KeyOf returns the cache key of the schema that the settings select for a subject.
func KeyOf(subject string, r settings.SchemaRegistry, encoding settings.Encoding) Key {
	if encoding.Key == settings.KeyAvro && strings.HasSuffix(subject, settings.KeySubjectSuffix) {
		return Key{Subject: subject, Version: r.KeyVersion(subject), IsScalar: true}
	}
	return Key{Subject: subject, IsScalar: encoding.Value == settings.ValueAvroString}
}

func (r *Registry) keyOf(subject string) Key {
	return KeyOf(subject, r.config.SchemaRegistry, r.config.Encoding)
}

var errNotScalar = unusableError{errors.New("encoding.key Avro and encoding.value AvroString need an Avro schema of " +
	"string, int, long or bytes, alone or beside null; for a payload that is a record, remove encoding.value")}

// scalar is an Avro schema as Kafka Connect's converters register it for one column.
type scalar struct {
	kind string
	// branch is the encoded position of kind in a union with null, and empty without a union.
	branch []byte
}

// newScalarSchema returns a schema whose Append takes the content of a column instead of a JSON
// text.
func newScalarSchema(from answer) (*Schema, error) {
	var parsed any
	if from.Type != sr.TypeAvro || json.Unmarshal([]byte(from.Text), &parsed) != nil {
		return nil, errNotScalar
	}
	found := scalar{kind: kindOf(parsed)}
	if union, _ := parsed.([]any); len(union) == 2 {
		if null := slices.IndexFunc(union, func(branch any) bool { return kindOf(branch) == "null" }); null >= 0 {
			found = scalar{kind: kindOf(union[1-null]), branch: binary.AppendVarint(nil, int64(1-null))}
		}
	}
	if !slices.Contains([]string{"string", "int", "long", "bytes"}, found.kind) {
		return nil, errNotScalar
	}
	return &Schema{ID: from.ID, ContentType: "application/avro", appendBody: found.append}, nil
}

// kindOf returns the type name of an Avro schema, written as "long" or as {"type": "long"}.
func kindOf(schema any) string {
	if object, isObject := schema.(map[string]any); isObject {
		return kindOf(object["type"])
	}
	kind, _ := schema.(string)
	return kind
}

func (s scalar) append(dst, content []byte, _ string) ([]byte, error) {
	dst = append(dst, s.branch...)
	switch {
	case s.kind == "int" || s.kind == "long":
		n, err := strconv.ParseInt(string(content), 10, 64)
		overflowsInt := s.kind == "int" && n != int64(int32(n)) //nolint:gosec // The conversion is the check.
		// Only the canonical spelling is accepted. Otherwise "7" and "007" would become the same
		// Kafka key, although relays order their events separately.
		if err != nil || overflowsInt || strconv.FormatInt(n, 10) != string(content) {
			return nil, errors.New("it is not an integer that fits Avro's " + s.kind)
		}
		return binary.AppendVarint(dst, n), nil
	case s.kind == "string" && !utf8.Valid(content):
		return nil, errors.New("it is not text in UTF-8")
	case s.kind == "bytes" && s.branch == nil: // Confluent's serializers and deserializers leave out the length here.
		return append(dst, content...), nil
	default:
		return append(binary.AppendVarint(dst, int64(len(content))), content...), nil
	}
}
