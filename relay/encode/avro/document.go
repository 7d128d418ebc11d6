package avro

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/go-json-experiment/json/jsontext"
)

// document is a JSON text with an index of its values, so that the encoder can visit them in the schema's order and try several
// branches of a union. It keeps its memory for the next text.
type document struct {
	text []byte
	// values are in the order of the text. In an object, each value follows its name.
	values  []value
	input   bytes.Buffer
	decoder jsontext.Decoder
}

type value struct {
	kind jsontext.Kind
	// start and end are offsets of a scalar in the text. next is the index of the value after this one and its content.
	start, end, next int32
}

// maxDepth is far more than events have, and bounds the recursion.
const maxDepth = 200

var errTooDeep = fmt.Errorf("it is nested more than %d levels deep", maxDepth)

func (d *document) parse(text []byte) error {
	d.text, d.values, d.input = text, d.values[:0], *bytes.NewBuffer(text)
	d.decoder.Reset(&d.input) // It reads a bytes.Buffer without a copy.
	err := d.parseValue(0)
	if err == nil {
		if _, err = d.decoder.ReadToken(); errors.Is(err, io.EOF) {
			return nil
		}
	}
	switch {
	case errors.Is(err, errTooDeep):
		return err
	case errors.Is(err, jsontext.ErrDuplicateName):
		return errors.New("an object has two members of the same name")
	default: // The library's message quotes the text.
		return fmt.Errorf("it is not JSON in UTF-8, after byte %d", d.decoder.InputOffset())
	}
}

//nolint:gosec // PostgreSQL's values have at most 1 GB.
func (d *document) parseValue(depth int) error {
	kind, at := d.decoder.PeekKind(), len(d.values)
	if kind != '{' && kind != '[' {
		raw, err := d.decoder.ReadValue()
		end := int32(d.decoder.InputOffset())
		d.values = append(d.values, value{kind, end - int32(len(raw)), end, int32(at + 1)})
		return err
	}
	if depth == maxDepth {
		return errTooDeep
	}
	d.values = append(d.values, value{kind: kind})
	_, err := d.decoder.ReadToken()
	for err == nil {
		if next := d.decoder.PeekKind(); next == '}' || next == ']' {
			d.values[at].next = int32(len(d.values))
			_, err = d.decoder.ReadToken()
			break
		}
		err = d.parseValue(depth + 1)
	}
	return err
}

// scalar returns the content of a string, or the text of a number.
func (d *document) scalar(at int) []byte {
	v := d.values[at]
	raw := d.text[v.start:v.end]
	switch {
	case v.kind != '"':
		return raw
	case bytes.IndexByte(raw, '\\') < 0:
		return raw[1 : len(raw)-1]
	default:
		content, _ := jsontext.AppendUnquote(nil, raw) // The decoder has validated it.
		return content
	}
}

// items yields the index of each item of an array, or of each name of an object.
func (d *document) items(at int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := at + 1; i < int(d.values[at].next) && yield(i); {
			if d.values[at].kind == '{' {
				i++
			}
			i = int(d.values[i].next)
		}
	}
}

func (d *document) count(at int) (count int64) {
	for range d.items(at) {
		count++
	}
	return count
}
