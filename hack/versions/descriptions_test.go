package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnwrapJoinsProseAndKeepsListsAndExamples(t *testing.T) {
	for name, tc := range map[string]struct{ comment, want string }{
		"paragraphs":        {"a\nb\n\nc\nd", "a b\n\nc d"},
		"number in prose":   {"at most\n32. More", "at most 32. More"},
		"list":              {"one of:\n  - a\n    b\n  - c\nd\ne", "one of:\n  - a b\n  - c\nd e"},
		"list at the start": {"- a\n- b", "- a\n- b"},
		"numbered list":     {"steps:\n 1. a\n    b\n 2. c", "steps:\n 1. a b\n 2. c"},
		"example":           {"like:\n\ta:\n\t  b: c\nd\ne", "like:\n\ta:\n\t  b: c\nd e"},
	} {
		require.Equal(t, tc.want, unwrap(tc.comment), name)
	}
}
