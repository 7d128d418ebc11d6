package avro

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/relayfleet/relayfleet/relay/encode/jsondoc"
	"github.com/relayfleet/relayfleet/relay/limit"
)

var numberLimits = limit.JSON{MiB: 1}

// parseNumber validates and parses a JSON number. The text may come from a JSON string, so it is
// not yet known to be a number.
func parseNumber(text []byte) (n jsondoc.Number, _ *misfit) {
	v := jsontext.Value(text)
	isBareNumber := v.Kind() == '0' && len(bytes.TrimSpace(text)) == len(text) && v.IsValid()
	if !isBareNumber {
		return n, refuse("is not a number")
	}
	if _, err := numberLimits.Check(text); err != nil {
		return n, refuse("is out of range: " + err.Error())
	}
	return jsondoc.ParseNumber(text), nil
}

func appendInteger(out []byte, n *node, text []byte) ([]byte, *misfit) {
	value, err := strconv.ParseInt(string(text), 10, 64)
	var plain [20]byte
	if err != nil || !bytes.Equal(text, strconv.AppendInt(plain[:0], value, 10)) { // Slow path for forms such as 1.0 or 1e3.
		parsed, failure := parseNumber(text)
		if failure != nil {
			return nil, failure
		}
		digits, isWhole := parsed.Unscaled(0)
		if !isWhole {
			return nil, refuse("has a fraction, but the schema has " + n.kind)
		}
		value, err = strconv.ParseInt(digits, 10, 64)
	}
	overflowsInt := n.kind == "int" && (value < math.MinInt32 || value > math.MaxInt32)
	if err != nil || overflowsInt {
		return nil, refuse("is out of the range of " + n.kind)
	}
	// A time of day counts units since midnight, so it must be less than 24 hours.
	if n.isTimeOfDay() && (value < 0 || value >= int64(24*time.Hour/timeTypes[n.logicalType].unit)) {
		return nil, refuse("is out of the range of " + n.logicalType)
	}
	if n.isTimestampIn1970(value) && bytes.IndexByte(text, '.') >= 0 { // Jackson and extract(epoch) write seconds with a fraction.
		return nil, refuse("has a decimal point and would be a time in 1970 as " + n.logicalType +
			", so it may count seconds: write RFC 3339, or an integer")
	}
	return appendLong(out, value), nil
}

// appendFloat appends the float or double that is nearest to a JSON number. The result counts as
// rounded unless printing it gives the same number again.
func appendFloat(out []byte, n *node, text []byte) (_ []byte, isRounded bool, _ *misfit) {
	bits := 64
	if n.kind == "float" {
		bits = 32
	}
	value, err := strconv.ParseFloat(string(text), bits)
	if err != nil {
		return nil, false, refuse("is out of the range of " + n.kind)
	}
	written := jsondoc.ParseNumber(text)
	isExact := isPrintOf(written, value, -1, bits) || isPrintOf(written, value, max(0, len(written.Digits)-1), bits)
	return appendFloatBits(out, n, value), !isExact, nil
}

// nonFinite maps the strings that PostgreSQL, Jackson and Avro's JSON encoding write for NaN and
// the infinities, which JSON numbers cannot express.
var nonFinite = map[string]float64{
	"NaN":       math.NaN(),
	"Infinity":  math.Inf(1),
	"+Infinity": math.Inf(1),
	"-Infinity": math.Inf(-1),
	"INF":       math.Inf(1),
	"-INF":      math.Inf(-1),
}

func appendNonFinite(out []byte, n *node, text []byte) ([]byte, *misfit) {
	value, isKnown := nonFinite[string(text)]
	if !isKnown {
		return nil, n.wrongType('"')
	}
	return appendFloatBits(out, n, value), nil
}

func appendFloatBits(out []byte, n *node, value float64) []byte {
	const nan32, nan64 = 0x7fc0_0000, 0x7ff8_0000_0000_0000 // These are the bits that Java and Python write. Go's differ.
	switch {
	case n.kind == "float" && math.IsNaN(value):
		return binary.LittleEndian.AppendUint32(out, nan32)
	case n.kind == "float":
		return binary.LittleEndian.AppendUint32(out, math.Float32bits(float32(value)))
	case math.IsNaN(value):
		return binary.LittleEndian.AppendUint64(out, nan64)
	default:
		return binary.LittleEndian.AppendUint64(out, math.Float64bits(value))
	}
}

func isPrintOf(n jsondoc.Number, value float64, precision, bits int) bool {
	var buffer [32]byte
	printed := jsondoc.ParseNumber(strconv.AppendFloat(buffer[:0], value, 'e', precision, bits))
	return printed.Digits == n.Digits && printed.Exponent == n.Exponent
}

func (n *node) isDecimal() bool {
	if n.logicalType == "big-decimal" {
		return n.kind == "bytes"
	}
	return n.logicalType == "decimal" && (n.kind == "bytes" || n.kind == "fixed")
}

// maxDecimalScale bounds the work for a decimal, which is padded to its scale and size.
const maxDecimalScale = 1000

func appendDecimal(out []byte, n *node, text []byte) ([]byte, *misfit) {
	parsed, failure := parseNumber(text)
	if failure != nil {
		return nil, failure
	}
	if n.logicalType == "big-decimal" { // Each value has its own scale.
		digits, _ := parsed.Unscaled(parsed.WrittenScale)
		return appendBytes(out, appendLong(appendBytes(nil, twosComplement(digits, 0)), int64(parsed.WrittenScale))), nil
	}
	if parsed.Digits != "" && len(parsed.Digits)+parsed.Exponent+n.scale > n.precision {
		return nil, refuse(fmt.Sprintf("is too large for decimal(%d, %d)", n.precision, n.scale))
	}
	if n.scale > maxDecimalScale || n.size > maxDecimalScale {
		return nil, refuse(fmt.Sprintf("is a decimal whose scale or size in the schema is above %d", maxDecimalScale))
	}
	digits, isExact := parsed.Unscaled(n.scale)
	if !isExact {
		return nil, refuse(fmt.Sprintf("has more decimal places than decimal(%d, %d)", n.precision, n.scale))
	}
	content := twosComplement(digits, n.size)
	switch {
	case n.kind == "bytes":
		return appendBytes(out, content), nil
	case len(content) > n.size:
		return nil, refuse(fmt.Sprintf("does not fit the %d bytes of %s", n.size, n.name))
	default:
		return append(out, content...), nil
	}
}

// mayBeCodePoints reports whether a decimal in a tagged union value, such as {"bytes": "2"}, is
// ambiguous. As text, that is the number 2. Avro's JSON encoding reads each character as a byte,
// which gives 0.50 at scale 2. A string with a decimal point and exactly as many places as the
// scale always counts as text.
func (n *node) mayBeCodePoints(text []byte) bool {
	hasWrongSize := n.kind == "fixed" && len(text) != n.size
	if n.logicalType != "decimal" || !n.isDecimal() || hasWrongSize {
		return false
	}
	if _, failure := parseNumber(text); failure != nil {
		return false
	}
	_, places, hasPoint := bytes.Cut(text, []byte("."))
	hasExactScale := hasPoint && len(places) == n.scale && !bytes.ContainsAny(places, "eE")
	if hasExactScale {
		return false
	}
	return len(text) > 2*limit.Digits || len(new(big.Int).SetBytes(text).String()) <= n.precision
}

// twosComplement returns an integer in big-endian two's complement, in as few bytes as possible but
// at least minSize.
func twosComplement(digits string, minSize int) []byte {
	var value big.Int
	value.SetString(digits, 10)
	isNegative := value.Sign() < 0
	if isNegative {
		value.Not(&value)
	}
	content := value.FillBytes(make([]byte, max(minSize, value.BitLen()/8+1)))
	for i := 0; isNegative && i < len(content); i++ {
		content[i] = ^content[i]
	}
	return content
}
