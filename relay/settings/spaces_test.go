package settings

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSpacesThatChangeAFileAreNamed(t *testing.T) {
	for document, want := range map[string]string{
		"a:\n\tb: 1\n\tc: 2":               "line 2: has a tab",
		"a:\n  b: 1\n\tc: 2":               "line 3: has a tab",
		"a:\n\u00a0\u00a0b: 1":             "line 2: has a no-break space or the like (U+00A0)",
		"#\u00a0fine\r\na:\u00a0b\r\nc: d": "line 2: has a no-break space",
		"a: b\nc\u202f: d":                 "line 2: has a no-break space or the like (U+202F)",
		"a:\n-\tb":                         "line 2: has a tab",
		"a: ['b',\u00a0'c']":               "line 1: has a no-break space",
		"a: b\u00a0":                       "line 1: has a no-break space",
		"a: b\u00a0# comment":              "line 1: has a no-break space",
		"a: [b,\u00a0c]":                   "line 1: has a no-break space",
		"a: b\n\u00a0\nc: d":               "line 2: has a no-break space",
		"a: \u200bb":                       "line 1: has a no-break space or the like (U+200B)",
		"a:\n\u3000b: c":                   "line 2: has a no-break space or the like (U+3000)",
	} {
		require.ErrorContains(t, CheckSpaces([]byte(document)), want, document)
	}
}

func TestHarmlessSpacesAreAllowed(t *testing.T) {
	for _, document := range []string{
		"a:\tb\t# c\u00a0d", "a: \"b\u00a0\"", "a: b\u00a0c", "a: b\tc", "a: |\n  b\n  \tc\n", "{\n\t\"a\": 1\n}", "#\ta\nb: [",
		"{\n\t\"a\": 1\n\t\"b\": 2\n}",
	} {
		require.NoError(t, CheckSpaces([]byte(document)), document)
	}
}

// A name in PostgreSQL may end in any character, and the operator renders it without quotes.
func TestParseNamesSpacesOnlyInAFileThatItCannotDecode(t *testing.T) {
	const file = "version: 2\ntable: {schema: public, name: outbox\u00a0}\ndatabase: {uriFile: uri}\nkafka: {bootstrapServers: [\"k:1\"]}\ntopic: a"
	s, err := Parse([]byte(file))
	require.NoError(t, err)
	require.Equal(t, "outbox\u00a0", s.Table.Name)
	_, err = Parse([]byte(file + "\n\u00a0batchSize: 1"))
	require.ErrorContains(t, err, "line 2: has a no-break space")
}
