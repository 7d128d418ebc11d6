package sqlstore

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// Parsing is deterministic, and an error quotes at most a header name.
func FuzzHeaders(f *testing.F) {
	for _, text := range []string{`{}`, `{"b":"1","a":"2"}`, `{"a":null}`, `{"a":{"b":1}}`, `[1]`, `null`, `{"a":"1","a":"2"}`, strings.Repeat("[", 20000), `{"\ud800":"\u0000"}`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		headers, invalid := parseHeaders(data)
		require.Regexp(t, `^(|headers is not a JSON object|headers is past a limit: [ a-zA-Z0-9]+|headers has a [a-zU, ]+: "[ -~]{0,640}")$`, invalid)
		require.True(t, slices.IsSortedFunc(headers, func(a, b event.Header) int { return strings.Compare(a.Key, b.Key) }))
		again, _ := parseHeaders(data)
		require.Equal(t, headers, again)
	})
}

func TestHeadersArriveUnchanged(t *testing.T) {
	headers, invalid := parseHeaders([]byte(`{"tag": "two", "a": "\ud83c\uDF89 \\ud83d \ufffd \u0000", "tag": "one"}`))
	require.Empty(t, invalid)
	require.Equal(t, []event.Header{
		{Key: "a", Value: []byte("🎉 \\ud83d \ufffd \x00")}, {Key: "tag", Value: []byte("two")}, {Key: "tag", Value: []byte("one")},
	}, headers)
}

func TestRefusedHeaderIsNamedWithoutItsValue(t *testing.T) {
	for member, reason := range map[string]string{
		`"b": "secret\ud83d"`:   `invalid Unicode: "b"`,
		`"b": "\uDF89\ud83c"`:   `invalid Unicode: "b"`,
		`"b": "\ud83c\u0041"`:   `invalid Unicode: "b"`,
		`"b\ud83d": "secret"`:   `invalid Unicode: "b\ufffd"`,
		`"b": "` + "\xff" + `"`: `invalid Unicode: "b"`,
	} {
		headers, invalid := parseHeaders([]byte(`{"a": "fine", ` + member + `}`))
		require.Empty(t, headers, member)
		require.Contains(t, invalid, reason, member)
		require.NotContains(t, invalid, "secret")
	}
}

func TestHeadersAsApplicationsWriteThem(t *testing.T) {
	for text, want := range map[string]string{
		``: "", ` `: "", `{}`: "", `null`: "", `[]`: "", "[ ]\n": "", `""`: "", `"null"`: "",
		`{"traceparent": "00-ab", "": ""}`:                 "= traceparent=00-ab",
		`{"a": 1.10, "b": -12345678901234567890, "c":1e3}`: "a=1.10 b=-12345678901234567890 c=1e3",
		`{"replay": false, "retry": true}`:                 "replay=false retry=true",
		`{"a": null, "b": "null", "a": "x"}`:               "a=x b=null",
		`{"a": {"x": [1, "<y z>"]}, "b": [ ]}`:             `a={"x":[1,"<y z>"]} b=[]`,
		`"{\"encoded\": \"twice\"}"`:                       "encoded=twice",
	} {
		headers, invalid := parseHeaders([]byte(text))
		require.Empty(t, invalid, text)
		var got []string
		for _, h := range headers {
			require.NotNil(t, h.Value, text)
			got = append(got, h.Key+"="+string(h.Value))
		}
		require.Equal(t, want, strings.Join(got, " "), text)
	}
}

func TestHeadersWithoutNamesAreRefused(t *testing.T) {
	for _, text := range []string{`["x"]`, `"text"`, `7`, `{"a"`, `{} {}`, `a=b`} {
		headers, invalid := parseHeaders([]byte(text))
		require.Empty(t, headers, text)
		require.Equal(t, problem.WhyHeadersNoObject, invalid, text)
	}
}
