package encode

import (
	"encoding/base64"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/relayfleet/relayfleet/relay/event"
)

// connectType is the Kafka Connect type to which Debezium maps a PostgreSQL type.
type connectType struct {
	// kind is the type in Connect's schema, and name that of Debezium's logical type, if any.
	kind, name string
	// computedDefault is the placeholder that the schema shows if the column's default is a function
	// call.
	computedDefault string
}

var connectTypes = map[string]connectType{
	"smallint": {kind: "int16", computedDefault: "0"},
	"integer":  {kind: "int32", computedDefault: "0"},
	"bigint":   {kind: "int64", computedDefault: "0"},
	"bytea":    {kind: "bytes"},
	"uuid":     {kind: "string", name: "io.debezium.data.Uuid", computedDefault: "00000000-0000-0000-0000-000000000000"},
	"json":     {kind: "string", name: "io.debezium.data.Json", computedDefault: "{}"},
	"jsonb":    {kind: "string", name: "io.debezium.data.Json", computedDefault: "{}"},
}

func connectTypeOf(column event.ColumnType) connectType {
	if t, isSpecial := connectTypes[column.Name]; isSpecial {
		return t
	}
	return connectType{kind: "string"}
}

func (t connectType) isInteger() bool { return strings.HasPrefix(t.kind, "int") }

// connectJSON writes the values of one column as Kafka Connect's JsonConverter does.
type connectJSON struct {
	// column is the type for which typ and envelope are cached. envelope is nil before the first
	// value.
	column   event.ColumnType
	typ      connectType
	envelope []byte
}

// append appends a column's value as JSON, optionally in an envelope with its schema. content is
// the value's text, or the raw bytes of a bytea.
func (c *connectJSON) append(dst, content []byte, column event.ColumnType, withSchema bool) []byte {
	if c.envelope == nil || c.column != column {
		c.column, c.typ = column, connectTypeOf(column)
		c.envelope = c.typ.envelope(column)
	}
	if !withSchema {
		return c.typ.appendValue(dst, content)
	}
	return append(c.typ.appendValue(append(dst, c.envelope...), content), '}')
}

func (t connectType) appendValue(dst, content []byte) []byte {
	switch {
	case t.isInteger():
		return append(dst, content...)
	case t.kind == "bytes":
		return append(base64.StdEncoding.AppendEncode(append(dst, '"'), content), '"')
	default:
		return appendJavaString(dst, content)
	}
}

// envelope returns the JSON that JsonConverter writes before a value with schemas.enable=true.
func (t connectType) envelope(column event.ColumnType) []byte {
	b := strconv.AppendBool([]byte(`{"schema":{"type":"`+t.kind+`","optional":`), !column.NotNull)
	if t.name != "" {
		b = append(b, `,"name":"`+t.name+`","version":1`...)
	}
	if value, has := t.defaultOf(column.Default); has {
		b = t.appendValue(append(b, `,"default":`...), []byte(value))
	}
	return append(b, `},"payload":`...)
}

var (
	functionCall = regexp.MustCompile(`^\(?[\w.]+\(.*\)`)
	sqlString    = regexp.MustCompile(`'(.*?)'`)
)

// defaultOf returns the default that Debezium puts into a column's schema. Debezium evaluates
// nothing: it takes a placeholder for a function call, and otherwise the first string in the
// expression, or else the expression itself. Release 3.6.1 ends that string at its first
// apostrophe, even an escaped one.
func (t connectType) defaultOf(expression string) (value string, has bool) {
	switch quoted := sqlString.FindStringSubmatch(expression); {
	case expression == "" || t.kind == "bytes" || strings.HasPrefix(expression, "NULL::"):
		// The column has no default, a binary one or NULL, so the schema states none.
		return "", false
	case functionCall.MatchString(expression):
		return t.computedDefault, true
	case quoted != nil:
		expression = quoted[1]
	}
	_, err := strconv.ParseInt(expression, 10, 64)
	return expression, err == nil || !t.isInteger()
}

// shortEscapes maps each character with a short JSON escape to what follows the backslash.
var shortEscapes = [utf8.RuneSelf]byte{'"': '"', '\\': '\\', '\b': 'b', '\t': 't', '\n': 'n', '\f': 'f', '\r': 'r'}

// appendJavaString quotes text as Jackson does, which JsonConverter uses. Unlike Go's encoders,
// Jackson writes hexadecimal digits in upper case, and escapes the characters above U+FFFF, such as
// emoji, and no other beyond ASCII.
func appendJavaString(dst, text []byte) []byte {
	const firstOfFourBytes = 0xf0
	dst = append(dst, '"')
	copied := 0
	for i, c := range text {
		needsEscape := c < ' ' || c == '"' || c == '\\' || c >= firstOfFourBytes
		if !needsEscape {
			continue
		}
		r, size := utf8.DecodeRune(text[i:])
		dst, copied = append(dst, text[copied:i]...), i+size
		switch high, low := utf16.EncodeRune(r); {
		case c < utf8.RuneSelf && shortEscapes[c] != 0:
			dst = append(dst, '\\', shortEscapes[c])
		case size == utf8.UTFMax:
			dst = appendEscape(appendEscape(dst, high), low)
		default:
			dst = appendEscape(dst, r)
		}
	}
	return append(append(dst, text[copied:]...), '"')
}

func appendEscape(dst []byte, r rune) []byte {
	const digits = "0123456789ABCDEF"
	return append(dst, '\\', 'u', digits[r>>12&15], digits[r>>8&15], digits[r>>4&15], digits[r&15])
}
