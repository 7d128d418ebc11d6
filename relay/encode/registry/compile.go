package registry

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/sr"
)

const maxReferences = 500

var errTooManyReferences = unusableError{fmt.Errorf("it has more than %d references, or they form a cycle", maxReferences)}

// compilation is the result of compiling one schema, which all subjects and versions with its id
// share. Only the readers of this schema wait for mu.
type compilation struct {
	source sr.Schema

	mu     sync.Mutex
	schema *Schema
	err    error
}

// compile compiles a schema and caches the result by id. A failure to fetch its references is not
// cached, so the next call tries again.
func (r *Registry) compile(ctx context.Context, id int, source sr.Schema) (*Schema, error) {
	c := r.compilationOf(id, source)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.schema != nil || c.err != nil {
		return c.schema, c.err
	}
	var references []reference
	if err := r.fetchReferences(ctx, source.References, &references, 0); err != nil {
		return nil, err
	}
	if schema, err := newSchema(id, source, references, r.config.AvroInput); err != nil {
		c.err = unusableError{err}
	} else {
		c.schema = schema
	}
	return c.schema, c.err
}

// compilationOf returns the cache entry for a schema id, and creates it if needed. It compares the
// source too, because a registry that has lost its data gives out its ids again.
func (r *Registry) compilationOf(id int, source sr.Schema) *compilation {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c := r.compilations[id]; c == nil || !reflect.DeepEqual(c.source, source) {
		r.compilations[id] = &compilation{source: source}
	}
	return r.compilations[id]
}

// reference is a schema that another refers to.
type reference struct {
	sr.SchemaReference

	text string
}

// fetchReferences fetches the wanted schemas recursively. It appends each to all once, after the
// schemas that it refers to.
func (r *Registry) fetchReferences(ctx context.Context, wanted []sr.SchemaReference, all *[]reference, depth int) error {
	for _, to := range wanted {
		if slices.ContainsFunc(*all, func(known reference) bool { return known.SchemaReference == to }) {
			continue
		}
		if depth+len(*all) >= maxReferences {
			return errTooManyReferences
		}
		found, err := r.fetchVersion(ctx, to.Subject, to.Version)
		if isNotFound(err) {
			return unusableError{fmt.Errorf("it refers to version %d of subject %.255q, %w", to.Version, to.Subject, errNoReference)}
		}
		if err == nil {
			err = r.fetchReferences(ctx, found.References, all, depth+1)
		}
		if err != nil {
			return err
		}
		*all = append(*all, reference{to, found.Text})
	}
	return nil
}
