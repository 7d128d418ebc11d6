// Package avro encodes JSON as Avro's binary format, against a given schema. Like Avro's
// serializers, it takes the nearest float and cuts a time to its field's precision. It refuses
// every other change, with an error that names the field and never its value.
// docs/reference/schemas.md lists the conversions.
//
// The package uses no Avro library, because those drop unknown fields, quote values in errors,
// refuse schemas that registries accept, and decode a whole value into memory just to validate it.
package avro

import "strings"

// Schema is a compiled Avro schema. It is safe for concurrent use.
type Schema struct{ root *node }

// node is one type of a schema. Named types are shared, so nodes can form cycles.
type node struct {
	// kind is Avro's name for a primitive or complex type.
	kind, logicalType string
	// name is the full name of a record, enum or fixed, and otherwise the kind. Avro's JSON encoding
	// tags a union's value with it.
	name   string
	fields []field
	// indexes has the position of each field or symbol. Only named types have the map.
	indexes map[string]int
	// element is the type of an array's items or a map's values.
	element                *node
	branches               []*node
	size, precision, scale int
}

type field struct {
	name string
	node *node
	// whenAbsent is what is written if a payload omits an optional field: the encoded default, or else
	// null.
	whenAbsent             []byte
	isOptional, hasDefault bool
}

// branchNamed returns the index of the union's branch with that name. It prefers a full name to a
// name without its namespace. It returns -1 unless exactly one branch has the name.
func (n *node) branchNamed(name string) int {
	found, count := -1, 0
	for i, branch := range n.branches {
		if branch.name == name {
			return i
		}
		if branch.name[strings.LastIndexByte(branch.name, '.')+1:] == name {
			found, count = i, count+1
		}
	}
	if count > 1 {
		return -1
	}
	return found
}
