package suggest

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

var (
	plainScalar = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)
	// keywords are not text to a reader of YAML 1.1.
	keywords = []string{"y", "n", "yes", "no", "on", "off", "true", "false", "null"}
)

// scalar writes any text as YAML on one line. Go's escapes are a subset of YAML's.
func scalar(text string) string {
	if plainScalar.MatchString(text) && !slices.Contains(keywords, strings.ToLower(text)) {
		return text
	}
	return strconv.Quote(text)
}

// commentWidth is where prose is wrapped.
const commentWidth = 120

// document writes YAML line by line, because no encoder keeps comments beside values that are written in flow style.
type document struct {
	strings.Builder
	// path holds the keys of the mappings that are open.
	path []string
}

func (d *document) line(text string) {
	d.WriteString(strings.TrimRight(strings.Repeat("  ", len(d.path))+text, " ") + "\n")
}

// comment wraps prose.
func (d *document) comment(text string) {
	line := "#"
	for word := range strings.FieldsSeq(text) {
		if len(line) > 1 && 2*len(d.path)+len(line)+len(word) >= commentWidth {
			d.line(line)
			line = "#"
		}
		line += " " + printable(word)
	}
	d.line(line)
}

// code writes SQL or a command as an indented comment.
func (d *document) code(text string) {
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		d.line("#   " + printable(line))
	}
}

// printable replaces what YAML forbids in a comment or takes for the end of a line.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, text)
}

// entry opens the mappings on the way to the entry's key. The entries of one mapping must follow each other.
func (d *document) entry(e Entry) {
	keys := strings.Split(e.Key, ".")
	parents := keys[:len(keys)-1]
	for len(d.path) > len(parents) || !slices.Equal(d.path, parents[:len(d.path)]) {
		d.path = d.path[:len(d.path)-1]
	}
	for _, key := range parents[len(d.path):] {
		d.line(key + ":")
		d.path = append(d.path, key)
	}
	line := keys[len(keys)-1] + ": " + e.Value
	if e.Kind == Guessed && e.Why != "" && len(e.SQL) == 0 && 2*len(d.path)+len(line)+len(e.Why)+4 <= commentWidth {
		d.line(line + "  # " + printable(e.Why))
		return
	}
	if e.Why != "" {
		d.comment(e.Comment())
	}
	for _, statement := range e.SQL {
		d.code(statement)
	}
	d.line(line)
}
