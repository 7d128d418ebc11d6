package avro

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
)

// defaults encodes the default values of a schema's fields, once all its types are defined. The
// payload encoder cannot do this, because a schema writes values differently: a date as a plain
// number, bytes as one character each, and a union's value without the name of its branch.
type defaults struct {
	fields  []*field
	pending map[*field]any
	// steps counts the values and bytes encoded so far, to limit the work. A default can include other
	// defaults, so its size can double with each level.
	steps int
}

const maxDefaultSteps = 16 << 20

func (d *defaults) add(f *field, value any) { d.fields, d.pending[f] = append(d.fields, f), value }

func (d *defaults) encodeAll() error {
	for _, f := range d.fields {
		d.encodeField(f)
	}
	if d.steps > maxDefaultSteps {
		return errors.New("its defaults are larger than the limit of 16 MiB")
	}
	return nil
}

// encodeField encodes a field's default, unless that was done before. It ignores a default that is
// invalid, or includes itself.
func (d *defaults) encodeField(f *field) {
	value, isPending := d.pending[f]
	if !isPending {
		return
	}
	delete(d.pending, f)
	if out, isValid := d.appendValue(nil, f.node, value); isValid {
		f.whenAbsent, f.isOptional, f.hasDefault = out, true, true
	}
}

func (d *defaults) appendValue(out []byte, n *node, value any) (_ []byte, isValid bool) {
	text, isString := value.(string)
	d.steps += 1 + len(text)
	if d.steps > maxDefaultSteps {
		return nil, false
	}
	switch n.kind {
	case "union":
		return d.appendUnion(out, n, value)
	case "record":
		return d.appendRecord(out, n, value)
	case "array":
		return d.appendArray(out, n, value)
	case "map":
		return d.appendMap(out, n, value)
	case "null":
		return out, value == nil
	case "boolean":
		if value == true {
			return append(out, 1), true
		}
		return append(out, 0), value == false
	case "int", "long":
		number, _ := value.(json.Number)
		out, failure := appendInteger(out, &node{kind: n.kind}, []byte(number))
		return out, failure == nil
	case "float", "double":
		if number, isNumber := value.(json.Number); isNumber {
			text = string(number)
		}
		parsed, err := strconv.ParseFloat(text, 64) // Java reads a string too, such as "NaN".
		isValid = err == nil || errors.Is(err, strconv.ErrRange)
		if n.kind == "float" {
			return binary.LittleEndian.AppendUint32(out, math.Float32bits(float32(parsed))), isValid
		}
		return binary.LittleEndian.AppendUint64(out, math.Float64bits(parsed)), isValid
	case "string":
		return appendBytes(out, []byte(text)), isString
	case "enum":
		index, isKnown := n.indexes[text]
		return appendLong(out, int64(index)), isString && isKnown
	default:
		out, isValid = appendCodePoints(out, n, text)
		return out, isString && isValid
	}
}

// appendUnion encodes a default with the first branch of the union that fits. For a string such as
// "NaN", float branches are tried last.
func (d *defaults) appendUnion(out []byte, n *node, value any) (_ []byte, isValid bool) {
	_, isString := value.(string)
	for _, isLastResort := range []bool{false, true} {
		for i, branch := range n.branches {
			if isLastResort != (isString && branch.isFloat()) {
				continue
			}
			if encoded, isValid := d.appendValue(appendLong(out, int64(i)), branch, value); isValid {
				return encoded, true
			}
		}
	}
	return nil, false
}

func appendCodePoints(out []byte, n *node, text string) (_ []byte, isValid bool) {
	var content []byte
	for _, codePoint := range text {
		if codePoint > 0xff {
			return nil, false
		}
		content = append(content, byte(codePoint)) //nolint:gosec // It is at most 0xff.
	}
	if n.kind == "bytes" {
		return appendBytes(out, content), true
	}
	return append(out, content...), len(content) == n.size
}

func (d *defaults) appendRecord(out []byte, n *node, value any) (_ []byte, isValid bool) {
	members, isValid := value.(map[string]any)
	for i := 0; i < len(n.fields) && isValid; i++ {
		f := &n.fields[i]
		if member, has := members[f.name]; has {
			out, isValid = d.appendValue(out, f.node, member)
			continue
		}
		d.encodeField(f)
		d.steps += 1 + len(f.whenAbsent)
		out, isValid = append(out, f.whenAbsent...), f.hasDefault && d.steps <= maxDefaultSteps
	}
	return out, isValid
}

func (d *defaults) appendArray(out []byte, n *node, value any) (_ []byte, isValid bool) {
	items, isValid := value.([]any)
	if len(items) > 0 {
		out = appendLong(out, int64(len(items)))
	}
	for i := 0; i < len(items) && isValid; i++ {
		out, isValid = d.appendValue(out, n.element, items[i])
	}
	return append(out, 0), isValid
}

func (d *defaults) appendMap(out []byte, n *node, value any) (_ []byte, isValid bool) {
	members, isValid := value.(map[string]any)
	d.steps += len(members)
	if len(members) > 0 {
		out = appendLong(out, int64(len(members)))
	}
	for _, key := range slices.Sorted(maps.Keys(members)) {
		d.steps += len(key)
		out, isValid = d.appendValue(appendBytes(out, []byte(key)), n.element, members[key])
		if !isValid {
			break
		}
	}
	return append(out, 0), isValid
}
