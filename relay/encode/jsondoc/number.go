package jsondoc

import (
	"strconv"
	"strings"
)

// Number is an exact decimal number, Digits * 10^Exponent. Digits has no leading or trailing zeros:
// 1.50 has the Digits "15" and the Exponent -1, and zero has empty Digits.
type Number struct {
	IsNegative bool
	Digits     string
	Exponent   int
	// WrittenScale is the number of decimal places as written, including trailing zeros.
	WrittenScale int
}

// ParseNumber parses a JSON number without rounding. The caller must have checked its syntax and
// the limits of package limit.
func ParseNumber(text []byte) (n Number) {
	mantissa, isNegative := strings.CutPrefix(string(text), "-")
	exponent := 0
	if at := strings.IndexAny(mantissa, "eE"); at >= 0 {
		exponent, _ = strconv.Atoi(mantissa[at+1:])
		mantissa = mantissa[:at]
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	all := strings.TrimLeft(whole+fraction, "0")
	n.Digits, n.WrittenScale = strings.TrimRight(all, "0"), len(fraction)-exponent
	if n.Digits != "" {
		n.IsNegative, n.Exponent = isNegative, len(all)-len(n.Digits)-n.WrittenScale
	}
	return n
}

// Unscaled returns n * 10^scale as text: 1.5 at scale 2 gives "150". It returns false if the result
// is not an integer.
func (n Number) Unscaled(scale int) (string, bool) {
	switch zeros := n.Exponent + scale; {
	case n.Digits == "":
		return "0", true
	case zeros < 0:
		return "", false
	case n.IsNegative:
		return "-" + n.Digits + strings.Repeat("0", zeros), true
	default:
		return n.Digits + strings.Repeat("0", zeros), true
	}
}
