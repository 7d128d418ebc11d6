package registry

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/dlclark/regexp2"
	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/relayfleet/relayfleet/relay/limit"
)

// baseURL is a placeholder, because the JSON Schema library identifies documents by URL. Nothing is
// ever loaded from it.
const baseURL = "https://registry.invalid/schemas/"

// jsonSchemaLimits bound the size and nesting of a JSON Schema. The depth is lower than for Avro,
// because the library's compile time is cubic in it.
var jsonSchemaLimits = limit.JSON{MiB: 8, Depth: 500}

// jsonSchema is a compiled JSON Schema. The jsonschema library compiles it, but our own code in
// json_schema_validation.go validates payloads against it. It is safe for concurrent use.
type jsonSchema struct {
	references []reference
	// declared are the names of properties in the schema. Other names in a payload are data, which no
	// error may quote.
	declared map[string]bool
	compiled *jsonschema.Schema
	// resources are the locations of the subschemas that have an $id.
	resources map[string]bool
	anchors   map[anchor]*jsonschema.Schema
	// sets caches the *keywordSets of each *jsonschema.Schema. They are built on first use.
	sets sync.Map
}

// anchor identifies a possible target of a dynamic reference. name is its $dynamicAnchor, or empty
// for a $recursiveAnchor. resource is the location of the enclosing schema (see resourceOf).
type anchor struct{ resource, name string }

func compileJSONSchema(text string, references []reference) (func(dst, payload []byte, _ string) ([]byte, error), error) {
	s := &jsonSchema{references: references, declared: map[string]bool{}}
	if err := s.compile(text); err != nil {
		return nil, err
	}
	return func(dst, payload []byte, _ string) ([]byte, error) {
		if err := s.validate(payload); err != nil {
			return nil, err
		}
		return append(dst, payload...), nil
	}, nil
}

func (s *jsonSchema) compile(text string) error {
	root, err := s.parse(text)
	if err != nil {
		return err
	}
	compiler := jsonschema.NewCompiler()
	compiler.DefaultDraft(jsonschema.Draft7) // As in Confluent's registry.
	compiler.UseRegexpEngine(compilePattern)
	compiler.UseLoader(s) // The library's default loader would read files.
	// A custom vocabulary collects the subschemas that have an $id or an anchor. The library offers no
	// other access to the targets of dynamic references.
	var named []*jsonschema.Schema
	compiler.AssertVocabs()
	compiler.RegisterVocabulary(&jsonschema.Vocabulary{
		URL: baseURL + "anchors", Compile: func(c *jsonschema.CompilerContext, keywords map[string]any) (jsonschema.SchemaExt, error) {
			if keywords["$id"] != nil || keywords["$dynamicAnchor"] != nil || keywords["$recursiveAnchor"] != nil {
				named = append(named, c.Enqueue(nil))
			}
			return nil, nil
		},
	})
	if err := compiler.AddResource(baseURL+"root", root); err != nil {
		return err
	}
	s.compiled, err = compiler.Compile(baseURL + "root")
	s.noteAnchors(named)
	return err
}

func (s *jsonSchema) noteAnchors(named []*jsonschema.Schema) {
	s.resources, s.anchors = map[string]bool{}, map[anchor]*jsonschema.Schema{}
	for _, schema := range named {
		s.resources[schema.Location] = schema.ID != ""
	}
	for _, schema := range named {
		resource := s.resourceOf(schema)
		if schema.DynamicAnchor != "" {
			s.anchors[anchor{resource, schema.DynamicAnchor}] = schema
		}
		if schema.RecursiveAnchor && resource == schema.Location {
			s.anchors[anchor{resource, ""}] = schema
		}
	}
}

// resourceOf is the location of the closest schema around this one that has an $id, or else that of
// its document.
func (s *jsonSchema) resourceOf(schema *jsonschema.Schema) string {
	location := schema.Location
	for !s.resources[location] && !strings.HasSuffix(location, "#") {
		location = location[:strings.LastIndexByte(location, '/')]
	}
	return location
}

func (s *jsonSchema) parse(text string) (any, error) {
	if _, err := jsonSchemaLimits.Check([]byte(text)); err != nil {
		return nil, err
	}
	document, err := jsonschema.UnmarshalJSON(strings.NewReader(text))
	s.prepare(document)
	return document, err
}

// prepare walks a parsed schema and collects its property names. It also rewrites each $ref to
// another registry schema as an absolute URL: if the schema's $id is a URN, the library would
// resolve a relative $ref to the schema itself.
func (s *jsonSchema) prepare(value any) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			s.prepare(item)
		}
	case map[string]any:
		properties, _ := v["properties"].(map[string]any)
		for name := range properties {
			s.declared[name] = true
		}
		target, _ := v["$ref"].(string)
		name, fragment, _ := strings.Cut(target, "#")
		isTarget := func(r reference) bool { return name != "" && strings.TrimSuffix(r.Name, "#") == name }
		if at := slices.IndexFunc(s.references, isTarget); at >= 0 {
			v["$ref"] = baseURL + strconv.Itoa(at) + "#" + fragment
		}
		for _, member := range v {
			s.prepare(member)
		}
	}
}

// Load implements jsonschema.URLLoader. It returns the referenced schema whose URL prepare has
// assigned, or whose name is the end of the URL.
func (s *jsonSchema) Load(url string) (any, error) {
	for at, r := range s.references {
		if url == baseURL+strconv.Itoa(at) || url == r.Name || strings.HasSuffix(url, path.Clean("/"+r.Name)) {
			return s.parse(r.text)
		}
	}
	return nil, errors.New("the subject has no such reference")
}

// compilePattern compiles a regular expression, with Go's linear-time engine if possible. Patterns
// that Go lacks, such as a lookahead, fall back to a backtracking engine.
func compilePattern(pattern string) (jsonschema.Regexp, error) {
	if linear, err := regexp.Compile(pattern); err == nil {
		return linear, nil
	}
	compiled, err := regexp2.Compile(pattern, regexp2.ECMAScript)
	if err != nil {
		return nil, err
	}
	compiled.MatchTimeout = maxBacktracking
	return backtracking{compiled}, nil
}

type backtracking struct{ *regexp2.Regexp }

// MatchString reports whether the text matches. A timeout counts as no match.
func (b backtracking) MatchString(text string) bool {
	matches, err := b.Regexp.MatchString(text)
	return matches && err == nil
}
