package registry

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/relayfleet/relayfleet/relay/limit"
)

// structDescriptor has the messages Struct, Value and ListValue.
func structDescriptor(tb testing.TB) []byte {
	tb.Helper()
	data, err := proto.Marshal(protodesc.ToFileDescriptorProto(structpb.File_google_protobuf_struct_proto))
	require.NoError(tb, err)
	return data
}

func TestProtobufSubjectMayBeADescriptor(t *testing.T) {
	appendBody, err := compileProtobuf(base64.StdEncoding.EncodeToString(structDescriptor(t)))
	require.NoError(t, err)
	for _, value := range []*structpb.Value{structpb.NewNumberValue(1.5), structpb.NewNullValue(), structpb.NewStringValue("a"), structpb.NewListValue(nil)} {
		payload, err := proto.Marshal(value)
		require.NoError(t, err)
		body, err := appendBody(nil, payload, "google.protobuf.Value")
		require.NoError(t, err)
		require.Equal(t, "\x02\x02"+string(payload), string(body))
	}
	_, err = appendBody(nil, []byte("\x10\x01"), "Value")
	require.ErrorContains(t, err, `field "number_value" has a different type`)
	_, err = appendBody(nil, []byte("\x10\x01"), "")
	require.ErrorContains(t, err, "field number 2 is not in message Struct")
	_, err = compileProtobuf("AAAA")
	require.ErrorContains(t, err, "nor the descriptor")
}

func TestDeepSchemasAreUnusable(t *testing.T) {
	_, err := compileProtobuf(strings.Repeat("message M { // }\n", 201) + strings.Repeat("}", 201))
	require.ErrorContains(t, err, "nested more than 200 levels")
	_, err = compileJSONSchema(strings.Repeat(`{"not":`, 501)+"true"+strings.Repeat("}", 501), nil)
	require.ErrorContains(t, err, "nested more than 500 levels")
	_, err = compileJSONSchema(`{"maximum":1e999999}`, nil)
	require.ErrorContains(t, err, "exponent")
}

func FuzzProtobufFieldsAgreeWithLibrary(f *testing.F) {
	for _, data := range []string{"\x08\x01", "\x0a\x02a", "\x0b\x08\x01\x13\x14\x0c", "\x0b\x14", "\x0c", "\x0b", "\x0e", "\x00"} {
		f.Add([]byte(data))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _, length := protowire.ConsumeField(data)
		switch _, _, rest, err := skipField(data, 0); {
		case err == nil:
			require.Len(t, data, length+len(rest))
		case !limit.IsExceeded(err):
			require.Negative(t, length)
		}
	})
}

func FuzzProtobufDescriptor(f *testing.F) {
	f.Add(structDescriptor(f), []byte("\x0a\x00"))
	f.Fuzz(func(t *testing.T, descriptor, payload []byte) {
		appendBody, err := compileProtobuf(base64.StdEncoding.EncodeToString(descriptor))
		if err != nil {
			return
		}
		if body, err := appendBody(nil, payload, ""); err == nil {
			require.Equal(t, "\x00"+string(payload), string(body))
		}
	})
}
