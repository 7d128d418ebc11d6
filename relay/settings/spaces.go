package settings

import (
	"fmt"
	"regexp"
	"strings"

	"sigs.k8s.io/yaml"
)

const specialSpaces = `[\x{a0}\x{2000}-\x{200b}\x{202f}\x{3000}]`

var (
	specialSpace = regexp.MustCompile(specialSpaces)
	// prose matches where a special space may be intended: in quotes, comments and between words.
	prose = regexp.MustCompile(`"[^"]*"|'[^']*'|#.*|([\pL\pN]` + specialSpaces + `)+[\pL\pN]`)
	// tabError matches the parser's errors for a tab. Tabs are valid in JSON and in a block of text.
	tabError = regexp.MustCompile(`cannot start any token|a tab character`)
)

// CheckSpaces names the first line of a YAML document that has a tab or a no-break space in place
// of a plain space. The parser seldom names the former, and reads the latter as part of a word.
func CheckSpaces(data []byte) error {
	_, err := yaml.YAMLToJSON(data)
	refusesTabs := err != nil && tabError.MatchString(err.Error())
	for i, line := range strings.Split(string(data), "\n") {
		if refusesTabs && strings.HasPrefix(strings.TrimLeft(line, " -"), "\t") {
			return fmt.Errorf("line %d: has a tab: write plain spaces", i+1)
		}
		if space := specialSpace.FindString(prose.ReplaceAllString(line, "")); space != "" {
			return fmt.Errorf("line %d: has a no-break space or the like (%U): write plain spaces", i+1, []rune(space)[0])
		}
	}
	return nil
}
