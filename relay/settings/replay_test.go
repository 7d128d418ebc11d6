package settings

import (
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const replayed = minimal + `
replay:
  name: after-the-outage
  uid: 0b20
  selection: {failedBefore: "2026-12-01T10:00:00Z", ids: ["2", "1"], keys: [b, a], errorPattern: "%large%", limit: 10}
  execute: true
  reason: mended
  requestedBy: somebody
`

// Users' audit tables contain these digests. A changed digest would repeat finished replays.
func TestTheDigestOfAReplayNeverChanges(t *testing.T) {
	s, r, err := ParseReplay([]byte(replayed))
	require.NoError(t, err)
	digest := func(r Replay) string { return hex.EncodeToString(r.Request(s.Fleet)) }
	const want = "2ca11263b36b7f95bef5d681fb9fac106713f9f99968ff3ab379c879301a7e2e"
	require.Equal(t, want, digest(r))

	same := r
	same.UID, same.Execute, same.RowsPerSecond, same.Selection.IDs = "another cluster's", false, 7, []string{"1", "2"}
	same.Selection.FailedBefore = r.Selection.FailedBefore.In(time.FixedZone("", 3600))
	require.Equal(t, want, digest(same))
	for _, change := range []func(*Replay){
		func(r *Replay) { r.Name = "x" },
		func(r *Replay) { r.Reason = "x" },
		func(r *Replay) { r.RequestedBy = "x" },
		func(r *Replay) { r.Republish = true },
		func(r *Replay) { r.Selection.Limit = 11 },
		func(r *Replay) { r.Selection.IDs = nil },
		func(r *Replay) { r.Selection.FailedBefore = time.Unix(0, 0) },
	} {
		other := r
		change(&other)
		require.NotEqual(t, want, digest(other))
	}
}

func TestAFileWithAReplayIsRenderedAndRead(t *testing.T) {
	s, r, err := ParseReplay([]byte(replayed))
	require.NoError(t, err)
	data, err := RenderReplay(s, r)
	require.NoError(t, err)
	_, again, err := ParseReplay(data)
	require.NoError(t, err)
	require.Equal(t, r, again)
	_, err = Parse(data)
	require.ErrorContains(t, err, "replay", "a relay would do nothing of it")
	_, _, err = ParseReplay([]byte(minimal))
	require.ErrorContains(t, err, "replay: is required")
}

func TestEveryProblemOfAReplayIsNamed(t *testing.T) {
	_, _, err := ParseReplay([]byte(minimal + `
replay: {selection: {limit: -1, keys: ["a\0"]}, rowsPerSecond: 1000000}
`))
	for _, part := range []string{"failedBefore", "limit", "rowsPerSecond", "reason", "requestedBy", "NUL"} {
		require.ErrorContains(t, err, part)
	}
	require.NotContains(t, strings.ReplaceAll(err.Error(), "\n", ""), "\x00")
}
