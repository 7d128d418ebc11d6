package registry

import (
	"slices"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/relayfleet/relayfleet/relay/encode/jsondoc"
	"github.com/relayfleet/relayfleet/relay/limit"
)

// validation applies a compiled schema to one payload, and stops at the first violation. The
// library's own validator needs a tree of the payload and keeps every error with its path, which
// takes gigabytes for a payload of one megabyte.
//
// This file has the keywords that apply subschemas to the same value, and json_schema_keywords.go
// has the others.
type validation struct {
	*jsondoc.Document

	schema *jsonSchema
	// scopes are the subschemas that are being applied, from the root on.
	scopes           []scope
	depth, stepsLeft int
	// ignoresMembers lets an object pass with unknown or missing properties. It is off while a
	// branch of a keyword such as anyOf or if is tested, because the properties decide which branch
	// fits.
	ignoresMembers bool
	// backtracked is the time spent so far in the backtracking regexp engine.
	backtracked time.Duration
	// exceeded is the error of a limit that has stopped the validation. It overrides the result,
	// because a keyword such as "not" can turn the aborted check into a success.
	exceeded error
}

type scope struct {
	schema *jsonschema.Schema
	at     int
}

// evaluated marks the members or items of a value that some keyword has checked. It is nil unless
// unevaluatedProperties or unevaluatedItems needs it.
type evaluated []bool

func (e evaluated) mark(nth int) {
	if e != nil {
		e[nth] = true
	}
}

const (
	// maxSteps limits the work of one validation to about two seconds. That allows 15 steps for each
	// value of the largest payload.
	maxSteps = 30_000_000
	// maxScopes limits how deeply subschemas are applied within each other, to bound the stack.
	maxScopes = 50 * limit.Depth
)

var errTooManySteps = limit.Error("its validation takes too many steps, " +
	"as when no const or enum tells the branches of a recursive oneOf or anyOf apart")

func (s *jsonSchema) validate(payload []byte) error {
	document, err := jsondoc.Parse(payload)
	if err != nil {
		return err
	}
	defer document.Release()
	steps := min(500_000+200*len(payload), maxSteps)
	v := validation{Document: document, schema: s, scopes: make([]scope, 0, 16), stepsLeft: steps}
	switch f := v.apply(s.compiled, 0, nil); {
	case v.exceeded != nil:
		return v.exceeded
	case f.isFound():
		v.stepsLeft = steps
		return v.preferWrongValue(f)
	default:
		return nil
	}
}

// preferWrongValue chooses the error to report. The first pass may have stopped at an unknown or
// missing property, so it validates the document again and ignores such properties. It reports an
// invalid value if it finds one, and otherwise the original violation.
func (v *validation) preferWrongValue(first violation) error {
	v.ignoresMembers = true
	switch wrong := v.apply(v.schema.compiled, 0, nil); {
	case v.exceeded != nil:
		return v.describe(first)
	case wrong.isFound():
		return v.describe(wrong)
	default:
		return membersError{v.describe(first)}
	}
}

// spend deducts steps from the budget, and reports whether the validation may continue.
func (v *validation) spend(steps int) bool {
	v.stepsLeft -= steps
	isOverLimit := v.stepsLeft < 0 || len(v.scopes) > maxScopes
	if isOverLimit && v.exceeded == nil {
		v.exceeded = errTooManySteps
	}
	return v.exceeded == nil
}

func (v *validation) violates(keyword string, at int) violation {
	return violation{keyword: keyword, at: at, depth: v.depth}
}

// apply validates a value against a schema, and returns the first violation. If there is none, it
// marks in outer the members or items that the schema has evaluated.
func (v *validation) apply(s *jsonschema.Schema, at int, outer evaluated) violation {
	allowsNothing := s.Bool != nil && !*s.Bool
	switch {
	case !v.spend(1) || allowsNothing:
		return v.violates(falseSchema, at)
	case s.Bool != nil:
		return violation{}
	}
	if keyword := v.checkIdentity(s, at); keyword != "" {
		return v.violates(keyword, at)
	}
	var own evaluated
	if outer != nil || v.unevaluatedOf(s, at) != nil {
		own = make(evaluated, v.count(at))
	}
	v.scopes = append(v.scopes, scope{s, at})
	f := v.applyKeywords(s, at, own)
	v.scopes = v.scopes[:len(v.scopes)-1]
	for nth := 0; nth < len(outer) && !f.isFound(); nth++ {
		outer[nth] = outer[nth] || own[nth]
	}
	return f
}

// try tests whether a value matches a subschema that is allowed to fail, such as a branch of anyOf.
// It turns ignoresMembers off for the test, because unknown or missing properties may be all that
// tells the branches apart.
func (v *validation) try(s *jsonschema.Schema, at int, outer evaluated) violation {
	ignoredMembers := v.ignoresMembers
	v.ignoresMembers = false
	f := v.apply(s, at, outer)
	v.ignoresMembers = ignoredMembers
	return f
}

// applyWithin applies a schema to a member or item.
func (v *validation) applyWithin(s *jsonschema.Schema, at int) violation {
	v.depth++
	f := v.apply(s, at, nil)
	v.depth--
	return f
}

func (v *validation) applyKeywords(s *jsonschema.Schema, at int, seen evaluated) violation {
	if s.Ref != nil {
		if f := v.follow(s.Ref, at, seen); f.isFound() || s.DraftVersion < 2019 { // Earlier drafts ignore the keywords beside $ref.
			return f
		}
	}
	if f := v.checkContent(s, at, seen); f.isFound() {
		return f
	}
	if f := v.followDynamic(s, at, seen); f.isFound() {
		return f
	}
	if f := v.applyLogic(s, at, seen); f.isFound() {
		return f
	}
	return v.applyUnevaluated(s, at, seen)
}

// follow validates a value against the target of a reference. It reports a violation if that schema
// is already being applied to the same value, which would recurse forever.
func (v *validation) follow(target *jsonschema.Schema, at int, seen evaluated) violation {
	for i := len(v.scopes) - 1; i >= 0 && v.scopes[i].at == at; i-- {
		if v.scopes[i].schema == target || !v.spend(1) {
			return v.violates("$ref", at)
		}
	}
	return v.apply(target, at, seen)
}

func (v *validation) followDynamic(s *jsonschema.Schema, at int, seen evaluated) violation {
	if target := s.RecursiveRef; target != nil {
		if target.RecursiveAnchor {
			target = v.outermost("", target)
		}
		if f := v.follow(target, at, seen); f.isFound() {
			return f
		}
	}
	if s.DynamicRef == nil {
		return violation{}
	}
	target, name := s.DynamicRef.Ref, s.DynamicRef.Anchor
	if name != "" && target.DynamicAnchor == name {
		target = v.outermost(name, target)
	}
	return v.follow(target, at, seen)
}

// outermost finds the target of a $dynamicRef or $recursiveRef. Several of the schemas being
// applied may define a target with this name, and JSON Schema chooses the one closest to the root.
// If none does, it returns its second argument.
func (v *validation) outermost(name string, otherwise *jsonschema.Schema) *jsonschema.Schema {
	const stepsPerLookup = 4
	for _, entered := range v.scopes {
		if found := v.schema.anchors[anchor{v.schema.resourceOf(entered.schema), name}]; found != nil {
			return found
		}
		v.spend(stepsPerLookup)
	}
	return otherwise
}

func (v *validation) applyLogic(s *jsonschema.Schema, at int, seen evaluated) violation {
	if s.Not != nil && !v.try(s.Not, at, nil).isFound() {
		return v.violates("not", at)
	}
	for _, part := range s.AllOf {
		if f := v.apply(part, at, seen); f.isFound() {
			return f
		}
	}
	enough := 1
	if seen != nil { // The unevaluated* keywords need the results of all branches.
		enough = len(s.AnyOf)
	}
	if valid, f := v.applyBranches(s.AnyOf, at, seen, enough); valid == 0 && f.isFound() {
		return f
	}
	switch valid, f := v.applyBranches(s.OneOf, at, seen, 2); {
	case valid == 0 && f.isFound():
		return f
	case valid > 1:
		return v.violates("oneOf", at)
	case s.If == nil:
		return violation{}
	}
	consequence := s.Then
	if v.try(s.If, at, seen).isFound() {
		consequence = s.Else
	}
	if consequence == nil {
		return violation{}
	}
	return v.apply(consequence, at, seen)
}

// applyBranches counts the branches that accept the value, and stops once it has found enough. It
// also returns the deepest violation of the others.
func (v *validation) applyBranches(branches []*jsonschema.Schema, at int, seen evaluated, enough int) (valid int, deepest violation) {
	for i := 0; i < len(branches) && valid < enough; i++ {
		if f := v.try(branches[i], at, seen); f.isFound() {
			deepest = deepest.deeper(f)
		} else {
			valid++
		}
	}
	return valid, deepest
}

func (v *validation) unevaluatedOf(s *jsonschema.Schema, at int) *jsonschema.Schema {
	switch v.Kind(at) {
	case '{':
		return s.UnevaluatedProperties
	case '[':
		return s.UnevaluatedItems
	default:
		return nil
	}
}

func (v *validation) applyUnevaluated(s *jsonschema.Schema, at int, seen evaluated) violation {
	rest := v.unevaluatedOf(s, at)
	if rest == nil || !slices.Contains(seen, false) {
		return violation{}
	}
	nth := 0
	for item := range v.Items(at) {
		if v.Kind(at) == '{' {
			item++
		}
		if !seen[nth] && !v.ignoresUnevaluated(rest, at, item) {
			if f := v.applyWithin(rest, item); f.isFound() {
				return f
			}
		}
		seen[nth] = true
		nth++
	}
	return violation{}
}

// ignoresUnevaluated reports whether to let an unknown member pass despite unevaluatedProperties:
// false. A name that the schema declares anywhere never passes, because a wrong value may be the
// reason why no branch has evaluated it.
func (v *validation) ignoresUnevaluated(rest *jsonschema.Schema, at, item int) bool {
	forbidsRest := rest.Bool != nil && !*rest.Bool
	if !v.ignoresMembers || !forbidsRest {
		return false
	}
	return v.Kind(at) == '{' && !v.schema.declared[string(v.scalar(item-1))]
}

func (v *validation) count(at int) int {
	const itemsPerStep = 4
	count := v.Count(at)
	v.spend(count / itemsPerStep)
	return count
}

func (v *validation) scalar(at int) []byte {
	v.spend(v.Steps(at))
	return v.Scalar(at)
}
