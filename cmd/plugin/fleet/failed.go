package fleet

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// CountLimit is the largest row count that relays report. It stands for "this many or more".
const CountLimit = 10_000

// FailedEvent is an element of `relayfleet failed list -o json`. It has no payload.
type FailedEvent struct {
	ID           string     `json:"id"`
	Event        *string    `json:"event,omitempty"`
	Topic        *string    `json:"topic,omitempty"`
	Key          *string    `json:"key,omitempty"`
	Attempts     int64      `json:"attempts"`
	CreatedAt    *time.Time `json:"createdAt,omitempty"`
	FailedAt     *time.Time `json:"failedAt,omitempty"`
	Error        string     `json:"error,omitempty"`
	PayloadBytes *int64     `json:"payloadBytes,omitempty"`
	// Blocked counts the later events with the same key that wait behind this one, up to
	// CountLimit.
	Blocked *int64 `json:"blocked,omitempty"`
}

// FailedFilter selects FAILED events. ErrorPattern is a pattern of SQL's LIKE.
type FailedFilter struct {
	IDs, Keys, Topics []string
	ErrorPattern      string
	Limit             int
}

// arguments returns the `failed list` command line for the filter. It writes --flag=value, so that
// no value can be mistaken for a flag.
func (f FailedFilter) arguments() []string {
	args := []string{"failed", "list", "--output=json", "--limit=" + strconv.Itoa(f.Limit)}
	// The relay reads these flags as CSV, and a value may contain commas and quotes.
	quoted := func(value string) string { return `"` + strings.ReplaceAll(value, `"`, `""`) + `"` }
	for _, id := range f.IDs {
		args = append(args, "--id="+quoted(id))
	}
	for _, key := range f.Keys {
		args = append(args, "--key="+quoted(key))
	}
	for _, topic := range f.Topics {
		args = append(args, "--for-topic="+quoted(topic))
	}
	if f.ErrorPattern != "" {
		args = append(args, "--error="+f.ErrorPattern)
	}
	return args
}

// FindFailedEvents lists the oldest FAILED events that match the filter.
func (c *Cluster) FindFailedEvents(ctx context.Context, key client.ObjectKey, filter FailedFilter) (events []FailedEvent, err error) {
	var output bytes.Buffer
	if err := c.RunInRelay(ctx, key, &output, filter.arguments()...); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(output.Bytes(), &events); err != nil {
		return nil, fmt.Errorf("the relay's list of FAILED events cannot be read: %w", err)
	}
	return events, nil
}

// DescribeFailedEvent returns the output of `relayfleet failed show` for one event. Replace its
// control characters before printing it to a terminal.
func (c *Cluster) DescribeFailedEvent(ctx context.Context, key client.ObjectKey, id string, withPayload bool) (string, error) {
	var output strings.Builder
	err := c.RunInRelay(ctx, key, &output, "failed", "show", "--payload="+strconv.FormatBool(withPayload), "--", id)
	return output.String(), err
}
