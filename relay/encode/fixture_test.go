package encode

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"

	"github.com/relayfleet/relayfleet/relay/encode/registry"
	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// fixture is an encoder with a fake registry under a path. It is its own publisher.
type fixture struct {
	t        *testing.T
	fake     *srfake.Registry
	settings settings.Settings
	registry *registry.Registry
	encoder  *Encoder
	// status replaces the registry's answers unless it is 0.
	status, requests atomic.Int64
	unpinned         []string
	earlierVersions  int
	firstUses        []string
	// abortedPath is a part of the paths that get no response.
	abortedPath string
	health      problem.Code
	details     []string
	sent        []event.Event
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{t: t, fake: srfake.New()}
	t.Cleanup(f.fake.Close)
	upstream, err := url.Parse(f.fake.URL())
	require.NoError(t, err)
	proxy := http.StripPrefix("/apis/ccompat", httputil.NewSingleHostReverseProxy(upstream))
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.requests.Add(1)
		assert.Equal(t, http.MethodGet, r.Method, "relays never register")
		if status := f.status.Load(); status != 0 {
			http.Error(w, "the page of a proxy", int(status))
			return
		}
		if f.abortedPath != "" && strings.Contains(r.URL.Path, f.abortedPath) {
			panic(http.ErrAbortHandler)
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	f.settings = settings.Settings{Topic: "orders", SchemaRegistry: &settings.SchemaRegistry{
		URL: front.URL + "/apis/ccompat/", SubjectStrategy: settings.SubjectByTopic, AvroInput: settings.AvroFromJSON,
	}}
	return f
}

// start returns the error of the first check.
func (f *fixture) start() (err error) {
	f.t.Helper()
	f.registry, err = registry.New(registry.Config{
		SchemaRegistry: *f.settings.SchemaRegistry, Encoding: f.settings.Encoding, Topic: f.settings.Topic,
		WaitsForPin:        func(subject, _ string) { f.unpinned = append(f.unpinned, subject) },
		UsedEarlierVersion: func() { f.earlierVersions++ },
		FirstUsedEarlierVersion: func(subject string, version int) {
			f.firstUses = append(f.firstUses, fmt.Sprint(subject, " ", version))
		},
		Changed: func(p *problem.Problem) {
			f.health, f.details = problem.OK, nil
			if p != nil {
				f.health, f.details = p.Code, p.Details
			}
		},
	})
	require.NoError(f.t, err)
	f.encoder = New(f.settings, f.registry)
	return f.registry.Check(f.t.Context())
}

func (f *fixture) seed(subject string, version, id int, kind sr.SchemaType, text string, references ...sr.SchemaReference) {
	f.fake.SeedSchema(subject, version, id, sr.Schema{Schema: text, Type: kind, References: references})
}

// send uses the encoder as a worker of the pipeline does.
func (f *fixture) send(b event.Batch) (outcomes []event.Outcome) {
	defer func() { f.encoder.Release(outcomes) }()
	b, mayPublish := f.encoder.Encode(f.t.Context(), b, event.NewDeadline(time.Now().Add(time.Minute)))
	if !mayPublish {
		return slices.Repeat([]event.Outcome{{Kind: event.Unsent}}, len(b.Events))
	}
	f.sent = slices.Clone(b.Events)
	for i := range f.sent {
		f.sent[i].Payload = slices.Clone(f.sent[i].Payload)
		outcomes = append(outcomes, event.Outcome{Kind: event.Published})
		if f.sent[i].Refusal != nil {
			outcomes[i] = *f.sent[i].Refusal
		}
	}
	return outcomes
}

func (f *fixture) publish(events ...event.Event) []event.Outcome {
	f.t.Helper()
	before := slices.Clone(events)
	outcomes := f.send(event.Batch{Events: events})
	require.Equal(f.t, before, events, "the store's events have changed")
	return outcomes
}

func (f *fixture) requireValue(e event.Event, value string) {
	f.t.Helper()
	require.Equal(f.t, []event.Outcome{{Kind: event.Published}}, f.publish(e))
	require.Equal(f.t, value, string(f.sent[0].Payload))
}

func (f *fixture) requireFailed(e event.Event, reason string) {
	f.t.Helper()
	outcome := f.publish(e)[0]
	require.Equal(f.t, event.PermanentError, outcome.Kind, outcome.Reason)
	require.Contains(f.t, outcome.Reason, reason)
	require.NotContains(f.t, outcome.Reason, "77", "a value")
}

func requireWaits(t *testing.T, o event.Outcome, usesAttempt bool) {
	t.Helper()
	require.Equal(t, event.RetriableError, o.Kind, o.Reason)
	require.Equal(t, usesAttempt, o.RetryAfter == 0, o.Reason)
}

func payload(text string) event.Event { return event.Event{ID: "1", Payload: []byte(text)} }

func named(recordName, text string) event.Event {
	return event.Event{ID: "1", Payload: []byte(text), EncoderValues: []string{recordName}}
}
