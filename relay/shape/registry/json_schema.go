package registry

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dlclark/regexp2"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// rootURL gives relative references a base. Nothing is ever loaded from it.
const rootURL = "https://registry.invalid/schemas/root"

func compileJSONSchema(text string, references []reference) (func(dst, payload []byte, _ string) ([]byte, error), error) {
	root, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	compiler := jsonschema.NewCompiler()
	compiler.DefaultDraft(jsonschema.Draft7) // As in Confluent's registry.
	compiler.UseRegexpEngine(compilePattern)
	compiler.UseLoader(referenceLoader(references))
	if err := compiler.AddResource(rootURL, root); err != nil {
		return nil, err
	}
	schema, err := compiler.Compile(rootURL)
	if err != nil {
		return nil, err
	}
	return func(dst, payload []byte, _ string) ([]byte, error) {
		return append(dst, payload...), validateJSON(schema, payload)
	}, nil
}

// compilePattern prefers Go's engine, whose time is linear. It lacks the lookahead of JSON Schema's dialect.
func compilePattern(pattern string) (jsonschema.Regexp, error) {
	if linear, err := regexp.Compile(pattern); err == nil {
		return linear, nil
	}
	compiled, err := regexp2.Compile(pattern, regexp2.ECMAScript)
	if err != nil {
		return nil, err
	}
	compiled.MatchTimeout = time.Second
	return backtracking{compiled}, nil
}

type backtracking struct{ *regexp2.Regexp }

// MatchString is false after the timeout.
func (b backtracking) MatchString(text string) bool {
	matches, err := b.Regexp.MatchString(text)
	return matches && err == nil
}

// referenceLoader replaces the library's loader, which would read files.
type referenceLoader []reference

// Load takes the reference with the longest name in which the URL ends.
func (references referenceLoader) Load(url string) (any, error) {
	var best *reference
	for i, r := range references {
		name := strings.TrimSuffix(r.Name, "#")
		if (url == name || strings.HasSuffix(url, path.Clean("/"+name))) && (best == nil || len(r.Name) > len(best.Name)) {
			best = &references[i]
		}
	}
	if best == nil {
		return nil, errors.New("the subject has no such reference")
	}
	return jsonschema.UnmarshalJSON(strings.NewReader(best.text))
}

// hugeExponent finds a number that the library would expand to millions of digits.
var hugeExponent = regexp.MustCompile(`[eE][-+]?0*[1-9][0-9]{3}`)

func validateJSON(schema *jsonschema.Schema, payload []byte) error {
	if !jsontext.Value(payload).IsValid() {
		return errors.New("it is not JSON in UTF-8, or an object has two members of the same name")
	}
	if hasHugeNumber(payload) {
		return errors.New("a number has an exponent of more than three digits")
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(payload))
	if err != nil {
		return errors.New("it is not JSON")
	}
	if failure, ok := errors.AsType[*jsonschema.ValidationError](schema.Validate(document)); ok {
		return describeViolation(failure)
	}
	return nil
}

func hasHugeNumber(payload []byte) bool {
	decoder := jsontext.NewDecoder(bytes.NewBuffer(payload))
	for {
		token, err := decoder.ReadToken()
		if err != nil {
			return false
		}
		if token.Kind() == '0' && hugeExponent.MatchString(token.String()) {
			return true
		}
	}
}

// describeViolation names field and keyword. The library's own messages quote values.
func describeViolation(failure *jsonschema.ValidationError) error {
	failure = deepestCause(failure)
	location, problem := failure.InstanceLocation, "violates the schema"
	switch cause := failure.ErrorKind.(type) {
	case *kind.Required:
		location, problem = append(location, slices.Min(cause.Missing)), "is missing"
	case *kind.AdditionalProperties:
		location, problem = append(location, slices.Min(cause.Properties)), "is not in the schema"
	default:
		if keywords := cause.KeywordPath(); len(keywords) > 0 {
			problem = fmt.Sprintf("violates the keyword %q", keywords[0])
		}
	}
	if len(location) == 0 {
		return errors.New("it " + problem)
	}
	return fmt.Errorf("field %.200q %s", strings.Join(location, "."), problem)
}

func deepestCause(failure *jsonschema.ValidationError) *jsonschema.ValidationError {
	deepest := failure
	for _, cause := range failure.Causes {
		if cause = deepestCause(cause); deepest == failure || len(cause.InstanceLocation) > len(deepest.InstanceLocation) {
			deepest = cause
		}
	}
	return deepest
}
