package registry

import (
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/relay/shape/avro"
)

// Schema is one version of a subject. It is safe for concurrent use.
type Schema struct {
	ID int
	// ContentType is the media type of a framed value.
	ContentType string

	source sr.Schema
	// appendBody appends what follows the id. Its error says why the payload does not fit.
	appendBody func(dst, payload []byte, recordName string) ([]byte, error)
	// binaryAvro is set if payloads are Avro already.
	binaryAvro *avro.Schema
}

// FrameBytes is the length of the wire format's prefix: a zero, and the schema's id.
const FrameBytes = 5

// FramedID returns the id in a payload that begins like the wire format. JSON and Protobuf never do, but Avro can.
func FramedID(payload []byte) (id int, isFramed bool) {
	id, _, err := new(sr.ConfluentHeader).DecodeID(payload)
	return id, err == nil && id > 0
}

// Append appends the payload in Confluent's wire format. The error names a field, and never a value.
func (s *Schema) Append(dst, payload []byte, recordName string) ([]byte, error) {
	return s.appendBody(binary.BigEndian.AppendUint32(append(dst, 0), uint32(s.ID)), payload, recordName) //nolint:gosec // Ids have 32 bits.
}

// IsFramed is true for binary Avro with this schema's own prefix. The whole of it may be valid Avro too.
func (s *Schema) IsFramed(payload []byte) bool {
	id, isFramed := FramedID(payload)
	return s.binaryAvro != nil && isFramed && id == s.ID && s.binaryAvro.CheckBinary(payload[FrameBytes:]) == nil
}

func compile(found sr.SubjectSchema, references []reference, input settings.AvroInput) (s *Schema, err error) {
	s = &Schema{ID: found.ID, source: found.Schema}
	switch found.Type {
	case sr.TypeAvro:
		s.ContentType = "application/avro"
		err = s.compileAvro(references, input)
	case sr.TypeJSON:
		s.ContentType = "application/octet-stream" // A JSON parser would fail at the prefix.
		s.appendBody, err = compileJSONSchema(found.Schema.Schema, references)
	case sr.TypeProtobuf:
		s.ContentType = "application/protobuf"
		s.appendBody, err = compileProtobuf(found.Schema.Schema)
	default:
		err = fmt.Errorf("its type is %s", found.Type)
	}
	return s, err
}

func (s *Schema) compileAvro(references []reference, input settings.AvroInput) error {
	var texts []string
	for _, r := range references {
		texts = append(texts, r.text)
	}
	parsed, err := avro.Parse(append(texts, s.source.Schema)...)
	if err != nil {
		return err
	}
	if s.appendBody = parsed.AppendJSON; input == settings.AvroFromBinary {
		s.binaryAvro = parsed
		s.appendBody = func(dst, payload []byte, _ string) ([]byte, error) {
			return append(dst, payload...), parsed.CheckBinary(payload)
		}
	}
	return nil
}
