package schema

import "strings"

// indexDefinition holds the parts of an index that the check compares.
type indexDefinition struct {
	keys      []string
	options   []int32
	predicate string
}

// Values of pg_index.indoption.
const (
	ascending  int32 = 0
	descending int32 = 3 // DESC implies NULLS FIRST.
)

// parseIndex parses only the CREATE INDEX statements of the stores.
func parseIndex(create, table string) indexDefinition {
	_, rest, _ := strings.Cut(create, " ON "+table)
	keys, rest := cutParentheses(rest)
	d := indexDefinition{predicate: "true"}
	if _, predicate, found := strings.Cut(rest, "WHERE "); found {
		d.predicate = strings.TrimSuffix(strings.TrimSpace(predicate), ";")
	}
	for _, key := range splitList(keys) {
		key = strings.TrimSpace(key)
		column, isDescending := strings.CutSuffix(key, " DESC")
		d.keys = append(d.keys, column)
		if isDescending {
			d.options = append(d.options, descending)
		} else {
			d.options = append(d.options, ascending)
		}
	}
	return d
}

// cutParentheses returns the text inside the first pair of parentheses and the text after it.
func cutParentheses(text string) (inside, rest string) {
	start, depth := -1, 0
	walkUnquoted(text, func(at int, c byte) bool {
		switch c {
		case '(':
			if depth == 0 {
				start = at + 1
			}
			depth++
		case ')':
			if depth--; depth == 0 {
				inside, rest = text[start:at], text[at+1:]
				return false
			}
		}
		return true
	})
	return inside, rest
}

// splitList splits at commas outside parentheses.
func splitList(text string) (parts []string) {
	begin, depth := 0, 0
	walkUnquoted(text, func(at int, c byte) bool {
		switch c {
		case '(':
			depth++
		case ')':
			depth--
		case ',':
			if depth == 0 {
				parts, begin = append(parts, text[begin:at]), at+1
			}
		}
		return true
	})
	return append(parts, text[begin:])
}

// walkUnquoted visits the bytes outside quotes until visit returns false. A doubled quote needs no special case.
func walkUnquoted(text string, visit func(at int, c byte) bool) {
	var quote byte
	for at := range len(text) {
		c := text[at]
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
		case c == '\'' || c == '"':
			quote = c
		case !visit(at, c):
			return
		}
	}
}
