package avro

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/google/uuid"
)

// takes reports whether this Avro type can accept a JSON value of the given kind.
func (n *node) takes(kind jsontext.Kind) bool {
	switch n.kind {
	case "null":
		return kind == 'n'
	case "boolean":
		return kind == 't' || kind == 'f'
	case "record", "map":
		return kind == '{'
	case "array":
		return kind == '['
	case "int":
		// An int takes a JSON number. If it stands for a date or a time, it also takes a string.
		return kind == '0' || (kind == '"' && n.isTime())
	case "long", "float", "double": // JavaScript can write large integers only as strings, and JSON has no number for NaN.
		return kind == '0' || kind == '"'
	default:
		// The other types take a JSON string, and a decimal also takes a number.
		return kind == '"' || (kind == '0' && n.isDecimal())
	}
}

var kindNames = map[jsontext.Kind]string{
	'n': "null", 't': "a boolean", 'f': "a boolean", '"': "a string", '0': "a number", '{': "an object", '[': "an array",
}

func (n *node) wrongType(kind jsontext.Kind) *misfit {
	names := []string{n.name}
	if n.kind == "union" {
		names = nil
		for _, branch := range n.branches {
			names = append(names, branch.name)
		}
	}
	return refuse(fmt.Sprintf("is %s, but the schema has %.200s", kindNames[kind], strings.Join(names, " or ")))
}

func (n *node) isFloat() bool { return n.kind == "float" || n.kind == "double" }

func (n *node) isUUID() bool {
	if n.logicalType != "uuid" {
		return false
	}
	return n.kind == "string" || (n.kind == "fixed" && n.size == len(uuid.UUID{}))
}

func (e *encoder) encodeScalar(n *node, at int) (failure *misfit) {
	kind, text, out := e.Kind(at), e.scalar(at), e.out
	isInexact := false
	switch {
	case kind == 'n':
	case kind == 'f':
		out = append(out, 0)
	case kind == 't':
		out = append(out, 1)
	case n.isUUID():
		out, failure = appendUUID(out, n, text)
	case n.kind == "string":
		out = appendBytes(out, text)
	case n.kind == "enum":
		out, failure = appendSymbol(out, n, text)
	case kind == '"' && n.isTime():
		out, isInexact, failure = appendTime(out, n, string(text))
	case n.kind == "int" || n.kind == "long":
		out, failure = appendInteger(out, n, text)
	case kind == '"' && n.isFloat():
		out, failure = appendNonFinite(out, n, text)
		isInexact = true
	case n.isFloat():
		out, isInexact, failure = appendFloat(out, n, text)
	case n.isDecimal():
		out, failure = appendDecimal(out, n, text)
	default:
		out, failure = appendBinary(out, n, text)
	}
	if failure == nil {
		e.out, e.isInexact = out, e.isInexact || isInexact
	}
	return failure
}

func appendUUID(out []byte, n *node, text []byte) ([]byte, *misfit) {
	const usualLength = 36 // The library also parses other UUID formats, which consumers reject.
	id, err := uuid.ParseBytes(text)
	switch {
	case err != nil || len(text) != usualLength:
		return nil, refuse("is not a UUID with hyphens")
	case n.kind == "string":
		return appendBytes(out, text), nil
	default:
		return append(out, id[:]...), nil
	}
}

// appendSymbol appends the index of an enum symbol. An unknown symbol is an error even if the enum
// has a default, because that default is meant for readers.
func appendSymbol(out []byte, n *node, text []byte) ([]byte, *misfit) {
	index, isKnown := n.indexes[string(text)]
	if !isKnown {
		return nil, refuse("is not a symbol of " + n.name)
	}
	return appendLong(out, int64(index)), nil
}

// appendBinary encodes a JSON string as Avro bytes or fixed. The string is either Base64, as JSON
// libraries write bytes, or \x and hexadecimal digits, as PostgreSQL writes bytea.
func appendBinary(out []byte, n *node, text []byte) ([]byte, *misfit) {
	decode := base64.StdEncoding.Strict().AppendDecode
	if digits, isHex := bytes.CutPrefix(text, []byte(`\x`)); isHex {
		decode, text = hex.AppendDecode, digits
	}
	content, err := decode(nil, text)
	switch {
	case err != nil:
		return nil, refuse(`is neither Base64 nor \x with hexadecimal digits`)
	case n.kind == "bytes":
		return appendBytes(out, content), nil
	case len(content) != n.size:
		return nil, refuse(fmt.Sprintf("does not have the %d bytes of %s", n.size, n.name))
	default:
		return append(out, content...), nil
	}
}
