package registry

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// violation is the first place where a payload breaks a schema. The zero value is none.
type violation struct {
	keyword string
	// at is the number of the value in the document, and depth its level.
	at, depth int
	// member is the name that the object lacks, or must not have.
	member string
}

// falseSchema is reported as the violated keyword for the schema false, which allows no value.
const falseSchema = "false"

func (f violation) isFound() bool { return f.keyword != "" }

// deeper returns the violation that lies deeper in the payload, or f if they tie. Of the branches
// that fail, the one that gets furthest is most likely the one that was meant.
func (f violation) deeper(other violation) violation {
	if !f.isFound() || other.depth > f.depth {
		return other
	}
	return f
}

// describe turns a violation into an error that names the field and the keyword, but never the
// value.
func (v *validation) describe(f violation) error {
	location, problem := v.pathTo(f.at), fmt.Sprintf("violates the keyword %q", f.keyword)
	switch f.keyword {
	case "required":
		location, problem = append(location, f.member), "is missing"
	case "additionalProperties":
		location, problem = append(location, f.member), "is not in the schema"
	case falseSchema:
		problem = "violates the schema"
	}
	if len(location) == 0 {
		return errors.New("it " + problem)
	}
	return fmt.Errorf("field %.200q %s", strings.Join(location, "."), problem)
}

// pathTo returns the names and indexes that lead from the root to a value. A name that the schema
// does not declare is payload data, and is shown as *.
func (v *validation) pathTo(target int) (steps []string) {
	for at := 0; at != target; {
		index, isObject := 0, v.Kind(at) == '{'
		for item := range v.Items(at) {
			at = item
			if isObject {
				at++
			}
			if target < v.Next(at) {
				break
			}
			index++
		}
		switch {
		case !isObject:
			steps = append(steps, strconv.Itoa(index))
		case v.schema.declared[string(v.Scalar(at-1))]:
			steps = append(steps, string(v.Scalar(at-1)))
		default:
			steps = append(steps, "*")
		}
	}
	return steps
}
