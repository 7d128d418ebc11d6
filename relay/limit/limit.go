// Package limit bounds the size and nesting of the data that relays parse, so that one extreme row
// cannot exhaust a relay's time or memory. docs/reference/schemas.md lists the limits.
package limit

import (
	"errors"
	"fmt"
)

const (
	// Depth is how deeply a payload or headers may be nested. It bounds the recursion of their
	// parsers.
	Depth = 200
	// Values is the maximum number of values in a JSON text. It bounds the parser's memory.
	Values = 2_000_000
	// Digits is the maximum number of digits in a number, and also its largest exponent. The time
	// for arithmetic grows quadratically with the number of digits.
	Digits = 1000
)

// Error says which limit an input exceeds. It never quotes the input.
type Error string

func (e Error) Error() string { return string(e) }

// IsExceeded says whether err is or wraps an Error.
func IsExceeded(err error) bool {
	_, is := errors.AsType[Error](err)
	return is
}

// TooDeep is the Error of an input with more levels than maxDepth.
func TooDeep(maxDepth int) Error {
	return Error(fmt.Sprintf("it is nested more than %d levels deep", maxDepth))
}

var (
	errTooManyValues = Error(fmt.Sprintf("it has more than %d values", Values))
	errLongNumber    = Error(fmt.Sprintf("a number has more than %d digits", Digits))
	errLargeExponent = Error(fmt.Sprintf("a number has an exponent beyond %d", Digits))
)

// JSON holds the maximum size and nesting depth of a JSON text, which each caller chooses.
type JSON struct{ MiB, Depth int }

// Check returns an Error if text exceeds a limit, and otherwise the number of its values and member
// names. It makes one pass without allocating, and leaves syntax errors to the parser.
func (l JSON) Check(text []byte) (valuesAndNames int, err error) {
	if len(text) > l.MiB<<20 {
		return 0, Error(fmt.Sprintf("it is larger than %d MiB", l.MiB))
	}
	var depth, names int
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '{', '[':
			depth++
			if depth > l.Depth {
				return 0, TooDeep(l.Depth)
			}
			valuesAndNames++
		case '}', ']':
			depth--
		case ':':
			names++
		case 't', 'f', 'n': // true, false or null. None has one of these letters after its first.
			valuesAndNames++
		case '"':
			i = closingQuote(text, i)
			valuesAndNames++
		case '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
			i, err = lastOfNumber(text, i)
			if err != nil {
				return 0, err
			}
			valuesAndNames++
		}
	}
	if max(valuesAndNames-names, names) > Values {
		return 0, errTooManyValues
	}
	return valuesAndNames, nil
}

func closingQuote(text []byte, i int) int {
	for i++; i < len(text) && text[i] != '"'; i++ {
		if text[i] == '\\' {
			i++
		}
	}
	return i
}

// lastOfNumber returns the index of the last byte of the number whose first digit is at i.
func lastOfNumber(text []byte, i int) (int, error) {
	var digits, exponent int
	hasExponent := false
	for ; i < len(text); i++ {
		switch c := text[i]; {
		case c == 'e' || c == 'E':
			hasExponent = true
		case c == '.' || c == '+' || c == '-':
		case c < '0' || c > '9':
			return i - 1, nil
		default:
			if hasExponent {
				exponent = 10*exponent + int(c-'0')
			} else {
				digits++
			}
			if digits > Digits {
				return 0, errLongNumber
			}
			if exponent > Digits {
				return 0, errLargeExponent
			}
		}
	}
	return i, nil
}
