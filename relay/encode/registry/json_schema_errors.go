package registry

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// describe names field and keyword. The library's own messages quote values.
func (s *jsonSchema) describe(failure *jsonschema.ValidationError, document any) error {
	failure = deepestCause(failure)
	location, problem := s.withoutKeys(failure.InstanceLocation, document), "violates the schema"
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

// withoutKeys has * for the keys of objects that serve as maps.
func (s *jsonSchema) withoutKeys(location []string, value any) (steps []string) {
	for _, step := range location {
		switch v := value.(type) {
		case []any:
			index, _ := strconv.Atoi(step)
			value = v[index]
		case map[string]any:
			if value = v[step]; !s.declared[step] {
				step = "*"
			}
		}
		steps = append(steps, step)
	}
	return steps
}
