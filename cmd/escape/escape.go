// Package escape keeps the data in JSON output from controlling a terminal. The JSON encoder leaves
// some invisible characters as they are, such as U+009B and a right-to-left override.
package escape

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"
)

// IsHidden reports whether r is an invisible character that JSON need not escape.
func IsHidden(r rune) bool { return r > '~' && !unicode.IsGraphic(r) }

// JSON escapes the hidden characters of a JSON document. With forYAML, it writes YAML's escapes,
// because a YAML parser refuses JSON's surrogate pairs.
func JSON(document string, forYAML bool) string {
	var text strings.Builder
	for _, r := range document {
		switch {
		case !IsHidden(r):
			text.WriteRune(r)
		case forYAML:
			fmt.Fprintf(&text, `\U%08x`, r)
		default:
			for _, unit := range utf16.AppendRune(nil, r) {
				fmt.Fprintf(&text, `\u%04x`, unit)
			}
		}
	}
	return text.String()
}
