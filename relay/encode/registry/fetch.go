package registry

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	latest        = -1
	maxReferences = 500
)

var (
	errNotASchema        = errors.New("the response is not a schema")
	errTooManyReferences = unusableError{fmt.Errorf("it has more than %d references, or they form a cycle", maxReferences)}
)

// unusableError says why a schema cannot be compiled.
type unusableError struct{ error }

// probe asks for what needs no permission on a subject. A registry without that call proves itself by not finding a subject.
func (r *Registry) probe(ctx context.Context) *problem.Problem {
	var types []string
	err := r.client.Do(ctx, http.MethodGet, "/schemas/types", nil, &types)
	if statusOf(err) == http.StatusNotFound {
		_, err = r.fetchVersion(ctx, "relayfleet-probe", latest)
	}
	if err == nil || isNotFound(err) || statusOf(err) == http.StatusForbidden { // A login that may read only its subjects gets 403.
		return nil
	}
	return explainRequest(err)
}

// statusOf is 0 without an error response.
func statusOf(err error) int {
	if response, ok := errors.AsType[*sr.ResponseError](err); ok {
		return response.StatusCode
	}
	return 0
}

// fetch returns known if the registry still has the same schema.
func (r *Registry) fetch(ctx context.Context, key Key, known *Schema) (*Schema, error) {
	if key.Subject == "" {
		return r.fetchByID(ctx, key.ID)
	}
	version, isPinned := r.config.Versions[key.Subject]
	if !isPinned {
		version = latest
	}
	found, err := r.fetchVersion(ctx, key.Subject, version)
	if err != nil {
		return nil, err
	}
	if known != nil && known.ID == found.ID && reflect.DeepEqual(known.source, found.Schema) {
		return known, nil
	}
	return r.compile(ctx, found)
}

// fetchByID compiles only what Schema.Frames needs.
func (r *Registry) fetchByID(ctx context.Context, id int) (*Schema, error) {
	found, err := r.client.SchemaByID(ctx, id)
	switch {
	case err != nil:
		return nil, err
	case found.Schema == "":
		return nil, errNotASchema
	case found.Type != sr.TypeAvro || r.config.AvroInput != settings.AvroFromBinary:
		return &Schema{ID: id}, nil
	default:
		found.SchemaRuleSet = nil // The application has applied the rules.
		return r.compile(ctx, sr.SubjectSchema{ID: id, Schema: found})
	}
}

func (r *Registry) compile(ctx context.Context, found sr.SubjectSchema) (*Schema, error) {
	var references []reference
	if err := r.fetchReferences(ctx, found.References, &references, 0); err != nil {
		return nil, err
	}
	schema, err := newSchema(found, references, r.config.AvroInput)
	if err != nil {
		return nil, unusableError{err}
	}
	return schema, nil
}

func (r *Registry) fetchVersion(ctx context.Context, subject string, version int) (sr.SubjectSchema, error) {
	found, err := r.client.SchemaByVersion(ctx, subject, version)
	if err == nil && (found.Schema.Schema == "" || found.ID <= 0) {
		err = errNotASchema
	}
	return found, err
}

// reference is a schema that another refers to.
type reference struct {
	sr.SchemaReference

	text string
}

// fetchReferences appends each schema once, after its own references.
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
			return unusableError{fmt.Errorf("it refers to version %d of subject %.255q, which does not exist", to.Version, to.Subject)}
		}
		if err == nil {
			err = r.fetchReferences(ctx, found.References, all, depth+1)
		}
		if err != nil {
			return err
		}
		*all = append(*all, reference{to, found.Schema.Schema})
	}
	return nil
}

// isNotFound needs the registry's own error code, because a proxy may answer 404 during an outage.
func isNotFound(err error) bool {
	response, ok := errors.AsType[*sr.ResponseError](err)
	return ok && slices.Contains([]int{sr.ErrSubjectNotFound.Code, sr.ErrVersionNotFound.Code, sr.ErrSchemaNotFound.Code}, response.ErrorCode)
}

// explain returns nil for nil.
func (r *Registry) explain(key Key, err error) *problem.Problem {
	if err == nil {
		return nil
	}
	name := fmt.Sprintf("subject %.255q", key.Subject)
	if version, isPinned := r.config.Versions[key.Subject]; isPinned {
		name = fmt.Sprintf("version %d of %s", version, name)
	} else if key.Subject == "" {
		name = "the schema of a framed payload" // Its id is a part of the payload.
	}
	if isNotFound(err) {
		return problem.WithCode(problem.SubjectMissing, fmt.Errorf("the schema registry does not have %s", name))
	}
	if unusable, ok := errors.AsType[unusableError](err); ok {
		return problem.WithCode(problem.SchemaUnusable, fmt.Errorf("the schema of %s cannot be used: %.300s", name, unusable.Error()))
	}
	p := explainRequest(err)
	return problem.WithCode(p.Code, fmt.Errorf("read %s: %w", name, p.Err), p.Details...)
}

func explainRequest(err error) *problem.Problem {
	if p := secret.HTTPProblem(err); p != nil {
		return p
	}
	switch status := statusOf(err); {
	case status == 0:
		return problem.WithCode(problem.NotARegistry, errors.New("the response is incomplete, or not that of a schema registry: check the path of schemaRegistry.url"))
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		return problem.WithCode(problem.AuthenticationFailed, fmt.Errorf("the schema registry answers %d", status))
	case status == http.StatusTooManyRequests || status == http.StatusRequestTimeout || status >= http.StatusInternalServerError:
		return problem.WithCode(problem.Unreachable, fmt.Errorf("the schema registry answers %d", status))
	default:
		return problem.WithCode(problem.NotARegistry, fmt.Errorf("the server answers %d: check scheme and path of schemaRegistry.url", status))
	}
}
