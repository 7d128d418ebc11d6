package settings

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// maxIdentifier is PostgreSQL's limit for a name, in bytes: a longer one would
// be cut, and then name something else.
const maxIdentifier = 63

// maxClaimSeconds bounds MaxClaimSeconds.
const maxClaimSeconds = 7200

// keepOldDefaults tells the owner of a file of version 1, or of a manifest of v1alpha1, how to keep
// its meaning.
const keepOldDefaults = "keep the defaults that it had by adding those of these lines whose keys it lacks: " +
	"mapping: {preset: Relayfleet}, kafka: {compression: LZ4}, destination: {protect: false}"

// validate returns every problem at once, each with the path of its key.
func (s Settings) validate() error {
	var p problems
	if s.Version == 1 { // Its other problems would come from the defaults that differ.
		p.check(false, "version", "write 2 in place of 1, and %s", keepOldDefaults)
		return errors.Join(p...)
	}
	p.check(s.Version == Version, "version", "must be %d, not %d", Version, s.Version)
	p.identifier("table.schema", s.Table.Schema)
	p.identifier("table.name", s.Table.Name)
	p.topics(s)
	p.replaced(s.Destination.Replaces)
	between(&p, "leaseDurationSeconds", s.LeaseDurationSeconds, int(MinLease.Seconds()), 3600)
	between(&p, "batchSize", s.BatchSize, 1, 10000)
	between(&p, "maxClaimSeconds", s.MaxClaimSeconds, s.LeaseDurationSeconds, maxClaimSeconds)
	between(&p, "maxBytesInFlight", s.MaxBytesInFlight, 1<<20, 1<<30)
	p.rateLimit(s)
	p.database(s.Database)
	p.kafka(s.Kafka)
	p.transportSecurity(s)
	table := s.withKnownPreset().TableMapping()
	if s.Mapping.ByShard() {
		p.shards(s, table)
		table.Status = "" // A stray status must not cause an error for each claim column.
	}
	p.mapping(s.Mapping, table)
	p.behaviour(s, table)
	p.retry(s.Retry)
	p.records(s)
	p.encoding(s)
	return errors.Join(p...)
}

// withKnownPreset replaces an unknown preset with a valid one, so that validation does not report a
// further error for each column.
func (s Settings) withKnownPreset() Settings {
	if _, known := presets[s.Mapping.Preset]; !known {
		s.Mapping.Preset = PresetRelayfleet
	}
	return s
}

type problems []error

func (p *problems) check(ok bool, path, format string, args ...any) {
	if !ok {
		*p = append(*p, Problem{path, fmt.Sprintf(format, args...)})
	}
}

func between[T int | int64](p *problems, path string, value, low, high T) {
	p.check(value >= low && value <= high, path, "must be %d to %d, not %d", low, high, value)
}

func (p *problems) identifier(path, value string) {
	p.check(value != "", path, "is required")
	p.name(path, value)
}

// name checks that an optional name or status value fits PostgreSQL's limits for identifiers.
func (p *problems) name(path, value string) {
	p.check(len(value) <= maxIdentifier, path, "must be at most %d bytes long", maxIdentifier)
	p.check(!strings.ContainsRune(value, 0), path, "must not contain a NUL byte")
}

// maxTopic is Kafka's limit for a topic's name.
const maxTopic = 249

// topic checks a topic's name against Kafka's rules.
func (p *problems) topic(path, value string) {
	p.check(value != "", path, "is required")
	p.check(len(value) <= maxTopic, path, "must be at most %d characters long", maxTopic)
	p.check(value != "." && value != "..", path, "must not be %q", value)
	p.topicCharacters(path, value)
}

func (p *problems) topicCharacters(path, value string) {
	legal := func(r rune) bool {
		isLower := r >= 'a' && r <= 'z'
		isUpper := r >= 'A' && r <= 'Z'
		return isLower || isUpper || strings.ContainsRune("0123456789._-", r)
	}
	p.check(!strings.ContainsFunc(value, func(r rune) bool { return !legal(r) }), path,
		"may contain only letters, digits, '.', '_' and '-'")
}

func (p *problems) servers(path string, servers []string) {
	p.check(len(servers) > 0, path, "is required: at least one host:port")
	p.check(len(servers) <= 20, path, "must have at most 20 entries")
	for i, address := range servers {
		advice := ""
		if strings.Contains(address, ",") {
			advice = ": write one broker in each item of the list"
		}
		p.check(len(address) <= maxServer && server.MatchString(address), fmt.Sprintf("%s[%d]", path, i),
			"must be host:port, not %q%s", address, advice)
	}
}

// server matches a name, IPv4 address or bracketed IPv6 address with a port. The CRD has the same
// pattern.
var server = regexp.MustCompile(`^([a-zA-Z0-9]([a-zA-Z0-9._-]*[a-zA-Z0-9])?|[[][0-9a-fA-F:.]+[]]):` +
	`([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])$`)

// maxServer is the longest broker address: a host name of 255 characters and its port.
const maxServer = 261

func (p *problems) rateLimit(s Settings) {
	if s.MaxEventsPerSecond == 0 {
		return
	}
	between(p, "maxEventsPerSecond", s.MaxEventsPerSecond, 1, 10_000_000)
	p.check(s.Database.Pooling != PoolingTransaction, "maxEventsPerSecond",
		"relays share the rate limit through session locks, which database.pooling Transaction cannot hold: "+
			"connect directly or through a pooler in session mode")
}

func (p *problems) retry(r Retry) {
	between(p, "retry.maxAttempts", r.MaxAttempts, 1, 1000)
	between(p, "retry.backoffSeconds", r.BackoffSeconds, 1, 86400)
	between(p, "retry.maxBackoffSeconds", r.MaxBackoffSeconds, 1, 86400)
	p.check(r.MaxBackoffSeconds >= r.BackoffSeconds, "retry.maxBackoffSeconds",
		"must not be less than retry.backoffSeconds (%d)", r.BackoffSeconds)
	if r.MaxAgeSeconds != nil {
		between(p, "retry.maxAgeSeconds", *r.MaxAgeSeconds, 0, 31536000)
	}
}

// behaviour checks delivery, ordering, priority, retention and wake-up against each other.
func (p *problems) behaviour(s Settings, m TableMapping) {
	oneOf(p, "delivery", s.Delivery, AtLeastOnce, ExactlyOnce)
	p.check(s.Delivery != ExactlyOnce || m.ByShard(), "delivery",
		"ExactlyOnce needs claims by shard, because the next owner of a shard repeats its unfinished batch: "+
			"use a table without a status column, such as preset Queue, or leave delivery out")
	p.ordering(s, m)
	if s.Priority.Enabled {
		between(p, "priority.oldestPercent", s.Priority.OldestPercent, 1, 50)
	} else {
		p.check(s.Priority.OldestPercent == 0, "priority.oldestPercent", "is only for priority.enabled true")
	}
	p.features(m, s.Ordering.Mode == OrderKey, s.Priority.Enabled, s.Retention.Statuses)
	p.retention(s)
	oneOf(p, "wakeUp.mode", s.WakeUp.Mode, WakeUpAuto, WakeUpPoll, WakeUpNotify)
	if s.WakeUp.Mode == WakeUpNotify {
		p.identifier("wakeUp.channel", s.WakeUp.Channel)
		p.check(s.Database.Pooling != PoolingTransaction, "wakeUp.mode",
			"Notify contradicts database.pooling Transaction: such a pooler does not forward notifications")
	} else {
		p.check(s.WakeUp.Channel == "", "wakeUp.channel", "is only for wakeUp.mode Notify")
	}
}

// chooseOrder asks for ordering.mode where it has no default. The CRD has the same text.
const chooseOrder = "is required with claims in rows: write Key to keep each key's events in order, " +
	"although a scheduled, retried or FAILED event then holds up its key, or None to let them overtake each other"

func (p *problems) ordering(s Settings, m TableMapping) {
	if s.Ordering.Mode == "" {
		p.check(false, "ordering.mode", chooseOrder)
		return
	}
	oneOf(p, "ordering.mode", s.Ordering.Mode, OrderNone, OrderKey, OrderTable)
	if s.Ordering.IsOn() {
		oneOf(p, "ordering.onFailed", s.Ordering.OnFailed, Halt, Skip)
	} else {
		p.check(s.Ordering.OnFailed == "", "ordering.onFailed", "is only for ordering.mode Key or Table")
	}
	if !m.ByShard() {
		p.check(s.Ordering.Mode != OrderKey || s.Mapping.hasRisingColumn(), "ordering.mode",
			"Key needs a number that rises with every insert: map mapping.columns.sequence")
		p.check(!s.Ordering.OrdersTable(), "ordering.mode",
			"Table needs claims by shard, because one relay must own all rows: "+
				"use a table without a status column, such as preset Queue, or choose Key")
	}
}

// hasRisingColumn reports whether a mapped column increases with every insert. The presets Token
// and Debezium have random ids, so they need a sequence column.
func (m Mapping) hasRisingColumn() bool {
	sequence := m.Columns.Sequence
	switch m.Preset {
	case PresetToken:
		return sequence != nil && *sequence != ""
	case PresetDebezium:
		return sequence == nil || *sequence != ""
	default:
		return true
	}
}

func (p *problems) retention(s Settings) {
	r := s.Retention
	oneOf(p, "retention.policy", r.Policy, RetentionKeep, RetentionDelete)
	if r.Policy != RetentionDelete {
		p.check(r.SentSeconds == 0 && len(r.Statuses) == 0, "retention", "sentSeconds and statuses are only for policy Delete")
		return
	}
	if r.SentSeconds != 0 {
		between(p, "retention.sentSeconds", r.SentSeconds, 60, 31536000)
	}
	p.check(len(r.Statuses) > 0 || s.Mapping.ByShard() || s.Mapping.Preset != PresetStatusCodes, "retention.statuses",
		"is required with preset StatusCodes: SENT (2) rows are not consumed yet; write [\"4\"] to delete consumed rows")
	p.deletable(r.Statuses)
}

func (p *problems) deletable(statuses []string) {
	const path = "retention.statuses"
	p.check(len(statuses) <= 5, path, "must have at most 5 entries")
	for i, status := range statuses {
		entry := fmt.Sprintf("%s[%d]", path, i)
		p.identifier(entry, status)
		p.check(!slices.Contains(statuses[:i], status), entry, "%q is there twice", status)
	}
}

// Supports returns an error if the table cannot provide the requested features: ordering by key,
// priorities, or the deletion of rows with the given statuses. Parse includes the check.
func (m TableMapping) Supports(byKey, byPriority bool, deleted []string) error {
	var p problems
	p.features(m, byKey, byPriority, deleted)
	return errors.Join(p...)
}

func (p *problems) features(m TableMapping, byKey, byPriority bool, deleted []string) {
	p.check(!byKey || m.Key != "", "ordering.mode", "Key needs a key: map mapping.columns.key")
	if m.ByShard() {
		p.check(!byPriority, "priority.enabled", "is not available with claims by shard: "+useRows)
		p.check(len(deleted) == 0, "retention.statuses", "are not used with claims by shard: remove them")
		return
	}
	p.check(!byKey || !byPriority, "priority.enabled",
		"contradicts ordering.mode Key: an urgent event would overtake earlier ones of its key")
	p.check(!byPriority || m.Priority != "", "priority.enabled", "needs a column: map mapping.columns.priority")
	for _, status := range []string{m.Ready, m.InProgress, m.Failed} {
		p.check(status == "" || !slices.Contains(deleted, status), "retention.statuses",
			"rows with status %q are not done and must not be deleted", status)
	}
}
