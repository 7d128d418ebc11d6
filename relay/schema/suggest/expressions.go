package suggest

import (
	"regexp"
	"strings"
)

// These patterns match parts of SQL expressions as PostgreSQL prints them.
var (
	constantExpression = regexp.MustCompile(`^\(*(?:'((?:[^']|'')*)'|(-?\d+|true|false))(?:\)*::[^()']+(?:\(\d+\))?)*\)*$`)
	// token matches a constant or a comparison operator. It also matches quoted names and words, so
	// that digits and quotes within them are skipped.
	token = regexp.MustCompile(`'((?:[^']|'')*)'|"(?:[^"]|"")*"|[\pL_][\pL\w$]*|(\d+)|[<>~!]`)
)

// listedValues returns the constants of a condition such as "status IN (...)", and none of any
// other comparison.
func listedValues(condition string) (values []string) {
	for _, match := range token.FindAllStringSubmatch(condition, -1) {
		switch text := match[0]; {
		case strings.Contains("<>~!", text):
			return nil
		case strings.HasPrefix(match[1], "{"): // An array constant.
			for v := range strings.SplitSeq(strings.Trim(match[1], "{}"), ",") {
				values = append(values, strings.Trim(v, `"`))
			}
		case match[1]+match[2] != "":
			values = append(values, strings.ReplaceAll(match[1], "''", "'")+match[2])
		}
	}
	return values
}
