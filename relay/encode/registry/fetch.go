package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const latest = -1

var (
	errNotASchema   = errors.New("the response is not a schema")
	errForbidden    = errors.New("the schema registry answers 403: check the permissions of the login in schemaRegistry.authentication")
	errLoginRefused = errors.New("the schema registry answers 401, and so refuses the login: check schemaRegistry.authentication")
	// errNoReference names both causes, because Karapace answers "not found" to a login that may not
	// read a subject.
	errNoReference = errors.New("which is missing or hidden from this login")
)

// unusableError says why a schema cannot be compiled.
type unusableError struct{ error }

func (e unusableError) Unwrap() error { return e.error }

// probe checks that the registry answers, with a request that needs no permission on a subject. If
// the registry lacks that endpoint, probe asks for a made-up subject, and accepts the registry's
// "not found" as success.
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

// statusOf returns the HTTP status of an error response, or 0 for any other error.
func statusOf(err error) int {
	if response, ok := errors.AsType[*sr.ResponseError](err); ok {
		return response.StatusCode
	}
	return 0
}

// answer is the registry's description of a schema.
type answer struct {
	ID         int                  `json:"id"`
	Version    int                  `json:"version"`
	Text       string               `json:"schema"`
	Type       sr.SchemaType        `json:"schemaType"`
	References []sr.SchemaReference `json:"references"`
	Rules      ruleSet              `json:"ruleSet"`
}

func (a answer) source() sr.Schema {
	return sr.Schema{Schema: a.Text, Type: a.Type, References: a.References}
}

// acceptAllProperties makes Confluent's registry include what older clients could not parse, such
// as encoding rules.
func acceptAllProperties(request *http.Request) error {
	request.Header.Set("Confluent-Accept-Unknown-Properties", "true")
	return nil
}

func (r *Registry) fetch(ctx context.Context, key Key) (*Schema, error) {
	switch {
	case key.Subject == "":
		return r.fetchByID(ctx, key.ID)
	case key.ListsVersions:
		versions, err := r.client.SubjectVersions(ctx, key.Subject)
		if err != nil {
			return nil, err
		}
		return &Schema{versions: versions}, nil
	}
	version := r.versionOf(key)
	found, err := r.fetchVersion(ctx, key.Subject, version)
	if err != nil {
		return nil, err
	}
	if found.Rules.bindsWriters() {
		return nil, unusableError{ErrRules}
	}
	if key.IsScalar {
		if err := r.checkLaterRules(ctx, key); err != nil {
			return nil, err
		}
		return newScalarSchema(found)
	}
	compiled, err := r.compile(ctx, found.ID, found.source())
	if err != nil {
		return nil, err
	}
	schema := *compiled
	schema.version = found.Version
	hasEarlier := version == latest && found.Version > 1
	// Payloads may fall back to an earlier version, unless the schema has migration rules or the
	// payloads are binary Avro.
	schema.AllowsEarlier = hasEarlier && !found.Rules.has(migrationRules) && r.config.AvroInput != settings.AvroFromBinary
	if hasEarlier && schema.binaryAvro != nil {
		schema.NeedsPin, err = r.hasOtherVersions(ctx, key, found.Version)
		if err != nil {
			return nil, err
		}
	}
	return &schema, nil
}

func (r *Registry) versionOf(key Key) int {
	return cmp.Or(key.Version, r.config.Versions[key.Subject], latest)
}

// fetchByID fetches the schema of a payload that the application has framed. It compiles the schema
// only if Schema.Frames needs it to check binary Avro. That check is skipped if the schema has an
// encoding rule, such as encryption, because the payload is then no longer Avro.
func (r *Registry) fetchByID(ctx context.Context, id int) (*Schema, error) {
	found, err := r.fetchAnswer(ctx, fmt.Sprintf("/schemas/ids/%d", id))
	switch {
	case err != nil:
		return nil, err
	case found.Type != sr.TypeAvro || r.config.AvroInput != settings.AvroFromBinary || found.Rules.has(encodingRules):
		return &Schema{ID: id}, nil
	default:
		return r.compile(ctx, id, found.source())
	}
}

func (r *Registry) fetchVersion(ctx context.Context, subject string, version int) (answer, error) {
	name := "latest"
	if version != latest {
		name = strconv.Itoa(version)
	}
	found, err := r.fetchAnswer(ctx, "/subjects/"+url.PathEscape(subject)+"/versions/"+name)
	if err == nil && found.ID <= 0 {
		err = errNotASchema
	}
	return found, err
}

func (r *Registry) fetchAnswer(ctx context.Context, path string) (found answer, err error) {
	err = r.client.Do(ctx, http.MethodGet, path, nil, &found)
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return found, unusableError{fmt.Errorf("the registry's answer is larger than the limit of %d MiB", tooLarge.Limit>>20)}
	}
	if err == nil && found.Text == "" {
		err = errNotASchema
	}
	return found, err
}

// isNotFound reports whether the registry says that a subject, version or schema does not exist. It
// needs the registry's own error code, because a proxy may answer 404 during an outage.
func isNotFound(err error) bool {
	response, ok := errors.AsType[*sr.ResponseError](err)
	notFoundCodes := []int{sr.ErrSubjectNotFound.Code, sr.ErrVersionNotFound.Code, sr.ErrSchemaNotFound.Code}
	return ok && slices.Contains(notFoundCodes, response.ErrorCode)
}

// explain turns the error of a fetch into a problem that names the schema. It returns nil for nil.
func (r *Registry) explain(key Key, err error) *problem.Problem {
	if err == nil {
		return nil
	}
	name := fmt.Sprintf("subject %.255q", key.Subject)
	if version := r.versionOf(key); version != latest {
		name = fmt.Sprintf("version %d of %s", version, name)
	} else if key.Subject == "" {
		name = "the schema of a framed payload" // The id is payload data, which errors must not quote.
	}
	if isNotFound(err) {
		return problem.WithCode(problem.SubjectMissing,
			fmt.Errorf(problem.WhySchemaMissing, name))
	}
	if unusable, ok := errors.AsType[unusableError](err); ok {
		return problem.WithCode(problem.SchemaUnusable, fmt.Errorf(problem.WhySchemaUnusable+"%.300w", name, unusable))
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
		return problem.WithCode(problem.NotARegistry,
			errors.New("the response is incomplete, or not that of a schema registry: check the path of schemaRegistry.url"))
	case status == http.StatusForbidden:
		return problem.WithCode(problem.AuthenticationFailed, errForbidden)
	case status == http.StatusUnauthorized:
		return problem.WithCode(problem.AuthenticationFailed, errLoginRefused)
	case status == http.StatusTooManyRequests || status == http.StatusRequestTimeout || status >= http.StatusInternalServerError:
		return problem.WithCode(problem.Unreachable, fmt.Errorf("the schema registry answers %d", status))
	default:
		return problem.WithCode(problem.NotARegistry,
			fmt.Errorf("the server answers %d: check scheme and path of schemaRegistry.url", status))
	}
}
