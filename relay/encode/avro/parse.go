package avro

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/relayfleet/relayfleet/relay/limit"
)

// schemaLimits bound the size and nesting of a schema. The depth allows 1,000 nested records.
var schemaLimits = limit.JSON{MiB: 8, Depth: 4000}

// parser compiles Avro schemas. It is as lenient as the Java parser that registries use: it accepts
// any name and a type that is used before its definition or defined twice, and it ignores invalid
// defaults and logical types.
type parser struct {
	// named maps full names to their types. A type that is used but not yet defined has an empty kind.
	named map[string]*node
	// repeated holds the second and later definitions of named types, which must match the first.
	repeated []*node
	defaults defaults
}

// Parse compiles an Avro schema. The last text is the schema itself, and the others are the schemas
// that it refers to. The time is linear in their size.
func Parse(texts ...string) (*Schema, error) {
	p, s := parser{named: map[string]*node{}, defaults: defaults{pending: map[*field]any{}}}, &Schema{}
	for _, text := range texts {
		tree, err := decodeSchema(text)
		if err != nil {
			return nil, err
		}
		s.root, err = p.compile(tree, "")
		if err != nil {
			return nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.named)) {
		if p.named[name].kind == "" {
			return nil, fmt.Errorf("type %.100q is not defined", name)
		}
	}
	for _, again := range p.repeated {
		if !again.isDefinedAs(p.named[again.name]) {
			return nil, fmt.Errorf("type %.100q has two definitions that differ", again.name)
		}
	}
	return s, p.defaults.encodeAll()
}

// stringOrComment matches the comments that Java's parser allows in a schema. It also matches
// strings, so that a // inside a string is not mistaken for a comment.
var stringOrComment = regexp.MustCompile(`(?s)"(?:[^"\\]|\\.)*"?|//[^\n]*|/\*.*?(?:\*/|$)`)

func decodeSchema(text string) (tree any, err error) {
	data := []byte(text)
	if !json.Valid(data) {
		data = stringOrComment.ReplaceAllFunc(data, func(match []byte) []byte {
			if match[0] == '"' {
				return match
			}
			return []byte(" ")
		})
	}
	if _, err := schemaLimits.Check(data); err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	if decoder.Decode(&tree) != nil || decoder.More() {
		return nil, errors.New("it is not JSON")
	}
	return tree, nil
}

func (p *parser) compile(from any, namespace string) (*node, error) {
	switch from := from.(type) {
	case string:
		return p.lookUp(from, namespace), nil
	case []any:
		return p.compileUnion(from, namespace)
	case map[string]any:
		return p.compileObject(from, namespace)
	default:
		return nil, errors.New("a type is missing, or is neither a name, an object nor a union")
	}
}

var primitives = []string{"null", "boolean", "int", "long", "float", "double", "bytes", "string"}

func (p *parser) lookUp(name, namespace string) *node {
	if slices.Contains(primitives, name) {
		return &node{kind: name, name: name}
	}
	full := fullName(name, namespace)
	if n := cmp.Or(p.named[full], p.named[name]); n != nil {
		return n
	}
	p.named[full] = &node{name: full}
	return p.named[full]
}

func fullName(name, namespace string) string {
	if namespace == "" || strings.Contains(name, ".") {
		return strings.TrimPrefix(name, ".")
	}
	return namespace + "." + name
}

func (p *parser) compileUnion(from []any, namespace string) (*node, error) {
	n := &node{kind: "union", name: "union"}
	for _, item := range from {
		branch, err := p.compile(item, namespace)
		if err != nil {
			return nil, err
		}
		if branch.kind == "union" {
			return nil, errors.New("a union has a union as its branch")
		}
		n.branches = append(n.branches, branch)
	}
	return n, nil
}

func (p *parser) compileObject(from map[string]any, namespace string) (n *node, err error) {
	switch kind, _ := from["type"].(string); kind {
	case "":
		return nil, errors.New(`an object has no name under "type"`)
	case "record", "error", "enum", "fixed":
		return p.compileNamed(kind, from, namespace)
	case "array":
		n = &node{kind: kind, name: kind}
		n.element, err = p.compile(from["items"], namespace)
	case "map":
		n = &node{kind: kind, name: kind}
		n.element, err = p.compile(from["values"], namespace)
	default:
		n = p.lookUp(kind, namespace)
		if slices.Contains(primitives, kind) {
			n.setLogicalType(from)
		}
	}
	return n, err
}

// maxNameBytes bounds the memory of full names, each of which repeats its namespace.
const maxNameBytes = 1000

// compileNamed compiles a record, enum or fixed type. If the name is already defined, it returns
// the first definition.
func (p *parser) compileNamed(kind string, from map[string]any, namespace string) (_ *node, err error) {
	if own, has := from["namespace"].(string); has {
		namespace = own
	}
	name, _ := from["name"].(string)
	if name == "" || len(namespace)+len(name) > maxNameBytes {
		return nil, fmt.Errorf("a type of the kind %s has no name, or one of more than %d bytes", kind, maxNameBytes)
	}
	name = fullName(name, namespace)
	n := cmp.Or(p.named[name], &node{})
	if n.kind == "" {
		p.named[name] = n
	} else {
		n = &node{}
		p.repeated = append(p.repeated, n)
	}
	n.kind, n.name, n.indexes = kind, name, map[string]int{}
	switch kind {
	case "enum":
		err = n.setSymbols(from["symbols"])
	case "fixed":
		n.size, err = strconv.Atoi(fmt.Sprint(from["size"]))
		if err != nil || n.size < 0 {
			err = fmt.Errorf("fixed %.100q has no valid size", name)
		}
		n.setLogicalType(from)
	default:
		n.kind = "record"
		err = p.compileFields(n, from["fields"], name[:max(0, strings.LastIndexByte(name, '.'))])
	}
	return p.named[name], err
}

func (n *node) setSymbols(from any) error {
	symbols, isValid := from.([]any)
	for i, item := range symbols {
		symbol, isString := item.(string)
		n.indexes[symbol], isValid = i, isValid && isString
	}
	if !isValid || len(n.indexes) != len(symbols) {
		return fmt.Errorf("enum %.100q has no list of distinct symbols", n.name)
	}
	return nil
}

func (p *parser) compileFields(record *node, from any, namespace string) (err error) {
	list, isList := from.([]any)
	if !isList {
		return fmt.Errorf("record %.100q has no list of fields", record.name)
	}
	record.fields = make([]field, len(list))
	for i, item := range list {
		f := &record.fields[i]
		object, _ := item.(map[string]any)
		f.name, _ = object["name"].(string)
		record.indexes[f.name] = i
		if f.name == "" || len(record.indexes) != i+1 {
			return fmt.Errorf("field %d of record %.100q has no name of its own", i+1, record.name)
		}
		f.node, err = p.compile(typeOfField(object), namespace)
		if err != nil {
			return err
		}
		if at := f.node.branchNamed("null"); at >= 0 { // Many serializers leave null out.
			f.isOptional, f.whenAbsent = true, appendLong(nil, int64(at))
		}
		if value, has := object["default"]; has {
			p.defaults.add(f, value)
		}
	}
	return nil
}

// definingKeys maps each complex type to the JSON member that its definition requires.
var definingKeys = map[string]string{
	"record": "fields",
	"error":  "fields",
	"enum":   "symbols",
	"fixed":  "size",
	"array":  "items",
	"map":    "values",
}

// typeOfField returns the type definition of a record's field. That is usually its "type" member,
// but Go's libraries also allow a complex type to be defined directly in the field's object.
func typeOfField(field map[string]any) any {
	kind, _ := field["type"].(string)
	if key, isComplex := definingKeys[kind]; isComplex && field[key] != nil {
		return field
	}
	return field["type"]
}

// setLogicalType reads the logical type from a definition, and ignores a decimal with invalid
// parameters. Whether a logical type suits the underlying type is checked where it is used.
func (n *node) setLogicalType(from map[string]any) {
	n.logicalType, _ = from["logicalType"].(string)
	if n.logicalType != "decimal" {
		return
	}
	integer := func(value any) int {
		number, _ := value.(json.Number)
		if parsed, err := strconv.ParseInt(string(number), 10, 32); err == nil {
			return int(parsed)
		}
		return -1
	}
	precision, scale := integer(from["precision"]), 0
	if value, has := from["scale"]; has {
		scale = integer(value)
	}
	hasValidDigits := precision > 0 && scale >= 0 && scale <= precision
	overflowsFixed := n.kind == "fixed" && float64(precision) > (8*float64(n.size)-1)*math.Log10(2)
	if !hasValidDigits || overflowsFixed {
		n.logicalType = ""
		return
	}
	n.precision, n.scale = precision, scale
}

// isDefinedAs reports whether two type definitions encode values in the same way. Named types
// nested in them are equal only if they are the same node.
func (n *node) isDefinedAs(other *node) bool {
	isSame := func(a, b *node) bool {
		if a == nil || b == nil {
			return a == b
		}
		isNamed := a.indexes != nil
		return a == b || (!isNamed && a.isDefinedAs(b))
	}
	hasSameType := n.kind == other.kind && n.logicalType == other.logicalType
	hasSameParameters := n.size == other.size && n.precision == other.precision && n.scale == other.scale
	if !hasSameType || !hasSameParameters || !maps.Equal(n.indexes, other.indexes) {
		return false
	}
	return isSame(n.element, other.element) &&
		slices.EqualFunc(n.branches, other.branches, isSame) &&
		slices.EqualFunc(n.fields, other.fields, func(a, b field) bool { return isSame(a.node, b.node) })
}
