package report

import (
	"encoding/json"
	"fmt"
)

const (
	// MaxSample limits the number of ids in Replay.Sample, and MaxSampleBytes their size as JSON.
	MaxSample      = 20
	MaxSampleBytes = 2000
)

// Replay is the progress of an OutboxReplay. The final value is the pod's termination message.
type Replay struct {
	// Selected, Replayed and Skipped count rows; nil is not known yet.
	Selected *int64 `json:"selected,omitempty"`
	Replayed *int64 `json:"replayed,omitempty"`
	Skipped  *int64 `json:"skipped,omitempty"`
	// FailedAgain and Pending count the replayed rows that were FAILED, or not published yet, when the
	// replay last looked.
	FailedAgain *int64 `json:"failedAgain,omitempty"`
	Pending     *int64 `json:"pending,omitempty"`
	// Sample has the ids of the first selected rows.
	Sample []string `json:"sample,omitempty"`
	// Waiting is the cause if the replay cannot proceed.
	Waiting *Health `json:"waiting,omitempty"`
	// Done is set when the replay or dry run has finished.
	Done bool `json:"done,omitempty"`
}

// Sampled returns the first ids, as many as fit into Replay.Sample.
func Sampled(ids []string) []string {
	bytes := 0
	for i, id := range ids {
		sent, _ := json.Marshal(id) // Encoding a string cannot fail.
		bytes += len(sent)
		if i == MaxSample || bytes > MaxSampleBytes {
			return ids[:i]
		}
	}
	return ids
}

// EncodeReplay renders r as a termination message. It fails above MaxBytes, where Kubernetes would
// truncate the message.
func EncodeReplay(r Replay) ([]byte, error) {
	data, err := json.Marshal(r)
	if err == nil && len(data) > MaxBytes {
		err = fmt.Errorf("%d bytes are more than %d", len(data), MaxBytes)
	}
	if err != nil {
		return nil, fmt.Errorf("encode the result: %w", err)
	}
	return data, nil
}

// DecodeReplay reads a termination message.
func DecodeReplay(message string) (Replay, error) {
	var r Replay
	if len(message) > MaxBytes {
		return r, fmt.Errorf("decode the result: more than %d bytes", MaxBytes)
	}
	if err := json.Unmarshal([]byte(message), &r); err != nil {
		return Replay{}, fmt.Errorf("decode the result: %w", err)
	}
	return r, nil
}

// The status of an OutboxReplay, the plugin and the program describe a selection in the same words.
const (
	// NoEventsWarning is for an execution that has selected nothing.
	NoEventsWarning = "no event matches the selection, so nothing was changed: " +
		"check its times and filters; docs/operations/failed-events.md#select-events-by-cause lists the patterns of errors"
	// LimitReached is for a dry run that has counted as many events as its limit allows.
	LimitReached = "The count has reached --limit, so more events may match."
)
