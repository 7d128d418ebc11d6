package registry

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/emicklei/proto"
	"google.golang.org/protobuf/encoding/protowire"
)

// protoFile has the top-level messages of a .proto file. Imports are not needed to check their field numbers.
type protoFile struct {
	packageName string
	messages    []protoMessage
}

type protoMessage struct {
	name   string
	fields map[protowire.Number]protoField
	// isOpen: extensions or groups allow further numbers.
	isOpen bool
}

type protoField struct {
	name      string
	wireTypes []protowire.Type
}

var errNotProtobuf = errors.New("it is not Protobuf; relays frame Protobuf that the application has encoded, and do not convert JSON to it")

func compileProtobuf(text string) (func(dst, payload []byte, recordName string) ([]byte, error), error) {
	parsed, err := proto.NewParser(strings.NewReader(text)).Parse()
	if err != nil {
		return nil, err
	}
	var file protoFile
	for _, element := range parsed.Elements {
		switch e := element.(type) {
		case *proto.Package:
			file.packageName = e.Name
		case *proto.Message:
			if !e.IsExtend {
				m := protoMessage{name: e.Name, fields: map[protowire.Number]protoField{}}
				m.addFields(e.Elements)
				file.messages = append(file.messages, m)
			}
		}
	}
	if len(file.messages) == 0 {
		return nil, errors.New("it has no message")
	}
	return file.appendBody, nil
}

func (m *protoMessage) addFields(elements []proto.Visitee) {
	add := func(f *proto.Field, wireTypes ...protowire.Type) {
		m.fields[protowire.Number(f.Sequence)] = protoField{f.Name, wireTypes} //nolint:gosec // Field numbers have 29 bits.
	}
	for _, element := range elements {
		switch e := element.(type) {
		case *proto.NormalField:
			if add(e.Field, wireTypesOf(e.Type)...); e.Repeated { // It may be packed.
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

// appendBody puts the path of the message in its file before the payload.
func (f protoFile) appendBody(dst, payload []byte, recordName string) ([]byte, error) {
	index := 0
	if recordName != "" {
		name := strings.TrimPrefix(recordName, f.packageName+".")
		if index = slices.IndexFunc(f.messages, func(m protoMessage) bool { return m.name == name }); index < 0 {
			return nil, fmt.Errorf("the schema has no top-level message %.100q", recordName)
		}
	}
	if index == 0 { // The path to the first message has a short form.
		dst = append(dst, 0)
	} else {
		dst = binary.AppendVarint(binary.AppendVarint(dst, 1), int64(index))
	}
	return append(dst, payload...), f.messages[index].check(payload)
}

// check looks at the message's own fields, not into nested messages.
func (m protoMessage) check(payload []byte) error {
	for len(payload) > 0 {
		number, wireType, length := protowire.ConsumeField(payload)
		if length < 0 {
			return errNotProtobuf
		}
		switch f, isKnown := m.fields[number]; {
		case !isKnown && !m.isOpen:
			return fmt.Errorf("field number %d is not in message %s", number, m.name)
		case isKnown && !slices.Contains(f.wireTypes, wireType):
			return fmt.Errorf("field %q has another type than in message %s", f.name, m.name)
		}
		payload = payload[length:]
	}
	return nil
}
