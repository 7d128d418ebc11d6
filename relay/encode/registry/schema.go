package registry

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/encode/avro"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// Schema is one version of a subject. It is safe for concurrent use.
type Schema struct {
	ID int
	// ContentType is the media type of a framed value.
	ContentType string
	// AllowsEarlier is set on a subject's latest version if a payload that does not fit it may be
	// tried with earlier ones.
	AllowsEarlier bool
	// NeedsPin is set if the schema must not frame a payload, because another version may have
	// written it (pins.go).
	NeedsPin bool

	version int
	// versions lists the subject's version numbers. In the result for Key.ListsVersions, it is the
	// only field that is set.
	versions []int
	// appendBody appends the encoded payload, which follows the schema id in the wire format. Its
	// error says why the payload does not fit.
	appendBody func(dst, payload []byte, recordName string) ([]byte, error)
	// binaryAvro validates payloads that the application has already encoded as Avro. It is nil
	// unless the schema is Avro and avroInput is Binary.
	binaryAvro *avro.Schema
}

// FrameBytes is the length of the wire format's prefix: a zero, and the schema's id.
const FrameBytes = 5

// FramedID returns the schema id of a payload that starts with the wire format's prefix: a zero
// byte and an id. Plain JSON and Protobuf never start that way, but plain Avro can by chance.
func FramedID(payload []byte) (id int, isFramed bool) {
	id, _, err := new(sr.ConfluentHeader).DecodeID(payload)
	return id, err == nil && id > 0
}

// maxEarlierVersions bounds the work and the requests for a payload that fits no version.
const maxEarlierVersions = 5

// EarlierVersions returns the versions of a list that precede this one, newest first.
func (s *Schema) EarlierVersions(list *Schema) []int {
	earlier := slices.DeleteFunc(slices.Clone(list.versions), func(version int) bool { return version >= s.version })
	slices.Sort(earlier)
	slices.Reverse(earlier)
	return earlier[:min(len(earlier), maxEarlierVersions)]
}

// Append appends the payload in Confluent's wire format. The error names a field, and never a
// value.
func (s *Schema) Append(dst, payload []byte, recordName string) ([]byte, error) {
	dst = binary.BigEndian.AppendUint32(append(dst, 0), uint32(s.ID)) //nolint:gosec // Ids have 32 bits.
	return s.appendBody(dst, payload, recordName)
}

// membersError marks the error of a payload whose only fault is an unknown or missing member.
type membersError struct{ error }

// OnlyMembersDiffer is true for an error of Append if the payload has unknown or missing members,
// and every member that the schema knows has a valid value.
func OnlyMembersDiffer(err error) bool {
	_, is := errors.AsType[membersError](err)
	return is || avro.OnlyMembersDiffer(err)
}

// Frames reports whether a payload that begins with this schema's id is really in the wire format.
// Binary Avro can begin so by chance, so the rest of it is validated too.
func (s *Schema) Frames(payload []byte) bool {
	return s.binaryAvro == nil || s.binaryAvro.CheckBinary(payload[FrameBytes:]) == nil
}

func newSchema(id int, found sr.Schema, references []reference, input settings.AvroInput) (s *Schema, err error) {
	s = &Schema{ID: id}
	switch found.Type {
	case sr.TypeAvro:
		s.ContentType = "application/avro"
		err = s.compileAvro(found.Schema, references, input)
	case sr.TypeJSON:
		s.ContentType = "application/octet-stream" // A JSON parser would fail at the prefix.
		s.appendBody, err = compileJSONSchema(found.Schema, references)
	case sr.TypeProtobuf:
		s.ContentType = "application/protobuf"
		s.appendBody, err = compileProtobuf(found.Schema)
	default:
		err = fmt.Errorf("its type is %s", found.Type)
	}
	return s, err
}

func (s *Schema) compileAvro(text string, references []reference, input settings.AvroInput) error {
	var texts []string
	for _, r := range references {
		texts = append(texts, r.text)
	}
	parsed, err := avro.Parse(append(texts, text)...)
	if err != nil {
		return err
	}
	s.appendBody = parsed.AppendJSON
	if input == settings.AvroFromBinary {
		s.binaryAvro = parsed
		s.appendBody = func(dst, payload []byte, _ string) ([]byte, error) {
			if err := parsed.CheckBinary(payload); err != nil {
				return nil, err
			}
			return append(dst, payload...), nil
		}
	}
	return nil
}
