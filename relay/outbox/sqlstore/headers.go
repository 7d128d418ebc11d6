package sqlstore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/relayfleet/relayfleet/relay/event"
)

// Reasons for invalid headers. Such a row is still claimed, so that it ends FAILED and blocks no other.
const (
	headersNotAnObject = "headers is not a JSON object"
	headersNotStrings  = "headers has a value that is not a string"
	headersNotUnicode  = "headers has a name or value with half of a surrogate pair, or other invalid Unicode"
)

// parseHeaders turns a JSON object of strings into headers, sorted by name so
// that each attempt sends the same record. A name may occur several times, in
// json as in Kafka. SQL NULL is no headers.
func parseHeaders(data []byte) (headers []event.Header, invalid string) {
	if len(data) == 0 || bytes.Equal(data, []byte("{}")) {
		return nil, ""
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	if first, err := decoder.Token(); err != nil || first != json.Delim('{') || !json.Valid(data) {
		return nil, headersNotAnObject
	}
	for decoder.More() {
		begin := decoder.InputOffset()
		token, _ := decoder.Token() // The object is valid.
		name, _ := token.(string)
		var value *string
		if err := decoder.Decode(&value); err != nil || value == nil {
			return nil, aboutHeader(headersNotStrings, name)
		}
		if !isUnicode(data[begin:decoder.InputOffset()]) {
			return nil, aboutHeader(headersNotUnicode, name)
		}
		headers = append(headers, event.Header{Key: name, Value: []byte(*value)})
	}
	slices.SortStableFunc(headers, func(a, b event.Header) int { return strings.Compare(a.Key, b.Key) })
	return headers, ""
}

// aboutHeader names the header and never its value, which may be a secret.
func aboutHeader(reason, name string) string { return fmt.Sprintf("%s: %+.64q", reason, name) }

// escape matches a surrogate pair, half of one (the group), or any other escape of JSON.
var escape = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|(\\ud[89a-f])|\\.`)

// isUnicode is false for JSON text in which the decoder would silently put U+FFFD.
func isUnicode(text []byte) bool {
	isHalf := func(match [][]byte) bool { return match[1] != nil }
	return utf8.Valid(text) && !slices.ContainsFunc(escape.FindAllSubmatch(text, -1), isHalf)
}
