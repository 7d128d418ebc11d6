// Package settings defines, defaults and validates the configuration of a relay. The operator
// renders it as a file, the relay reads that file, and the store and the publisher use its types.
//
// Unknown keys are refused, because ignoring them would silently drop a feature. The file holds no
// credentials, only the paths of files that do.
package settings

import (
	"crypto/sha256"
	"fmt"
	"time"

	"sigs.k8s.io/yaml"
)

// Version is the version of the format.
const Version = 2

// Settings is the whole file. Durations are whole seconds with the unit in the
// key, as in the resource.
type Settings struct {
	// Version is the version of the file format. Set it to 2. Default: required.
	Version int `json:"version"`
	// Fleet identifies the relays that share the table. Without it, relays count as one fleet if they
	// publish to the same destination.
	Fleet Fleet `json:"fleet"`
	// Table is the outbox table, spelled exactly as in PostgreSQL's catalog. Default: required.
	Table Table `json:"table"`
	// Topic is the topic for rows that do not specify their own. It is required unless
	// topicFrom.template or the preset gives every row a topic.
	Topic string `json:"topic,omitempty"`
	// TopicFrom derives the topic from each row. Set one of its keys. Default: mapping.columns.topic.
	TopicFrom TopicFrom `json:"topicFrom,omitzero"`
	// Destination guards against publishing the table to another cluster or topic by accident.
	Destination Destination `json:"destination,omitzero"`
	// LeaseDurationSeconds is how long a claim is valid, from 5 to 3600. Default: 30.
	LeaseDurationSeconds int `json:"leaseDurationSeconds,omitempty"`
	// BatchSize is the maximum number of rows per claim, from 1 to 10000. Default: 1000; 500 with
	// claims in rows.
	BatchSize int `json:"batchSize,omitempty"`
	// MaxClaimSeconds limits how long a claim is renewed. It must be between the lease and 7200.
	// Default: 120 (four times the lease).
	MaxClaimSeconds int `json:"maxClaimSeconds,omitempty"`
	// MaxBytesInFlight limits the payload bytes that a relay holds, from 1048576 to 1073741824.
	// Default: 33554432 (32 MiB).
	MaxBytesInFlight int64 `json:"maxBytesInFlight,omitempty"`
	// MaxEventsPerSecond is the rate limit for all relays of the table together, so give them all the
	// same value. The range is 1 to 10000000, or 0 for no limit. Default: no limit.
	MaxEventsPerSecond int `json:"maxEventsPerSecond,omitempty"`

	// Database configures the PostgreSQL connection. Set either uriFile, or host, name, usernameFile
	// and passwordFile. Default: required.
	Database Database `json:"database"`
	// Kafka configures the Kafka connection. Default: required.
	Kafka Kafka `json:"kafka"`
	// Mapping describes the table, as a preset with overrides.
	Mapping Mapping `json:"mapping,omitzero"`
	// SchemaRegistry enables Confluent's wire format for values, with their registered schema.
	// Default: payloads are sent unchanged.
	SchemaRegistry *SchemaRegistry `json:"schemaRegistry,omitempty"`
	// Encoding writes keys and values the way a Kafka Connect converter does.
	Encoding Encoding `json:"encoding,omitzero"`
	// CloudEvents adds CloudEvents headers in binary mode. Default: none.
	CloudEvents *CloudEvents `json:"cloudEvents,omitempty"`
	// Tracing reads trace contexts from a column, and exports spans. Default: off.
	Tracing *Tracing `json:"tracing,omitempty"`
	// Delivery is the delivery guarantee. ExactlyOnce keeps a journal so that a crash causes no
	// duplicates, and requires claims by shard. Default: AtLeastOnce.
	Delivery Delivery `json:"delivery,omitempty"`
	// Ordering configures the order in which events are published.
	Ordering Ordering `json:"ordering,omitzero"`
	// Priority publishes urgent events first. It requires claims in rows, and cannot be combined with
	// ordering by key.
	Priority Priority `json:"priority,omitzero"`
	// Retry applies when the broker refuses a record. The event becomes FAILED once it has reached
	// both maxAttempts and maxAgeSeconds.
	Retry Retry `json:"retry,omitzero"`
	// Retention configures the deletion of published rows.
	Retention Retention `json:"retention,omitzero"`
	// WakeUp configures how a relay detects new rows.
	WakeUp WakeUp `json:"wakeUp,omitzero"`

	hash string
}

// TopicFrom derives each row's topic from a column or a template. Only one of them may be set.
type TopicFrom struct {
	// Column is the column with the topic. Rows with NULL go to the default topic.
	Column string `json:"column,omitempty"`
	// Template is a topic name in which each {column} is replaced by the row's value. A template
	// without placeholders sends all rows to one topic.
	Template string `json:"template,omitempty"`
}

// Table names the outbox verbatim, as in PostgreSQL's catalog.
type Table struct {
	Schema string `json:"schema"`
	Name   string `json:"name"`
}

// Retry configures the retries of an event whose record the broker refuses. An event is FAILED when
// attempts and age are both used up.
type Retry struct {
	// MaxAttempts is the number of attempts after which an event can become FAILED, from 1 to 1000.
	// Default: 10.
	MaxAttempts int `json:"maxAttempts,omitempty"`
	// BackoffSeconds is the delay after the first refusal, which doubles with each attempt. The range
	// is 1 to 86400. Default: 5.
	BackoffSeconds int `json:"backoffSeconds,omitempty"`
	// MaxBackoffSeconds caps the delay, and must be at least backoffSeconds. The range is 1 to 86400.
	// Default: 300, or backoffSeconds if that is larger.
	MaxBackoffSeconds int `json:"maxBackoffSeconds,omitempty"`
	// MaxAgeSeconds is how old an event must be to become FAILED, from 0 to 31536000. With 0, only
	// attempts count. Default: 86400.
	MaxAgeSeconds *int `json:"maxAgeSeconds,omitempty"`
}

// Lease returns LeaseDurationSeconds as a duration.
func (s Settings) Lease() time.Duration { return seconds(s.LeaseDurationSeconds) }

// Backoff returns BackoffSeconds as a duration.
func (r Retry) Backoff() time.Duration { return seconds(r.BackoffSeconds) }

// MaxBackoff returns MaxBackoffSeconds as a duration.
func (r Retry) MaxBackoff() time.Duration { return seconds(r.MaxBackoffSeconds) }

// MaxClaimDuration returns MaxClaimSeconds as a duration.
func (s Settings) MaxClaimDuration() time.Duration { return seconds(s.MaxClaimSeconds) }

// MaxAge returns MaxAgeSeconds, or its default, as a duration.
func (r Retry) MaxAge() time.Duration {
	if r.MaxAgeSeconds == nil {
		return seconds(defaultMaxAgeSeconds)
	}
	return seconds(*r.MaxAgeSeconds)
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }

// Parse decodes, defaults and validates the content of a settings file. The error names every
// problem at once, each with the path of its key.
func Parse(data []byte) (Settings, error) { return ParseWith(data, Overrides{}) }

// Render writes s as a file that Parse reads, with only the keys that are set.
// Equal settings render to equal bytes.
func Render(s Settings) ([]byte, error) {
	s.Version = Version
	data, err := yaml.Marshal(s)
	if err != nil {
		return nil, fmt.Errorf("render settings: %w", err)
	}
	return data, nil
}

// Hash identifies the content of a settings file by the first ten hex digits of its SHA-256.
func Hash(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data))[:10] }

// Hash is the Hash of the file that s was parsed from.
func (s Settings) Hash() string { return s.hash }
