package settings

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/yaml"
)

// Replay configures `relayfleet replay`, under the key replay of a settings file. A relay refuses
// such a file.
type Replay struct {
	// Name and UID are those of the OutboxReplay; its namespace is the fleet's.
	Name string `json:"name,omitempty"`
	UID  string `json:"uid,omitempty"`

	Selection ReplaySelection `json:"selection"`
	// Execute is false for a dry run.
	Execute bool `json:"execute,omitempty"`
	// Republish selects SENT rows instead of FAILED ones.
	Republish bool `json:"republish,omitempty"`
	// Discard moves the rows into the audit table instead of queueing them.
	Discard bool `json:"discard,omitempty"`
	// MarkFailed selects waiting rows, and marks them as FAILED. It needs Selection.Topics.
	MarkFailed bool `json:"markFailed,omitempty"`
	// Reason and RequestedBy go into the audit table.
	Reason      string `json:"reason"`
	RequestedBy string `json:"requestedBy"`
	// RowsPerSecond limits the rate of changes, from 1 to 100000. The default is 500.
	RowsPerSecond int `json:"rowsPerSecond,omitempty"`
}

// ReplaySelection selects the rows that match all of its set fields.
type ReplaySelection struct {
	// FailedBefore is the end of the time range, on the database's clock. It is required.
	FailedBefore time.Time `json:"failedBefore"`
	// IDs selects rows by primary key, and Keys by event key. An empty list selects all.
	IDs  []string `json:"ids,omitempty"`
	Keys []string `json:"keys,omitempty"`
	// ErrorPattern is a LIKE pattern for the recorded error.
	ErrorPattern string `json:"errorPattern,omitempty"`
	// Limit is the maximum number of rows, from 1 to 10000000. The default is 100000.
	Limit int64 `json:"limit,omitempty"`
	// Topics selects events by topic. An empty list selects all.
	Topics []string `json:"topics,omitempty"`
	// Since is the start of the time range. Zero means no lower bound.
	Since time.Time `json:"since,omitzero"`
}

const (
	defaultReplayLimit   = 100_000
	defaultRowsPerSecond = 500
)

// EffectiveLimit is Limit or its default.
func (s ReplaySelection) EffectiveLimit() int64 {
	if s.Limit == 0 {
		return defaultReplayLimit
	}
	return s.Limit
}

// EffectiveRate is RowsPerSecond or its default.
func (r Replay) EffectiveRate() int {
	if r.RowsPerSecond == 0 {
		return defaultRowsPerSecond
	}
	return r.RowsPerSecond
}

// Request is the replay's idempotency key in the audit table. It must not change between versions
// or when a cluster is rebuilt.
func (r Replay) Request(fleet Fleet) []byte {
	r.Selection.IDs, r.Selection.Keys = sorted(r.Selection.IDs), sorted(r.Selection.Keys)
	r.Selection.Topics = sorted(r.Selection.Topics)
	r.Selection.Since, r.Selection.FailedBefore = r.Selection.Since.UTC(), r.Selection.FailedBefore.UTC()
	fields := []any{fleet.Namespace, r.Name, fleet.Name, r.Selection, r.Republish, r.Reason, r.RequestedBy}
	if r.Discard {
		fields = append(fields, "discard")
	}
	if r.MarkFailed {
		fields = append(fields, "markFailed")
	}
	// Encoding cannot fail: these are strings, numbers and a time within bounds.
	data, _ := json.Marshal(fields) //nolint:errchkjson // See above.
	sum := sha256.Sum256(data)
	return sum[:]
}

func sorted(values []string) []string {
	values = slices.Clone(values)
	slices.Sort(values)
	return values
}

// RecordsFailed says whether the table can record FAILED, so that there is something
// to replay.
func (s Settings) RecordsFailed() bool { return s.withDefaults().TableMapping().RecordsFailed() }

// RepublishLimit returns a note for the user that says which events cannot be published again. It
// is empty if there is no such limit.
func (s Settings) RepublishLimit() string {
	switch retention := s.withDefaults().Retention; {
	case retention.Policy != RetentionDelete:
		return ""
	case retention.SentSeconds == 0:
		return "relays delete published rows of this table at once, so they cannot be published again: " +
			"to keep rows, set retention.sentSeconds"
	default:
		return fmt.Sprintf("relays keep published rows for %d seconds (retention.sentSeconds), so older events cannot be published again",
			retention.SentSeconds)
	}
}

// withReplay is a relay's settings file with the key replay.
type withReplay struct {
	Settings `json:",inline"`
	Replay   *Replay `json:"replay"`
}

// ParseReplay decodes and validates the content of a settings file with the key replay.
func ParseReplay(data []byte) (Settings, Replay, error) {
	var file withReplay
	if err := decode(data, &file); err != nil {
		return Settings{}, Replay{}, fmt.Errorf("parse settings: %w", err)
	}
	if file.Replay == nil {
		return Settings{}, Replay{}, errors.New("settings: replay: is required")
	}
	s := file.withDefaults()
	if err := errors.Join(s.Fleet.checkNamespace(), s.validate(), file.Replay.Validate()); err != nil {
		return Settings{}, Replay{}, fmt.Errorf("settings: %w", err)
	}
	s.hash = Hash(data)
	return s, *file.Replay, nil
}

// RenderReplay writes a file that ParseReplay reads.
func RenderReplay(s Settings, r Replay) ([]byte, error) {
	s.Version = Version
	data, err := yaml.Marshal(withReplay{s, &r})
	if err != nil {
		return nil, fmt.Errorf("render settings: %w", err)
	}
	return data, nil
}

// Validate returns every problem at once, each with the path of its key.
func (r Replay) Validate() error {
	var p problems
	s := r.Selection
	year := s.FailedBefore.Year()
	p.check(!s.FailedBefore.IsZero() && year > 0 && year < 10000, "replay.selection.failedBefore",
		"is required: a time, such as 2026-12-01T10:00:00Z")
	isValidRange := s.Since.Year() > 0 && s.Since.Before(s.FailedBefore)
	p.check(s.Since.IsZero() || isValidRange, "replay.selection.since", "must be before the end of the selection")
	p.check(!slices.Contains(s.Topics, ""), "replay.selection.topics",
		"has an empty name: write the fleet's topic for events that name none")
	p.check(!r.MarkFailed || len(s.Topics) > 0, "replay.selection.topics", "is required with markFailed: name the wrong topic")
	hasOtherAction := r.Discard || r.Republish
	p.check(!r.MarkFailed || !hasOtherAction, "replay.markFailed", "cannot be combined with discard or republish")
	between(&p, "replay.selection.limit", s.EffectiveLimit(), 1, 10_000_000)
	between(&p, "replay.rowsPerSecond", r.EffectiveRate(), 1, 100_000)
	p.check(!r.Discard || !r.Republish, "replay.discard", "cannot be combined with republish: only FAILED events can be discarded")
	// A discard needs a reason that is more than spaces. The next check reports an empty one.
	p.check(!r.Discard || r.Reason == "" || strings.TrimSpace(r.Reason) != "", "replay.reason", "is blank: say why")
	p.check(r.Reason != "", "replay.reason", "is required: say why")
	p.check(r.RequestedBy != "", "replay.requestedBy", "is required: name the requester")
	for _, text := range slices.Concat(s.IDs, s.Keys, s.Topics, []string{s.ErrorPattern, r.Reason, r.RequestedBy}) {
		if strings.ContainsRune(text, 0) {
			p.check(false, "replay", "a text has a NUL character, which no column of a table can hold: leave it out")
			break
		}
	}
	return errors.Join(p...)
}
