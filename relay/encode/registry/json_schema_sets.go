package registry

import (
	"encoding/json"
	"hash/maphash"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/relayfleet/relayfleet/relay/encode/jsondoc"
)

// keywordSets holds the values of a subschema's required, const and enum keywords as sets, so that
// a long list does not slow down validation.
type keywordSets struct {
	required       map[string]bool
	constant, enum valueSet
}

// valueSet is a set of JSON values, stored as 64-bit hashes. The seed is random, so a payload
// cannot be crafted to collide.
type valueSet struct {
	hashes        map[uint64]bool
	hasContainers bool
}

var valueSeed = maphash.MakeSeed()

func (s *jsonSchema) setsOf(schema *jsonschema.Schema) *keywordSets {
	known, _ := s.sets.Load(schema)
	if sets, isKnown := known.(*keywordSets); isKnown {
		return sets
	}
	sets := &keywordSets{required: map[string]bool{}}
	for _, name := range schema.Required {
		sets.required[name] = true
	}
	if schema.Const != nil {
		sets.constant = newValueSet([]any{*schema.Const})
	}
	if schema.Enum != nil {
		sets.enum = newValueSet(schema.Enum.Values)
	}
	s.sets.Store(schema, sets)
	return sets
}

func newValueSet(values []any) valueSet {
	set := valueSet{hashes: map[uint64]bool{}}
	for _, value := range values {
		set.hashes[hashOfSchemaValue(value)] = true
		switch value.(type) {
		case []any, map[string]any:
			set.hasContainers = true
		}
	}
	return set
}

func (v *validation) isAmong(set valueSet, at int) bool {
	if !set.hasContainers && v.IsContainer(at) {
		return false
	}
	return set.hashes[v.hash(valueSeed, at)]
}

// hash returns the hash of a payload's value. It is the same for values that JSON Schema calls
// equal: 1 is 1.0, and the order of members does not count.
func (v *validation) hash(seed maphash.Seed, at int) (sum uint64) {
	const stepsOfHash = 2
	if !v.spend(stepsOfHash) {
		return 0
	}
	kind := v.Kind(at)
	if !v.IsContainer(at) {
		return hashOfScalar(seed, kind, v.scalar(at))
	}
	for item := range v.Items(at) {
		if kind == '{' {
			sum += combine(seed, v.hash(seed, item), v.hash(seed, item+1))
		} else {
			sum = combine(seed, sum, v.hash(seed, item))
		}
	}
	return combine(seed, uint64(kind), sum)
}

// hashOfSchemaValue hashes a const or enum value of the schema, in the same way as validation.hash
// does for a payload.
func hashOfSchemaValue(value any) (sum uint64) {
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			sum += combine(valueSeed, hashOfSchemaValue(name), hashOfSchemaValue(member))
		}
		return combine(valueSeed, '{', sum)
	case []any:
		for _, item := range value {
			sum = combine(valueSeed, sum, hashOfSchemaValue(item))
		}
		return combine(valueSeed, '[', sum)
	case string:
		return hashOfScalar(valueSeed, '"', []byte(value))
	default:
		text, _ := json.Marshal(value) // It is a number, a boolean or null.
		return hashOfScalar(valueSeed, jsontext.Value(text).Kind(), text)
	}
}

func hashOfScalar(seed maphash.Seed, kind jsontext.Kind, text []byte) uint64 {
	if kind != '0' {
		return combine(seed, uint64(kind), maphash.Bytes(seed, text))
	}
	number := jsondoc.ParseNumber(text)
	number.WrittenScale = 0
	return maphash.Comparable(seed, number)
}

func combine(seed maphash.Seed, a, b uint64) uint64 { return maphash.Comparable(seed, [2]uint64{a, b}) }
