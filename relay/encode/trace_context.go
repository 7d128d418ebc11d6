package encode

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/relayfleet/relayfleet/relay/event"
)

const traceParentHeader = "traceparent"

// A trace context above these limits is ignored. They are far above W3C's limits for baggage, which
// are 8 KiB and 64 members.
const maxTraceContextBytes, maxTraceContextFields = 64 << 10, 256

// addTraceContext adds the trace context from a column as headers, unless the event already has a
// traceparent. A malformed or oversized context is left out, because tracing must not fail an
// event.
func addTraceContext(e *event.Event, column string) {
	if column == "" || len(column) > maxTraceContextBytes || len(e.HeaderValue(traceParentHeader)) > 0 {
		return
	}
	fields := parseTraceContext(strings.TrimSpace(column))
	parent, hasParent := fields[traceParentHeader]
	isMalformed := hasParent && !traceParent.MatchString(parent)
	if isMalformed || len(fields) > maxTraceContextFields {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		// Copy only tracing headers, and only if the event's own header is missing or empty.
		if fields[name] != "" && propagationHeader.MatchString(name) && len(e.HeaderValue(name)) == 0 {
			setHeader(e, name, fields[name])
		}
	}
}

var (
	traceParent = regexp.MustCompile(`^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$`)
	// propagationHeader matches the names of the tracing headers of W3C, Zipkin, Jaeger, Datadog and
	// X-Ray.
	propagationHeader = regexp.MustCompile(
		`(?i)^(traceparent|tracestate|baggage|b3|uber-trace-id|x-amzn-trace-id|(x-b3|uberctx|x-datadog)-[\w-]+)$`,
	)
)

func parseTraceContext(text string) (fields map[string]string) {
	var inner string
	switch {
	case strings.HasPrefix(text, `"`) && json.Unmarshal([]byte(text), &inner) == nil: // A JSON column wraps text in quotes.
		return parseTraceContext(strings.TrimSpace(inner))
	case strings.HasPrefix(text, "{"):
		_ = json.Unmarshal([]byte(text), &fields) // Values that are not strings are ignored.
		return fields
	case traceParent.MatchString(text):
		return map[string]string{traceParentHeader: text}
	default:
		return parseProperties(text)
	}
}

// propertyEscapes undoes the escapes that Java's Properties.store writes for printable ASCII.
var propertyEscapes = strings.NewReplacer(`\=`, `=`, `\:`, `:`, `\#`, `#`, `\!`, `!`, `\ `, ` `, `\\`, `\`)

func parseProperties(text string) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		if name, value, found := strings.Cut(line, "="); found { // Comment lines are dropped later, as unknown headers.
			fields[strings.TrimSpace(name)] = propertyEscapes.Replace(strings.TrimSpace(value))
		}
	}
	return fields
}
