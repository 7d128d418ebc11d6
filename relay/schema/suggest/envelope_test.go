package suggest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Watermill's Forwarder writes the metadata after the payload, where a sampled value may be cut.
func TestLongEnvelopeDoesNotHideLaterMembers(t *testing.T) {
	envelope := func(body string) string {
		return `{"destination_topic":"orders","payload":"` + body + `","metadata":{"a":"b"},"key":"k"}`
	}
	cut := envelope(strings.Repeat("A", maxValueLength))[:maxValueLength]
	s, err := Guess(table("id int!, payload json", "1|"+cut, "2|"+envelope("eyJuIjoxfQ==")), "orders")
	require.NoError(t, err)
	for _, column := range []string{"relay_payload bytea", "relay_headers json", "relay_key text", "relay_topic text"} {
		assert.Contains(t, s.YAML(Output{}), column)
	}
}
