package registry

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/scanner"

	"github.com/emicklei/proto"
	"google.golang.org/protobuf/encoding/protowire"
	protobuf "google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/relayfleet/relayfleet/relay/limit"
)

// protoFile has the top-level messages of a .proto file. Imports are not needed to check their
// field numbers.
type protoFile struct {
	packageName string
	messages    []protoMessage
}

type protoMessage struct {
	name   string
	fields map[protowire.Number]protoField
	// isOpen is set if the message has extensions or groups, so that unknown field numbers are
	// allowed.
	isOpen bool
}

type protoField struct {
	name      string
	wireTypes []protowire.Type
}

var errNotProtobuf = errors.New("it is not Protobuf; relays frame Protobuf that the application has encoded, and do not convert JSON to it")

// compileProtobuf returns a function that checks and appends payloads of a Protobuf schema. It
// takes a .proto file, or its descriptor in Base64, which some serializers register.
func compileProtobuf(text string) (func(dst, payload []byte, recordName string) ([]byte, error), error) {
	var file protoFile
	descriptor, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err == nil { // A file with a message has braces, so it is never Base64.
		err = file.addDescriptor(descriptor)
	} else {
		err = file.addText(text)
	}
	if err != nil {
		return nil, err
	}
	if len(file.messages) == 0 {
		return nil, errors.New("it has no message")
	}
	return file.appendBody, nil
}

func (f *protoFile) addDescriptor(data []byte) error {
	var descriptor descriptorpb.FileDescriptorProto
	if (protobuf.UnmarshalOptions{RecursionLimit: limit.Depth, AllowPartial: true}).Unmarshal(data, &descriptor) != nil {
		return fmt.Errorf("it is neither a .proto file, nor the descriptor of one with up to %d levels", limit.Depth)
	}
	f.packageName = descriptor.GetPackage()
	for _, message := range descriptor.GetMessageType() {
		m := protoMessage{name: message.GetName(), fields: map[protowire.Number]protoField{}, isOpen: len(message.GetExtensionRange()) > 0}
		for _, field := range message.GetField() {
			wireTypes := wireTypesOf("")
			if field.GetTypeName() == "" {
				wireTypes = wireTypesOf(strings.ToLower(strings.TrimPrefix(field.GetType().String(), "TYPE_")))
			}
			if field.GetLabel() == descriptorpb.FieldDescriptorProto_LABEL_REPEATED { // It may be packed.
				wireTypes = append(wireTypes, protowire.BytesType)
			}
			m.fields[protowire.Number(field.GetNumber())] = protoField{field.GetName(), wireTypes}
		}
		f.messages = append(f.messages, m)
	}
	return nil
}

func (f *protoFile) addText(text string) error {
	if isNestedTooDeeply(text) {
		return limit.TooDeep(limit.Depth)
	}
	parsed, err := proto.NewParser(strings.NewReader(text)).Parse()
	if err != nil {
		return err
	}
	for _, element := range parsed.Elements {
		switch e := element.(type) {
		case *proto.Package:
			f.packageName = e.Name
		case *proto.Message:
			if !e.IsExtend {
				m := protoMessage{name: e.Name, fields: map[protowire.Number]protoField{}}
				m.addFields(e.Elements)
				f.messages = append(f.messages, m)
			}
		}
	}
	return nil
}

// isNestedTooDeeply reports whether the brackets of a .proto file nest deeper than the limit. This
// protects the stack from the parser, which recurses without a limit.
func isNestedTooDeeply(text string) bool {
	var tokens scanner.Scanner
	tokens.Init(strings.NewReader(text)).Error = func(*scanner.Scanner, string) {} // The parser reports errors.
	for depth := 0; depth <= limit.Depth; {
		switch tokens.Scan() {
		case scanner.EOF:
			return false
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
	}
	return true
}

func (m *protoMessage) addFields(elements []proto.Visitee) {
	add := func(f *proto.Field, wireTypes ...protowire.Type) {
		m.fields[protowire.Number(f.Sequence)] = protoField{f.Name, wireTypes} //nolint:gosec // Field numbers have 29 bits.
	}
	for _, element := range elements {
		switch e := element.(type) {
		case *proto.NormalField:
			add(e.Field, wireTypesOf(e.Type)...)
			if e.Repeated { // It may be packed.
				add(e.Field, append(wireTypesOf(e.Type), protowire.BytesType)...)
			}
		case *proto.OneOfField:
			add(e.Field, wireTypesOf(e.Type)...)
		case *proto.MapField:
			add(e.Field, protowire.BytesType)
		case *proto.Oneof:
			m.addFields(e.Elements)
		case *proto.Extensions, *proto.Group:
			m.isOpen = true
		}
	}
}

func wireTypesOf(typeName string) []protowire.Type {
	switch typeName {
	case "int32", "int64", "uint32", "uint64", "sint32", "sint64", "bool":
		return []protowire.Type{protowire.VarintType}
	case "fixed64", "sfixed64", "double":
		return []protowire.Type{protowire.Fixed64Type}
	case "fixed32", "sfixed32", "float":
		return []protowire.Type{protowire.Fixed32Type}
	case "string", "bytes":
		return []protowire.Type{protowire.BytesType}
	default: // An enum or a message.
		return []protowire.Type{protowire.VarintType, protowire.BytesType, protowire.StartGroupType}
	}
}

// appendBody checks the payload, and appends the index of its message in the .proto file and then
// the payload, as Confluent's wire format requires.
func (f *protoFile) appendBody(dst, payload []byte, recordName string) ([]byte, error) {
	index := 0
	if recordName != "" {
		name := strings.TrimPrefix(recordName, f.packageName+".")
		index = slices.IndexFunc(f.messages, func(m protoMessage) bool { return m.name == name })
		if index < 0 {
			return nil, fmt.Errorf("the schema has no top-level message %.100q", recordName)
		}
	}
	if err := f.messages[index].check(payload); err != nil {
		return nil, err
	}
	if index == 0 { // The wire format shortens the first message's index to one zero byte.
		dst = append(dst, 0)
	} else {
		dst = binary.AppendVarint(binary.AppendVarint(dst, 1), int64(index))
	}
	return append(dst, payload...), nil
}

// check validates the numbers and wire types of the payload's top-level fields. It reports an
// unknown field only if all others are right.
func (m protoMessage) check(payload []byte) (unknown error) {
	for len(payload) > 0 {
		number, wireType, rest, err := skipField(payload, 0)
		if err != nil {
			return err
		}
		switch f, isKnown := m.fields[number]; {
		case !isKnown && !m.isOpen && unknown == nil:
			// This is the first unknown field of a message that allows none.
			unknown = membersError{fmt.Errorf("field number %d is not in message %s", number, m.name)}
		case isKnown && !slices.Contains(f.wireTypes, wireType):
			return fmt.Errorf("field %q has a different type in message %s", f.name, m.name)
		}
		payload = rest
	}
	return unknown
}

// skipField consumes one field, and returns its tag and the remaining data. depth is the number of
// enclosing groups. The tag that ends a group is returned like a field.
func skipField(data []byte, depth int) (number protowire.Number, wireType protowire.Type, rest []byte, err error) {
	number, wireType, length := protowire.ConsumeTag(data)
	if length < 0 {
		return 0, 0, nil, errNotProtobuf
	}
	rest = data[length:]
	switch {
	case wireType == protowire.EndGroupType && depth > 0:
	case wireType == protowire.StartGroupType:
		rest, err = skipGroup(rest, number, depth+1)
	default:
		length = protowire.ConsumeFieldValue(number, wireType, rest)
		if length < 0 {
			return 0, 0, nil, errNotProtobuf
		}
		rest = rest[length:]
	}
	return number, wireType, rest, err
}

func skipGroup(data []byte, group protowire.Number, depth int) ([]byte, error) {
	if depth > limit.Depth {
		return nil, limit.TooDeep(limit.Depth)
	}
	for {
		switch number, wireType, rest, err := skipField(data, depth); {
		case err != nil:
			return nil, err
		case wireType != protowire.EndGroupType:
			data = rest
		case number != group:
			return nil, errNotProtobuf
		default:
			return rest, nil
		}
	}
}
