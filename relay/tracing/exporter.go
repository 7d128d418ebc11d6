package tracing

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	collectorpb "go.opentelemetry.io/proto/slim/otlp/collector/trace/v1"
	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/slim/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	// queueSize is how many spans can wait for export. A full queue takes about 4 MB.
	queueSize       = 16_384
	spansPerRequest = 1000
	// linger is how long the exporter waits for more spans before it sends a partial request.
	linger                 = time.Second
	requestTimeout         = 10 * time.Second
	minBackoff, maxBackoff = time.Second, 30 * time.Second
	// maxRetryAfter caps the collector's Retry-After, so that a wrong header cannot stop exports for
	// good.
	maxRetryAfter = 5 * time.Minute
	// flushTimeout limits how long the last export can delay a shutdown.
	flushTimeout = time.Second
	tracesPath   = "/v1/traces"
	// failuresToReport is how many exports must fail in a row before the collector is reported as
	// failing. A restart or a brief overload causes fewer.
	failuresToReport = 3
)

// Config configures an Exporter. All fields but Fleet, Instance and Topic are required.
type Config struct {
	settings.Collector

	// Fleet and Instance name the service and its process.
	Fleet    settings.Fleet
	Instance string
	// Topic is the default topic, for events without their own.
	Topic string
	// Counted is called with the numbers of exported and dropped spans. Failed is called with the
	// error of a failed export or of rejected credential files.
	Counted func(exported, dropped int)
	Failed  func(error)
	// Judged receives the collector's health: OK after each successful export, and a problem after a
	// refused login or repeated failures.
	Judged func(code problem.Code, details []string)
}

// Exporter sends spans by OTLP over HTTP.
type Exporter struct {
	config Config
	client *http.Client
	queue  chan span
	// pending are the spans of the next request. Only Run uses them.
	pending []*tracepb.Span
	// retryAfter is the wait that the collector's last answer has asked for.
	retryAfter time.Duration
}

// New returns an exporter that starts with Run.
func New(c Config) *Exporter {
	c.URL = strings.TrimSuffix(strings.TrimRight(c.URL, "/"), tracesPath) + tracesPath
	client := secret.NewHTTPClient(secret.HTTPConfig{
		Section: "tracing.collector", TLS: c.TLS, Authentication: c.Authentication, Headers: c.Headers,
		Timeout: requestTimeout, ReloadFailed: c.Failed,
	})
	return &Exporter{config: c, client: client, queue: make(chan span, queueSize)}
}

// Run exports until ctx ends, and then tries briefly to export the rest.
func (e *Exporter) Run(ctx context.Context) {
	for backoff, failures := minBackoff, 0; ctx.Err() == nil; {
		e.gather(ctx)
		if err := e.export(ctx); err == nil {
			backoff, failures = minBackoff, 0
			e.config.Judged(problem.OK, nil)
		} else if ctx.Err() == nil {
			failures++
			e.reportFailure(err, failures)
			// Add an eighth to the collector's Retry-After, because Sleep's jitter can shorten a
			// wait by a tenth.
			_ = job.Sleep(ctx, max(backoff, e.retryAfter+e.retryAfter/8)) // The loop sees that ctx has ended.
			backoff = min(2*backoff, maxBackoff)
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
	defer cancel()
	for e.takeQueued(); len(e.pending) > 0 && e.export(ctx) == nil; {
		e.takeQueued()
	}
}

// CheckCredentials returns the reason why changed credential files were rejected, or nil. It tests
// them with an empty export, and may be called concurrently with Run.
func (e *Exporter) CheckCredentials(ctx context.Context) error {
	return secret.CheckHTTPCredentials(e.client, func() {
		if response, err := e.send(ctx, nil); err == nil {
			_ = response.Body.Close()
		}
	})
}

var errLoginRefused = errors.New("the collector refuses the login")

func (e *Exporter) reportFailure(err error, failuresInARow int) {
	e.config.Failed(err)
	switch {
	case errors.Is(err, errLoginRefused):
		e.config.Judged(problem.CollectorLoginRefused, nil)
	case failuresInARow >= failuresToReport:
		var details []string
		if cause, ok := errors.AsType[*problem.Problem](err); ok {
			details = cause.Details
		}
		e.config.Judged(problem.CollectorFailed, details)
	}
}

// gather waits for a first span, and then for a full request or the end of linger.
func (e *Exporter) gather(ctx context.Context) {
	var due <-chan time.Time
	for len(e.pending) < spansPerRequest {
		if due == nil && len(e.pending) > 0 {
			due = time.After(linger)
		}
		select {
		case s := <-e.queue:
			e.pending = append(e.pending, s.message())
		case <-due:
			return
		case <-ctx.Done():
			return
		}
	}
}

func (e *Exporter) takeQueued() {
	for len(e.queue) > 0 && len(e.pending) < spansPerRequest {
		s := <-e.queue
		e.pending = append(e.pending, s.message())
	}
}

// retriable are the statuses after which OTLP allows another try.
var retriable = []int{http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}

const protocolAdvice = "tracing.collector.url must be the endpoint for OTLP over HTTP, usually on port 4318, not that for gRPC"

// export sends the pending spans, and keeps them if a retry may succeed. Its error never quotes the
// response.
func (e *Exporter) export(ctx context.Context) error {
	status, body, err := e.post(ctx)
	switch found := secret.HTTPProblem(err); {
	case errors.Is(err, secret.ErrNotHTTP):
		return fmt.Errorf("%w; %s", found, protocolAdvice)
	case found != nil:
		return found
	case err != nil:
		return err
	}
	accepted := 0
	switch {
	case status/100 == 2:
		var response collectorpb.ExportTraceServiceResponse
		_ = proto.Unmarshal(body, &response) // Without a valid body, no span is named as rejected.
		accepted = len(e.pending) - int(min(max(response.GetPartialSuccess().GetRejectedSpans(), 0), int64(len(e.pending))))
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		err = fmt.Errorf("%w: it answers %d; check tracing.collector.authentication and headers", errLoginRefused, status)
	case status == http.StatusNotFound, status == http.StatusMethodNotAllowed, status == http.StatusUnsupportedMediaType:
		err = fmt.Errorf("the collector answers %d: %s", status, protocolAdvice)
	default:
		err = fmt.Errorf("the collector answers %d", status)
	}
	if !slices.Contains(retriable, status) {
		e.config.Counted(accepted, len(e.pending)-accepted)
		e.pending = nil
	}
	return err
}

func (e *Exporter) post(ctx context.Context) (status int, body []byte, err error) {
	body, err = proto.Marshal(e.request())
	if err != nil {
		return 0, nil, err
	}
	response, err := e.send(ctx, body)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = response.Body.Close() }()
	body, _ = io.ReadAll(response.Body) // The status is enough if the body cannot be read.
	e.retryAfter = parseRetryAfter(response.Header.Get("Retry-After"))
	return response.StatusCode, body, nil
}

func (e *Exporter) send(ctx context.Context, body []byte) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.config.URL, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/x-protobuf")
	return e.client.Do(request)
}

// parseRetryAfter takes a number of seconds or a date, and returns 0 for anything else.
func parseRetryAfter(header string) time.Duration {
	wait, _ := time.ParseDuration(header + "s")
	if date, err := http.ParseTime(header); err == nil {
		wait = time.Until(date)
	}
	return min(max(wait, 0), maxRetryAfter)
}

func (e *Exporter) request() *collectorpb.ExportTraceServiceRequest {
	service := "relayfleet"
	if e.config.Fleet.Name != "" {
		service = e.config.Fleet.Name + "-relay"
	}
	attributes := slices.DeleteFunc([]*commonpb.KeyValue{
		attribute("service.name", service),
		attribute("service.namespace", e.config.Fleet.Namespace),
		attribute("service.instance.id", e.config.Instance),
	}, func(a *commonpb.KeyValue) bool { return a.GetValue().GetStringValue() == "" })
	return &collectorpb.ExportTraceServiceRequest{ResourceSpans: []*tracepb.ResourceSpans{{
		Resource: &resourcepb.Resource{Attributes: attributes},
		ScopeSpans: []*tracepb.ScopeSpans{{
			Scope:     &commonpb.InstrumentationScope{Name: "relayfleet"},
			SchemaUrl: schemaURL,
			Spans:     e.pending,
		}},
	}}}
}
