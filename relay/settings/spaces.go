package settings

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"sigs.k8s.io/yaml"
)

const (
	// maxLinesTried limits the lines that CheckSpaces tests, because it parses the file for each.
	maxLinesTried = 200
	maxLinesNamed = 10
)

// CheckSpaces returns an error for each line of a YAML document in which a tab, a no-break space or
// the like parses differently from a plain space. It allows them in comments, in quotes and between
// the words of a value.
func CheckSpaces(data []byte) error {
	written, plain := string(data), strings.Map(plainSpace, string(data))
	if !strings.ContainsFunc(written, isOddSpace) {
		return nil
	}
	got, parses := meaning(written)
	want, plainParses := meaning(plain)
	if got == want {
		return nil
	}
	// If plain spaces would break a valid document, a special space may be intended, as after a
	// colon within a value. Then report only those in indentation, where they are never intended.
	onlyIndentation := parses && !plainParses
	var found []error
	plainLines, tried := strings.Split(plain, "\n"), 0
	for i, line := range strings.Split(written, "\n") {
		odd := strings.IndexFunc(line, isOddSpace)
		if odd < 0 {
			continue
		}
		isInIndentation := strings.TrimSpace(line[:odd]) == ""
		if onlyIndentation && !isInIndentation {
			continue
		}
		tried++
		hasParsedEnough := tried > maxLinesTried || tried*len(data) > maxFileBytes
		if hasParsedEnough || len(found) == maxLinesNamed {
			return errors.Join(append(found, fmt.Errorf("line %d and later lines have more tabs or special spaces", i+1))...)
		}
		lines := slices.Clone(plainLines)
		lines[i] = line
		if got, _ := meaning(strings.Join(lines, "\n")); got != want {
			found = append(found, fmt.Errorf("line %d: has %s: write plain spaces", i+1, spaceName([]rune(line[odd:])[0])))
		}
	}
	return errors.Join(found...)
}

// meaning returns a form in which two YAML documents can be compared: JSON with all special spaces
// replaced by plain ones, or the parser's error.
func meaning(document string) (text string, parses bool) {
	data, err := yaml.YAMLToJSON([]byte(document))
	if err != nil {
		return err.Error(), false
	}
	return strings.Map(plainSpace, strings.ReplaceAll(string(data), `\t`, " ")), true
}

const zeroWidthSpace = '\u200b'

func isOddSpace(r rune) bool {
	if r == ' ' {
		return false
	}
	return r == '\t' || r == zeroWidthSpace || unicode.Is(unicode.Zs, r)
}

func plainSpace(r rune) rune {
	if isOddSpace(r) {
		return ' '
	}
	return r
}

func spaceName(r rune) string {
	switch r {
	case '\t':
		return "a tab"
	case '\u00a0', '\u202f':
		return fmt.Sprintf("a no-break space (%U)", r)
	default:
		return fmt.Sprintf("a special space (%U)", r)
	}
}
