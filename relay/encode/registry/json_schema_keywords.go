package registry

import (
	"bytes"
	"math/big"
	"regexp"
	"time"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/relayfleet/relayfleet/relay/encode/jsondoc"
	"github.com/relayfleet/relayfleet/relay/limit"
)

func typeNamed(name string) (types jsonschema.Types) {
	types.Add(name)
	return types
}

var (
	integerType = typeNamed("integer")
	typeOfKind  = [...]jsonschema.Types{
		'n': typeNamed("null"), 't': typeNamed("boolean"), 'f': typeNamed("boolean"), '0': typeNamed("number"), '"': typeNamed("string"),
		'[': typeNamed("array"), '{': typeNamed("object"),
	}
)

// checkIdentity checks the keywords type, const and enum. It returns the first that the value
// violates, or "".
func (v *validation) checkIdentity(s *jsonschema.Schema, at int) string {
	switch {
	case s.Types != nil && !v.hasType(*s.Types, at):
		return "type"
	case s.Const != nil && !v.isAmong(v.schema.setsOf(s).constant, at):
		return "const"
	case s.Enum != nil && !v.isAmong(v.schema.setsOf(s).enum, at):
		return "enum"
	default:
		return ""
	}
}

func (v *validation) hasType(allowed jsonschema.Types, at int) bool {
	if allowed&typeOfKind[v.Kind(at)] != 0 {
		return true
	}
	return allowed&integerType != 0 && v.isInteger(at)
}

func (v *validation) isInteger(at int) bool {
	if v.Kind(at) != '0' {
		return false
	}
	text := v.scalar(at)
	return !bytes.ContainsAny(text, ".eE") || jsondoc.ParseNumber(text).Exponent >= 0
}

// checkContent checks the keywords that depend on the value's type, such as maxLength for a string.
// It ignores the keyword "format", as serializers do.
func (v *validation) checkContent(s *jsonschema.Schema, at int, seen evaluated) violation {
	var keyword string
	switch v.Kind(at) {
	case '{':
		return v.checkObject(s, at, seen)
	case '[':
		return v.checkArray(s, at, seen)
	case '"':
		keyword = v.checkString(s, at)
	case '0':
		keyword = v.checkNumber(s, at)
	default:
	}
	if keyword == "" {
		return violation{}
	}
	return v.violates(keyword, at)
}

func isBelow(count int, least *int) bool { return least != nil && count < *least }

func isAbove(count int, most *int) bool { return most != nil && count > *most }

func (v *validation) checkNumber(s *jsonschema.Schema, at int) string {
	hasLowerBound := s.Minimum != nil || s.ExclusiveMinimum != nil
	hasUpperBound := s.Maximum != nil || s.ExclusiveMaximum != nil
	if !hasLowerBound && !hasUpperBound && s.MultipleOf == nil {
		return ""
	}
	const stepsOfArithmetic = 10
	v.spend(stepsOfArithmetic + stepsOfArithmetic*v.Steps(at))
	switch number, _ := new(big.Rat).SetString(string(v.Scalar(at))); {
	case s.Minimum != nil && number.Cmp(s.Minimum) < 0:
		return "minimum"
	case s.Maximum != nil && number.Cmp(s.Maximum) > 0:
		return "maximum"
	case s.ExclusiveMinimum != nil && number.Cmp(s.ExclusiveMinimum) <= 0:
		return "exclusiveMinimum"
	case s.ExclusiveMaximum != nil && number.Cmp(s.ExclusiveMaximum) >= 0:
		return "exclusiveMaximum"
	case s.MultipleOf != nil && s.MultipleOf.Sign() != 0 && !number.Quo(number, s.MultipleOf).IsInt():
		return "multipleOf"
	default:
		return ""
	}
}

func (v *validation) checkString(s *jsonschema.Schema, at int) string {
	hasNoStringRules := s.MinLength == nil && s.MaxLength == nil && s.Pattern == nil
	if hasNoStringRules {
		return ""
	}
	text := v.scalar(at)
	switch length := countCharacters(text); {
	case isBelow(length, s.MinLength):
		return "minLength"
	case isAbove(length, s.MaxLength):
		return "maxLength"
	case s.Pattern != nil && !v.matches(s.Pattern, text):
		return "pattern"
	default:
		return ""
	}
}

// countCharacters counts the code points in valid UTF-8. Unlike utf8.RuneCount, it never copies the
// text.
func countCharacters(text []byte) (count int) {
	for _, b := range text {
		if utf8.RuneStart(b) {
			count++
		}
	}
	return count
}

// These limits apply to the backtracking regexp engine. It takes exponential time at worst, and
// some tens of bytes of memory for each byte of input.
const (
	maxBacktracking      = time.Second
	maxBacktrackingBytes = 1 << 20
)

var errBacktracking = limit.Error("patterns that need backtracking, as for a lookahead, " +
	"take more than a second, or meet a string above 1 MiB")

func (v *validation) matches(pattern jsonschema.Regexp, text []byte) bool {
	if !v.spend(1 + len(text)/2) {
		return false
	}
	if linear, is := pattern.(*regexp.Regexp); is {
		return linear.Match(text)
	}
	began := time.Now()
	matches := len(text) <= maxBacktrackingBytes && pattern.MatchString(string(text))
	v.backtracked += time.Since(began)
	if v.backtracked >= maxBacktracking || len(text) > maxBacktrackingBytes {
		v.exceeded = errBacktracking
	}
	return matches
}

func (v *validation) checkArray(s *jsonschema.Schema, at int, seen evaluated) violation {
	count := v.count(at)
	// Draft 2020-12 uses prefixItems and items, and earlier drafts use items and additionalItems. A
	// schema has only one of these pairs.
	first, rest := s.PrefixItems, s.Items2020
	switch items := s.Items.(type) {
	case *jsonschema.Schema:
		rest = items
	case []*jsonschema.Schema:
		first, rest = items, schemaOf(s.AdditionalItems)
	}
	switch {
	case isBelow(count, s.MinItems):
		return v.violates("minItems", at)
	case isAbove(count, s.MaxItems):
		return v.violates("maxItems", at)
	case s.AdditionalItems == false && count > len(first):
		return v.violates("additionalItems", at)
	case s.UniqueItems && v.HasRepeats(at, v.hash):
		return v.violates("uniqueItems", at)
	}
	nth := 0
	for item := range v.Items(at) {
		schema := rest
		if nth < len(first) {
			schema = first[nth]
		}
		if schema == nil {
			break
		}
		if f := v.applyWithin(schema, item); f.isFound() {
			return f
		}
		seen.mark(nth)
		nth++
	}
	return v.checkContains(s, at, seen)
}

var trueSchema = &jsonschema.Schema{Bool: new(true)}

// schemaOf returns the value of a keyword such as additionalProperties as a schema, or nil if it is
// absent or false.
func schemaOf(additional any) *jsonschema.Schema {
	if additional == true {
		return trueSchema
	}
	schema, _ := additional.(*jsonschema.Schema)
	return schema
}

func (v *validation) checkContains(s *jsonschema.Schema, at int, seen evaluated) violation {
	if s.Contains == nil {
		return violation{}
	}
	var nth, valid int
	for item := range v.Items(at) {
		if !v.try(s.Contains, item, nil).isFound() {
			valid++
			if s.DraftVersion >= 2020 {
				seen.mark(nth)
			}
		}
		nth++
	}
	switch {
	case s.MinContains == nil && valid == 0:
		return v.violates("contains", at)
	case isBelow(valid, s.MinContains):
		return v.violates("minContains", at)
	case isAbove(valid, s.MaxContains):
		return v.violates("maxContains", at)
	default:
		return violation{}
	}
}

func (v *validation) checkObject(s *jsonschema.Schema, at int, seen evaluated) violation {
	switch count := v.count(at); {
	case isBelow(count, s.MinProperties):
		return v.violates("minProperties", at)
	case isAbove(count, s.MaxProperties):
		return v.violates("maxProperties", at)
	}
	// Check scalar members first. A member such as "kind" often rules out a branch of oneOf, which
	// saves validating the nested objects.
	if f := v.checkMembers(s, at, seen, false); f.isFound() {
		return f
	}
	if f := v.checkRequired(s, at); f.isFound() {
		return f
	}
	if f := v.checkMembers(s, at, seen, true); f.isFound() {
		return f
	}
	return v.checkDependencies(s, at, seen)
}

func (v *validation) checkMembers(s *jsonschema.Schema, at int, seen evaluated, containers bool) violation {
	nth := -1
	for name := range v.Items(at) {
		nth++
		if v.IsContainer(name+1) != containers {
			continue
		}
		if s.PropertyNames != nil && v.apply(s.PropertyNames, name, nil).isFound() {
			return v.violates("propertyNames", at)
		}
		switch isEvaluated, f := v.checkMember(s, name); {
		case f.isFound():
			return f
		case isEvaluated:
			seen.mark(nth)
		case s.AdditionalProperties == false && !v.ignoresMembers:
			return violation{"additionalProperties", at, v.depth, string(v.scalar(name))}
		}
	}
	return violation{}
}

func (v *validation) checkMember(s *jsonschema.Schema, name int) (isEvaluated bool, f violation) {
	text := v.scalar(name)
	if property := s.Properties[string(text)]; property != nil {
		isEvaluated, f = true, v.applyWithin(property, name+1)
	}
	for pattern, property := range s.PatternProperties {
		if !f.isFound() && v.matches(pattern, text) {
			isEvaluated, f = true, v.applyWithin(property, name+1)
		}
	}
	if additional := schemaOf(s.AdditionalProperties); !isEvaluated && additional != nil {
		return true, v.applyWithin(additional, name+1)
	}
	return isEvaluated, f
}

func (v *validation) checkRequired(s *jsonschema.Schema, at int) violation {
	if len(s.Required) == 0 || v.ignoresMembers {
		return violation{}
	}
	required, found := v.schema.setsOf(s).required, 0
	for name := range v.Items(at) {
		if required[string(v.scalar(name))] {
			found++
		}
	}
	if found == len(required) {
		return violation{}
	}
	missing, _ := v.firstMissing(s.Required, at)
	return violation{"required", at, v.depth, missing}
}

func (v *validation) firstMissing(names []string, at int) (_ string, isMissing bool) {
	for _, name := range names {
		if !v.has(at, name) {
			return name, true
		}
	}
	return "", false
}

func (v *validation) has(at int, wanted string) bool {
	for name := range v.Items(at) {
		if !v.spend(1) || string(v.scalar(name)) == wanted {
			return true
		}
	}
	return false
}

func (v *validation) checkDependencies(s *jsonschema.Schema, at int, seen evaluated) violation {
	if len(s.Dependencies)+len(s.DependentRequired)+len(s.DependentSchemas) == 0 {
		return violation{}
	}
	for name := range v.Items(at) {
		text := v.scalar(name)
		names, _ := s.Dependencies[string(text)].([]string)
		if _, isMissing := v.firstMissing(names, at); isMissing && !v.ignoresMembers {
			return v.violates("dependencies", at)
		}
		if _, isMissing := v.firstMissing(s.DependentRequired[string(text)], at); isMissing && !v.ignoresMembers {
			return v.violates("dependentRequired", at)
		}
		for _, schema := range []*jsonschema.Schema{schemaOf(s.Dependencies[string(text)]), s.DependentSchemas[string(text)]} {
			if schema == nil {
				continue
			}
			if f := v.apply(schema, at, seen); f.isFound() {
				return f
			}
		}
	}
	return violation{}
}
