package v1beta1

// SchemaRegistry configures a registry with Confluent's API.
//
// +kubebuilder:validation:XValidation:rule="self.?subjectStrategy.orValue('Topic') == 'Topic' || has(self.recordNameFrom)",message="write recordNameFrom: the subject strategies Record and TopicRecord need the record's name"
// +kubebuilder:validation:XValidation:rule="!has(self.tls) || self.url.startsWith('https://')",message="tls is not used with http: write an https url, or leave tls out"
// +kubebuilder:validation:XValidation:rule="!has(self.authentication) || self.url.matches('^(https://|http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?(/|$))')",message="authentication would send its secret in clear text: write an https url"
// +kubebuilder:validation:XValidation:rule="!has(self.headers) || self.headers.all(h, !has(h.valueFrom)) || self.url.matches('^(https://|http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?(/|$))')",message="a header with valueFrom would send its secret in clear text: write an https url"
// +kubebuilder:validation:XValidation:rule="!has(self.headers) || !has(self.authentication) || self.headers.all(h, h.name.lowerAscii() != 'authorization')",message="write either authentication or the header Authorization"
// +kubebuilder:validation:XValidation:rule="self.?avroInput.orValue('JSON') != 'Binary' || has(self.versions) && size(self.versions) > 0",message="avroInput Binary needs versions: encoded Avro does not say which version wrote it, so pin the version that the application writes"
type SchemaRegistry struct {
	// url is the registry's address. It may have a path, such as Apicurio's
	// /apis/ccompat/v7.
	// +required
	URL HTTPURL `json:"url,omitempty"`

	// tls configures TLS for an https URL. Default: the image's CA bundle, and no client
	// certificate.
	// +optional
	TLS *HTTPTLS `json:"tls,omitempty"`

	// authentication configures basic or bearer authentication. Requires https, except on
	// loopback. Default: none.
	// +optional
	Authentication *HTTPAuthentication `json:"authentication,omitempty"`

	// headers are sent with each request, such as a tenant id or an API key.
	// +kubebuilder:validation:MaxItems=10
	// +kubebuilder:validation:XValidation:rule="self.all(h, self.exists_one(other, other.name.lowerAscii() == h.name.lowerAscii()))",message="write each header once: upper and lower case make the same name"
	// +listType=map
	// +listMapKey=name
	// +optional
	Headers []HTTPHeader `json:"headers,omitempty"`

	// subjectStrategy chooses an event's subject: TOPIC-value with Topic, the record name with
	// Record, and TOPIC-NAME with TopicRecord. Default: Topic.
	// +kubebuilder:validation:Enum=Topic;Record;TopicRecord
	// +optional
	SubjectStrategy string `json:"subjectStrategy,omitempty"`

	// recordNameFrom provides the record's name. It also selects the branch of a top-level
	// Avro union, and the message of a Protobuf file. Required with the strategies Record
	// and TopicRecord.
	// +optional
	RecordNameFrom *ValueSource `json:"recordNameFrom,omitempty"`

	// versions pins subjects to schema versions, which start at 1. Default: the latest version
	// of each subject.
	// +kubebuilder:validation:MaxProperties=50
	// +kubebuilder:validation:XValidation:rule="self.all(subject, self[subject] >= 1)",message="write versions of 1 or more; leave a subject out for its latest version"
	// +optional
	Versions map[string]int32 `json:"versions,omitempty"`

	// avroInput is what the application writes for an Avro subject: JSON, which relays encode,
	// or Binary, which they check and frame. Binary requires versions, because encoded Avro does
	// not identify its schema. Default: JSON.
	// +kubebuilder:validation:Enum=JSON;Binary
	// +optional
	AvroInput string `json:"avroInput,omitempty"`
}

// Encoding selects the converters of Kafka Connect whose bytes keys and values get. NULL stays
// NULL.
type Encoding struct {
	// key is Plain (StringConverter), JSON or JSONWithSchema (JsonConverter without and with
	// schemas), or Avro (version 1 of the subject TOPIC-key, unless schemaRegistry.versions pins
	// another). Changing it moves keys to other partitions. Default: like Plain, with a warning
	// if the registry has a key subject.
	// +kubebuilder:validation:Enum=Plain;JSON;JSONWithSchema;Avro
	// +optional
	Key string `json:"key,omitempty"`

	// value is Plain (unchanged, even with a registry), or sends the payload as one string:
	// JSONString or JSONStringWithSchema (JsonConverter without and with schemas), or AvroString
	// (subject TOPIC-value). Default: the registered schema with schemaRegistry, otherwise
	// Plain.
	// +kubebuilder:validation:Enum=Plain;JSONString;JSONStringWithSchema;AvroString
	// +optional
	Value string `json:"value,omitempty"`
}

// CloudEvents configures the attributes of CloudEvents 1.0.
type CloudEvents struct {
	// source is the source attribute: a URI or a relative reference, such as /shop/orders.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=500
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-zA-Z][a-zA-Z0-9+.-]*:|[-a-zA-Z0-9._~!$&()*+,;=@]*(/|$))([-a-zA-Z0-9._~!$&()*+,;=@:/?#]|%[0-9a-fA-F]{2})*$')",message="write a URI or a relative reference, such as /shop/orders, with %20 for a space"
	// +required
	Source string `json:"source,omitempty"`

	// typeFrom provides the type attribute. An event without a type becomes FAILED.
	// +required
	TypeFrom ValueSource `json:"typeFrom,omitzero"`
}

// ValueSource provides a text for each event.
//
// +kubebuilder:validation:XValidation:rule="[has(self.column), has(self.header), has(self.value)].exists_one(isSet, isSet)",message="write exactly one of column, header and value"
type ValueSource struct {
	// column is the column to read it from: text, uuid, a number or an enum.
	// +kubebuilder:validation:MinLength=1
	// +optional
	Column Name `json:"column,omitempty"`

	// header is the event header to read it from.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=249
	// +optional
	Header string `json:"header,omitempty"`

	// value is a constant for all events.
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=249
	// +optional
	Value string `json:"value,omitempty"`
}

// Tracing configures trace contexts and spans.
//
// +kubebuilder:validation:XValidation:rule="has(self.contextColumn) || has(self.collector)",message="write contextColumn, collector or both"
type Tracing struct {
	// contextColumn is a text, json or jsonb column with the trace context, which relays send as
	// headers. It can hold a W3C traceparent, a JSON object, or Java properties as in Debezium's
	// tracingspancontext. Default: the context in the event's own headers.
	// +kubebuilder:validation:MinLength=1
	// +optional
	ContextColumn Name `json:"contextColumn,omitempty"`

	// collector receives a span for each event with a sampled context, from its insert to
	// the broker's acknowledgement. Default: no spans.
	// +optional
	Collector *Collector `json:"collector,omitempty"`
}

// Collector is a receiver of OTLP over HTTP.
//
// +kubebuilder:validation:XValidation:rule="!has(self.tls) || self.url.startsWith('https://')",message="tls is not used with http: write an https url, or leave tls out"
// +kubebuilder:validation:XValidation:rule="!has(self.authentication) || self.url.matches('^(https://|http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?(/|$))')",message="authentication would send its secret in clear text: write an https url"
// +kubebuilder:validation:XValidation:rule="!has(self.headers) || self.headers.all(h, !has(h.valueFrom)) || self.url.matches('^(https://|http://(localhost|127([.][0-9]{1,3}){3}|[[]::1[]])(:[0-9]+)?(/|$))')",message="a header with valueFrom would send its secret in clear text: write an https url"
// +kubebuilder:validation:XValidation:rule="!has(self.headers) || !has(self.authentication) || self.headers.all(h, h.name.lowerAscii() != 'authorization')",message="write either authentication or the header Authorization"
type Collector struct {
	// url is the OTLP/HTTP endpoint, usually on port 4318. Relays append /v1/traces if it is
	// missing.
	// +required
	URL HTTPURL `json:"url,omitempty"`

	// tls configures TLS for an https URL. Default: the image's CA bundle, and no client
	// certificate.
	// +optional
	TLS *HTTPTLS `json:"tls,omitempty"`

	// authentication configures basic or bearer authentication. Requires https, except on
	// loopback. Default: none.
	// +optional
	Authentication *HTTPAuthentication `json:"authentication,omitempty"`

	// headers are sent with each request, such as a tenant id or an API key.
	// +kubebuilder:validation:MaxItems=10
	// +kubebuilder:validation:XValidation:rule="self.all(h, self.exists_one(other, other.name.lowerAscii() == h.name.lowerAscii()))",message="write each header once: upper and lower case make the same name"
	// +listType=map
	// +listMapKey=name
	// +optional
	Headers []HTTPHeader `json:"headers,omitempty"`
}
