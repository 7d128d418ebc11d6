package settings

import (
	"maps"
	"slices"
)

// SchemaRegistry is a registry with Confluent's API.
type SchemaRegistry struct {
	// URL is the registry's http or https address, which may have a path. Default: required.
	URL string `json:"url"`
	// TLS configures TLS for an https URL.
	TLS *HTTPTLS `json:"tls,omitempty"`
	// Authentication configures basic or bearer authentication. It requires https, except on loopback.
	// Default: none.
	Authentication *HTTPAuthentication `json:"authentication,omitempty"`
	// Headers lists up to 10 headers to send with each request.
	Headers []HTTPHeader `json:"headers,omitempty"`
	// SubjectStrategy chooses an event's subject: TOPIC-value, the record name, or TOPIC-NAME.
	// Default: Topic.
	SubjectStrategy SubjectStrategy `json:"subjectStrategy,omitempty"`
	// RecordNameFrom provides the record name, which also selects the branch of a top-level Avro union
	// or a Protobuf message. Set one of its keys.
	RecordNameFrom *ValueSource `json:"recordNameFrom,omitempty"`
	// Versions pins at most 50 subjects to versions. Default: the latest version of each subject.
	Versions map[string]int `json:"versions,omitempty"`
	// AvroInput is what the application writes for an Avro subject. Binary requires versions. Default:
	// JSON.
	AvroInput AvroInput `json:"avroInput,omitempty"`
}

// SubjectStrategy corresponds to the subject name strategies of Confluent's serializers.
type SubjectStrategy string

// The subject strategies.
const (
	SubjectByTopic       SubjectStrategy = "Topic"
	SubjectByRecord      SubjectStrategy = "Record"
	SubjectByTopicRecord SubjectStrategy = "TopicRecord"
)

// Subject names the subject of a record's value.
func (s SubjectStrategy) Subject(topic, recordName string) string {
	switch s {
	case SubjectByRecord:
		return recordName
	case SubjectByTopicRecord:
		return topic + "-" + recordName
	default:
		return topic + ValueSubjectSuffix
	}
}

// AvroInput is the form of payloads whose subject has an Avro schema.
type AvroInput string

// The forms of Avro input.
const (
	AvroFromJSON   AvroInput = "JSON"
	AvroFromBinary AvroInput = "Binary"
)

// HasLogin reports whether requests to the registry carry credentials. Any custom header counts,
// because vendors use their own headers for API keys.
func (r SchemaRegistry) HasLogin() bool {
	hasClientCertificate := r.TLS != nil && r.TLS.CertificateFile != ""
	return r.Authentication != nil || len(r.Headers) > 0 || hasClientCertificate
}

// RequiredSubjects returns the subjects that are pinned, or that follow from the fleet's topic or a
// constant record name. A relay does not start without them.
func (r SchemaRegistry) RequiredSubjects(fleetTopic string, encoding Encoding) []string {
	subjects := slices.Collect(maps.Keys(r.Versions))
	hasName := r.RecordNameFrom != nil && r.RecordNameFrom.Value != ""
	if encoding.Key == KeyAvro && fleetTopic != "" {
		subjects = append(subjects, fleetTopic+KeySubjectSuffix)
	}
	switch {
	case encoding.Value == ValueAvroString && fleetTopic != "":
		subjects = append(subjects, fleetTopic+ValueSubjectSuffix)
	case encoding.Value != "":
	case r.SubjectStrategy == SubjectByRecord && hasName,
		r.SubjectStrategy == SubjectByTopicRecord && hasName && fleetTopic != "":
		subjects = append(subjects, r.SubjectStrategy.Subject(fleetTopic, r.RecordNameFrom.Value))
	case r.SubjectStrategy != SubjectByRecord && r.SubjectStrategy != SubjectByTopicRecord && fleetTopic != "":
		// The remaining strategy names the subject after the topic alone.
		subjects = append(subjects, r.SubjectStrategy.Subject(fleetTopic, ""))
	}
	slices.Sort(subjects)
	return slices.Compact(subjects)
}

// LacksPin reports whether payloads are binary Avro and a schema version is not pinned: either none
// at all, or not that of a required subject. Such payloads wait as soon as their subject has a
// second version.
func (r SchemaRegistry) LacksPin(fleetTopic string) bool {
	if r.AvroInput != AvroFromBinary {
		return false
	}
	isUnpinned := func(subject string) bool { return r.Versions[subject] == 0 }
	return len(r.Versions) == 0 || slices.ContainsFunc(r.RequiredSubjects(fleetTopic, Encoding{}), isUnpinned)
}

// CloudEvents has the attributes that a relay cannot take from a row by itself.
type CloudEvents struct {
	// Source is a URI or a relative reference, such as /shop/orders. Default: required.
	Source string `json:"source"`
	// TypeFrom provides the type attribute. Set one of its keys. Default: required.
	TypeFrom ValueSource `json:"typeFrom"`
}

// ValueSource takes a string for each event from a column, a header or a constant. Exactly one
// field is set.
type ValueSource struct {
	// Column is the column to read it from.
	Column string `json:"column,omitempty"`
	// Header is the event header to read it from.
	Header string `json:"header,omitempty"`
	// Value is a constant for all events.
	Value string `json:"value,omitempty"`
}

// Tracing says where trace contexts are, and where spans go.
type Tracing struct {
	// ContextColumn is a column with a W3C traceparent, a JSON object or Java properties, which relays
	// send as headers.
	ContextColumn string `json:"contextColumn,omitempty"`
	// Collector receives a span for each event with a sampled context. Default: no spans.
	Collector *Collector `json:"collector,omitempty"`
}

// Collector is a receiver of OTLP over HTTP.
type Collector struct {
	// URL is the OTLP/HTTP endpoint. Relays append /v1/traces if it is missing. Default: required.
	URL string `json:"url"`
	// TLS configures TLS for an https URL.
	TLS *HTTPTLS `json:"tls,omitempty"`
	// Authentication configures basic or bearer authentication. It requires https, except on loopback.
	// Default: none.
	Authentication *HTTPAuthentication `json:"authentication,omitempty"`
	// Headers lists up to 10 headers to send with each request.
	Headers []HTTPHeader `json:"headers,omitempty"`
}

// The roles of the extra columns that encoders read (see TableMapping.EncoderColumns).
const (
	RoleRecordName   = "record_name"
	RoleEventType    = "event_type"
	RoleTraceContext = "trace_context"
)

func (s Settings) encoderColumns() (columns []MappedColumn) {
	if r := s.SchemaRegistry; r != nil && r.RecordNameFrom != nil {
		columns = append(columns, MappedColumn{RoleRecordName, r.RecordNameFrom.Column})
	}
	if s.CloudEvents != nil {
		columns = append(columns, MappedColumn{RoleEventType, s.CloudEvents.TypeFrom.Column})
	}
	if s.Tracing != nil {
		columns = append(columns, MappedColumn{RoleTraceContext, s.Tracing.ContextColumn})
	}
	return slices.DeleteFunc(columns, func(c MappedColumn) bool { return c.Column == "" })
}
