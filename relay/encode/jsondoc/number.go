package jsondoc

import (
	"strconv"
	"strings"
)

// Number is exactly Digits times ten to the Exponent. The digits neither begin nor end with a zero,
// so 0 has none.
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

// Unscaled returns the number times ten to the scale, as the text of an integer. It is false if
// that has a fraction.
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
