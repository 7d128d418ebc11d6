package publish

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

// Records are built for a whole batch at once, and headers do not count towards maxBytesInFlight.
func TestRecordsDoNotCopyRowHeaders(t *testing.T) {
	large := make([]byte, 1<<20)
	e := event.Event{ID: "a", Headers: []event.Header{{Key: EventIDHeader}, {Key: "trace", Value: large}}}
	r := buildRecords(Standard, []event.Event{e}, func(int) bool { return true })[0]
	require.Less(t, cap(r.encodedHeaders), 1<<10)
	require.Same(t, &large[0], &r.rowHeaders[0].Value[0])
	require.Equal(t, EventIDHeader, e.Headers[0].Key, "the event is unchanged")
}
