// Package jsondoc reads a JSON payload for the Avro encoder and the JSON Schema validator. It keeps
// the text and an index of eight bytes for each value, where a tree of maps would take up to fifty
// times the text.
package jsondoc

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"slices"
	"sync"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/relayfleet/relayfleet/relay/limit"
)

// Document is a valid JSON text. Its values are numbered from 0 in the order of the text. In an
// object, each value follows its name.
type Document struct {
	text    []byte
	values  []value
	hashes  []uint64
	input   bytes.Buffer
	decoder jsontext.Decoder
	isLarge bool
}

// value locates one JSON value. start is its byte offset in the text. For a scalar, end is the
// offset after it. For an object or array, end is the index of the first value after its content.
type value struct{ start, end int32 }

var payloadLimits = limit.JSON{MiB: 32, Depth: limit.Depth}

// maxSmallValues is the number of values above which a document counts as large. Small documents
// are pooled, and only one large document is open at a time.
const maxSmallValues = 1 << 17

var (
	documents = sync.Pool{New: func() any { return new(Document) }}
	// large lets only one worker at a time open a large document, to limit memory use.
	large sync.Mutex

	errRepeatedName = errors.New("an object has two members of the same name")
)

// Parse validates and indexes a JSON text. It checks the limits first. Its error quotes nothing of
// the text. The caller must Release the document before it parses another.
func Parse(text []byte) (*Document, error) {
	count, err := payloadLimits.Check(text)
	if err != nil {
		return nil, err
	}
	d, _ := documents.Get().(*Document)
	d.isLarge = count > maxSmallValues
	if d.isLarge {
		large.Lock()
	}
	d.text, d.values, d.input = text, slices.Grow(d.values[:0], count), *bytes.NewBuffer(text)
	// The decoder reads a bytes.Buffer without a copy. Its own search for repeated names would keep a
	// map of them.
	d.decoder.Reset(&d.input, jsontext.AllowDuplicateNames(true))
	err = d.parseValue()
	if err == nil {
		_, err = d.decoder.ReadToken()
		if errors.Is(err, io.EOF) {
			return d, nil
		}
	}
	defer d.Release()
	if errors.Is(err, errRepeatedName) {
		return nil, err
	}
	return nil, fmt.Errorf("it is not JSON in UTF-8, after byte %d", d.decoder.InputOffset())
}

// Release frees the document's resources. The document must not be used afterwards.
func (d *Document) Release() {
	if d.isLarge {
		*d = Document{}
		large.Unlock()
		return
	}
	d.text, d.input = nil, bytes.Buffer{}
	d.decoder.Reset(&d.input) // The pool must not keep the payload.
	documents.Put(d)
}

//nolint:gosec // The limits keep offsets within 32 bits.
func (d *Document) parseValue() error {
	kind, at := d.decoder.PeekKind(), len(d.values)
	if kind != '{' && kind != '[' {
		raw, err := d.decoder.ReadValue()
		end := int32(d.decoder.InputOffset())
		d.values = append(d.values, value{end - int32(len(raw)), end})
		return err
	}
	_, err := d.decoder.ReadToken()
	d.values = append(d.values, value{start: int32(d.decoder.InputOffset()) - 1})
	for err == nil && d.decoder.PeekKind() != '}' && d.decoder.PeekKind() != ']' {
		err = d.parseValue()
	}
	if err == nil {
		_, err = d.decoder.ReadToken()
	}
	d.values[at].end = int32(len(d.values))
	if err == nil && kind == '{' && d.HasRepeats(at, d.hashName) {
		return errRepeatedName
	}
	return err
}

func (d *Document) hashName(seed maphash.Seed, at int) uint64 {
	return maphash.Bytes(seed, d.Scalar(at))
}

var seeds = [...]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

// HasRepeats reports whether an array has duplicate items, or an object duplicate names. It
// compares hashes, and checks again with a second seed to rule out a collision.
func (d *Document) HasRepeats(at int, hash func(seed maphash.Seed, at int) uint64) bool {
	for _, seed := range seeds {
		d.hashes = slices.Grow(d.hashes[:0], d.Count(at))
		for item := range d.Items(at) {
			d.hashes = append(d.hashes, hash(seed, item))
		}
		slices.Sort(d.hashes)
		if len(slices.Compact(d.hashes)) == len(d.hashes) {
			return false
		}
	}
	return true
}

// Kind is the first byte of a value, and '0' for every number.
func (d *Document) Kind(at int) jsontext.Kind {
	first := d.text[d.values[at].start]
	if first >= '-' && first <= '9' {
		return '0'
	}
	return jsontext.Kind(first)
}

// IsContainer is true for an object or array.
func (d *Document) IsContainer(at int) bool {
	first := d.text[d.values[at].start]
	return first == '{' || first == '['
}

// Next returns the index of the value that follows this one, skipping any values nested in it.
func (d *Document) Next(at int) int {
	if d.IsContainer(at) {
		return int(d.values[at].end)
	}
	return at + 1
}

// Scalar returns the content of a string, or the text of another scalar.
func (d *Document) Scalar(at int) []byte {
	raw := d.text[d.values[at].start:d.values[at].end]
	switch {
	case raw[0] != '"':
		return raw
	case bytes.IndexByte(raw, '\\') < 0:
		return raw[1 : len(raw)-1]
	default:
		content, _ := jsontext.AppendUnquote(nil, raw) // The decoder has validated it.
		return content
	}
}

// Steps estimates the cost of reading a scalar. One step is the cost of visiting one value.
func (d *Document) Steps(at int) int {
	const bytesPerStep, extremeExponent, extremeSteps = 32, 300, 100 // Converting 5e-324 takes 20 microseconds.
	raw := d.text[d.values[at].start:d.values[at].end]
	if d.Kind(at) == '0' && bytes.ContainsAny(raw, "eE") {
		if exponent := ParseNumber(raw).Exponent; exponent <= -extremeExponent || exponent >= extremeExponent {
			return len(raw)/bytesPerStep + extremeSteps
		}
	}
	return len(raw) / bytesPerStep
}

// Items yields the index of each item of an array, or of each member name of an object.
func (d *Document) Items(at int) iter.Seq[int] {
	return func(yield func(int) bool) {
		isObject := d.Kind(at) == '{'
		for i := at + 1; i < int(d.values[at].end) && yield(i); i = d.Next(i) {
			if isObject {
				i++
			}
		}
	}
}

// Count returns the number of items in an array, or of members in an object.
func (d *Document) Count(at int) (count int) {
	for range d.Items(at) {
		count++
	}
	return count
}
