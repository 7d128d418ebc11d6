package registry

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	requestTimeout = 4 * time.Second
	// failureServesFor is how long a failed read is cached before an event may cause another request.
	failureServesFor = 2 * time.Second
	// maxFailures bounds the memory if rows keep naming new subjects.
	maxFailures = 10_000
)

// Config configures a Registry. Topic and Encoding are optional.
type Config struct {
	settings.SchemaRegistry

	// Topic is the fleet's default topic, and Encoding says how it encodes keys and values.
	Topic    string
	Encoding settings.Encoding
	// MaxBackoff is the longest time between two attempts of an event.
	MaxBackoff time.Duration
	// Changed gets the registry's problem, or nil, at the first check and after each change. It must
	// not call the Registry.
	Changed func(*problem.Problem)
	// UsedEarlierVersion is called for each payload that is framed with an earlier version than the
	// latest. It may be nil.
	UsedEarlierVersion func()
	// FirstUsedEarlierVersion is called the first time that an earlier version of a subject is used.
	// It may be nil.
	FirstUsedEarlierVersion func(subject string, version int)
	// WaitsForPin is called with the remedy when the events of a subject begin to wait for a pinned
	// version. It may be nil, and must not call the Registry.
	WaitsForPin func(subject, remedy string)
	// ReloadFailed is called with the error when changed credential files are rejected.
	ReloadFailed func(error)
}

// Key names a schema: by its subject, or else by its id.
type Key struct {
	Subject string
	// Version is 0 for the version that the settings pin, or else the latest.
	Version int
	// ListsVersions asks for the numbers of the subject's versions that are not deleted, in place of a
	// schema.
	ListsVersions bool
	// IsScalar asks for a schema of one string or number (scalar.go).
	IsScalar bool
	ID       int
}

// Registry is a cache of schemas. It is safe for concurrent use.
type Registry struct {
	config   Config
	web      *http.Client
	client   *sr.Client
	required []string
	bare     bareTopics

	mu      sync.Mutex
	entries map[Key]*entry
	// compilations caches the compiled schemas by id.
	compilations map[int]*compilation
	// unpinned has the subjects whose events wait for a pinned version, and when one last did.
	unpinned map[string]time.Time
	// outage is the problem of the registry as a whole.
	outage *problem.Problem
	// hasWorked is set once a Check has found no problem.
	hasWorked bool
	// reported is the problem last passed to Config.Changed. It is valid only if isReported is set.
	reported   *problem.Problem
	isReported bool
}

// entry is the cached state of one Key: its schema, and the outcome of the latest fetch.
type entry struct {
	// schema is nil unless the registry has given a usable one.
	schema *Schema
	// wasFound is set if a read has ever given a schema.
	wasFound bool
	// wasUsedAsEarlier is set if the schema has framed a payload that the latest version refused.
	wasUsedAsEarlier bool
	// readAt is when the last read began, and problem its failure.
	readAt  time.Time
	problem *problem.Problem
	// failedAt is when the last read ended. refusedAt is when its problem last made an event wait.
	failedAt, refusedAt time.Time
}

// New returns a Registry with an empty cache. It sends no request.
func New(c Config) (*Registry, error) {
	web := secret.NewHTTPClient(secret.HTTPConfig{
		Section: "schemaRegistry", TLS: c.TLS, Authentication: c.Authentication, Headers: c.Headers,
		Timeout: requestTimeout, ReloadFailed: c.ReloadFailed,
	})
	client, err := sr.NewClient(sr.URLs(c.URL), sr.HTTPClient(web), sr.UserAgent("relayfleet"), sr.PreReq(acceptAllProperties))
	if err != nil {
		return nil, err
	}
	return &Registry{
		config:       c,
		web:          web,
		client:       client,
		required:     c.RequiredSubjects(c.Topic, c.Encoding),
		entries:      map[Key]*entry{},
		compilations: map[int]*compilation{},
		unpinned:     map[string]time.Time{},
	}, nil
}

// Failure says why there is no schema.
type Failure struct {
	*problem.Problem

	// IsOutage is set if the event is not to blame, and so waits without using up an attempt
	// (invariant 3 in doc.go).
	IsOutage bool
	// IsForbidden is set if a registry that works has answered 403 for this one schema.
	IsForbidden bool
	// MayBeHidden is set if the registry has answered "not found" for the schema or one of its
	// references, but the real cause may be a missing permission.
	MayBeHidden bool
}

// NoTime is the Failure for a batch that has run out of time to fetch schemas.
var NoTime = &Failure{
	Problem:  problem.WithCode(problem.Unreachable, errors.New("the batch has used up its time for reading schemas")),
	IsOutage: true,
}

// Read fetches a schema from the registry and updates the cache. It always returns either a schema
// or a failure.
func (r *Registry) Read(ctx context.Context, key Key, notBefore time.Time) (*Schema, *Failure) {
	r.read(ctx, key)
	if schema, failure := r.Cached(key, notBefore); schema != nil || failure != nil {
		return schema, failure
	}
	return nil, NoTime
}

// Cached returns the cached schema or failure of a read that began at or after notBefore, which may
// be zero. If both results are nil, the caller should call Read.
func (r *Registry) Cached(key Key, notBefore time.Time) (*Schema, *Failure) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch e := r.entries[key]; {
	case e != nil && e.hasSchemaSince(notBefore):
		return e.schema, nil
	case r.outage != nil:
		if e != nil && e.problem != nil {
			e.refusedAt = time.Now()
		}
		return nil, &Failure{Problem: r.outage, IsOutage: true}
	case e != nil && e.hasFailureSince(notBefore):
		isAbsent := e.problem.Code == problem.SubjectMissing || errors.Is(e.problem.Err, errNoReference)
		// Some registries answer "not found" if the client lacks permission. Suspect that if the
		// schema was found before, or if the relay uses a login.
		mayBeHidden := isAbsent && (e.wasFound || r.config.HasLogin())
		isHiddenSubject := mayBeHidden && key.Subject != "" // An unknown id, unlike a subject, may just be a bad payload.
		if isHiddenSubject || keepsEventsBack(key, e.problem) {
			e.refusedAt = time.Now()
			r.reportWaitingEvents(e.problem)
		}
		return nil, &Failure{
			Problem: e.problem, IsOutage: !isFinal(e.problem) || isHiddenSubject || slices.Contains(r.required, key.Subject),
			IsForbidden: errors.Is(e.problem.Err, errForbidden), MayBeHidden: mayBeHidden,
		}
	default:
		return nil, nil
	}
}

// hasSchemaSince reports whether the entry has a schema that a read at or after notBefore has
// confirmed. With a zero notBefore, any cached schema counts.
func (e *entry) hasSchemaSince(notBefore time.Time) bool {
	if e.schema == nil {
		return false
	}
	return notBefore.IsZero() || (e.problem == nil && !e.readAt.Before(notBefore))
}

// hasFailureSince reports whether the entry has a failure that is recent enough to reuse. A missing
// or unusable schema can fail an event, so that result must also come from a read at or after
// notBefore.
func (e *entry) hasFailureSince(notBefore time.Time) bool {
	if e.problem == nil || time.Since(e.failedAt) >= failureServesFor {
		return false
	}
	return !isFinal(e.problem) || !e.readAt.Before(notBefore)
}

// keepsEventsBack reports whether a failed lookup makes events wait. It does not if the encoder has
// a fallback: the event's own subject after an unknown id, or the next older version after an
// unusable one.
func keepsEventsBack(key Key, p *problem.Problem) bool {
	if key.Subject == "" {
		return !isFinal(p) && !errors.Is(p.Err, errForbidden)
	}
	isEarlierVersion := key.Version != 0 && !key.IsScalar
	return !isEarlierVersion || p.Code != problem.SchemaUnusable
}

// CountEarlierVersion counts a payload that was framed with the earlier version of this key.
func (r *Registry) CountEarlierVersion(key Key) {
	if r.config.UsedEarlierVersion != nil {
		r.config.UsedEarlierVersion()
	}
	if isFirstUse := r.markUsedAsEarlier(key); isFirstUse && r.config.FirstUsedEarlierVersion != nil {
		r.config.FirstUsedEarlierVersion(key.Subject, key.Version)
	}
}

func (r *Registry) markUsedAsEarlier(key Key) (isFirstUse bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.entries[key]; e != nil {
		isFirstUse = !e.wasUsedAsEarlier
		e.wasUsedAsEarlier = true
	}
	return isFirstUse
}

// isFinal reports whether a problem is the registry's verdict on a schema (missing or unusable), as
// opposed to a failed request.
func isFinal(p *problem.Problem) bool {
	return p.Code == problem.SubjectMissing || p.Code == problem.SchemaUnusable
}

func (r *Registry) read(ctx context.Context, key Key) {
	began := time.Now()
	schema, err := r.fetch(ctx, key)
	if ctx.Err() == nil {
		r.store(key, began, schema, err)
	}
}

func (r *Registry) store(key Key, began time.Time, schema *Schema, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := secret.HTTPProblem(err); p != nil {
		r.outage = p
		r.reportHealth()
	}
	if len(r.entries) >= maxFailures {
		r.forgetFailures(0)
	}
	if r.entries[key] == nil {
		r.entries[key] = &entry{}
	}
	if e := r.entries[key]; began.After(e.readAt) {
		e.readAt, e.problem, e.failedAt = began, r.explain(key, err), time.Now()
		if e.problem == nil || isFinal(e.problem) {
			e.schema, e.wasFound = schema, e.wasFound || schema != nil
		}
	}
}
