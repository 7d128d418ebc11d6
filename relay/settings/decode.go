package settings

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/yaml"
)

// decode decodes a settings file, and refuses unknown keys. It rewords the decoder's errors to name
// keys instead of Go types. They quote no value, which could be a misplaced secret.
func decode(data []byte, target any) error {
	err := yaml.UnmarshalStrict(data, target)
	if err == nil {
		return nil
	}
	if err := CheckSpaces(data); err != nil {
		return err // Any other errors would only follow from the bad spaces.
	}
	var tree any
	if err := yaml.UnmarshalStrict(data, &tree); err != nil {
		return SyntaxError(err)
	}
	var p problems
	p.value("", tree, reflect.TypeOf(target))
	if len(p) > 0 {
		return errors.Join(p...)
	}
	// The check above decodes each value on its own, and so misses a few type errors, such as a
	// number given for a string field of an embedded struct.
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return errors.Join(Problem{strings.TrimPrefix(mismatch.Field, "Settings."), "must be " + describe(mismatch.Type)})
	}
	return SyntaxError(err)
}

var lineError = regexp.MustCompile(`line \d+: .*`)

// SyntaxError rewords an error of the YAML parser, whose own text may quote values.
func SyntaxError(err error) error {
	lines := strings.Join(lineError.FindAllString(err.Error(), -1), "; ")
	return errors.New("invalid YAML: " +
		cmp.Or(lines, "write UTF-8 text without a Markdown fence (```), and quote values that begin with {, *, ! or a dot"))
}

// value reports the parts of a decoded YAML value that do not fit the type.
func (p *problems) value(path string, value any, t reflect.Type) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	entries, isMap := value.(map[string]any)
	items, isList := value.([]any)
	switch {
	case isMap && t.Kind() == reflect.Struct && t != reflect.TypeFor[time.Time]():
		p.fields(path, entries, t)
	case isMap && t.Kind() == reflect.Map:
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			p.value(path+"."+key, entries[key], t.Elem())
		}
	case isList && t.Kind() == reflect.Slice:
		for i, item := range items {
			p.value(fmt.Sprintf("%s[%d]", path, i), item, t.Elem())
		}
	case isList && t.Kind() == reflect.String:
		p.check(false, path,
			"must be %s, not a list: if schema suggest has left a choice here, write the one value that is right", describe(t))
	default:
		data, err := json.Marshal(value)
		fits := err == nil && yaml.Unmarshal(data, reflect.New(t).Interface()) == nil
		p.check(fits, cmp.Or(path, "the file"), "must be %s", describe(t))
	}
}

func (p *problems) fields(path string, entries map[string]any, t reflect.Type) {
	var names []string
	types := map[string]reflect.Type{} // by lower-case name: the decoder ignores case
	for _, field := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			names = append(names, name)
			types[strings.ToLower(name)] = field.Type
		}
	}
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		keyPath := strings.TrimPrefix(path+"."+key, ".")
		fieldType, known := types[strings.ToLower(key)]
		p.check(known, keyPath, "unknown field %q: write one of %s", key, strings.Join(names, ", "))
		if known {
			p.value(keyPath, entries[key], fieldType)
		}
	}
}

func describe(t reflect.Type) string {
	if t == reflect.TypeFor[time.Time]() {
		return "a time such as 2026-12-01T10:00:00Z"
	}
	switch t.Kind() {
	case reflect.Bool:
		return "true or false, without quotes"
	case reflect.String:
		return "a text in quotes"
	case reflect.Slice:
		return "a list such as [a, b]"
	case reflect.Struct, reflect.Map:
		return "a mapping such as {key: value}"
	default:
		return "a whole number within its bounds, without quotes or unit"
	}
}
