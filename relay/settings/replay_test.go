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
		func(r *Replay) { r.MarkFailed = true },
		func(r *Replay) { r.Selection.Topics = []string{"orders"} },
		func(r *Replay) { r.Selection.Since = time.Unix(0, 0) },
		func(r *Replay) { r.Selection.Limit = 11 },
		func(r *Replay) { r.Selection.IDs = nil },
		func(r *Replay) { r.Selection.FailedBefore = time.Unix(0, 0) },
	} {
		other := r
		change(&other)
		require.NotEqual(t, want, digest(other))
	}
}

// Audit tables store these digests, so they must not change.
func TestEachKindOfReplayKeepsItsDigest(t *testing.T) {
	for kind, want := range map[string]string{
		"execute":   "415b93ac05b6e2fecfff5793d8054ade2134a3959942116bb6c48507fd46ad41",
		"republish": "95cbab5f7faa7efe7567b583761d9a247f166eacbe2eea1fceed88518d3a4c32",
		"discard":   "e0daac92c90b5e8d90a6254a975edb3f5263be2d590fe69e21dba0732381d1ac",
	} {
		s, r, err := ParseReplay([]byte(minimal + `
replay: {name: a, selection: {failedBefore: "2026-12-01T10:00:00Z"}, reason: b, requestedBy: c, ` + kind + `: true}`))
		require.NoError(t, err)
		require.Equal(t, want, hex.EncodeToString(r.Request(s.Fleet)), kind)
		rendered, err := RenderReplay(s, r)
		require.NoError(t, err)
		require.NotRegexp(t, "since|topics|markFailed", string(rendered), "an older image would refuse the file")
	}
}

func TestInvalidSelectionsByTopicAndTime(t *testing.T) {
	end := time.Date(2026, 12, 1, 10, 0, 0, 0, time.UTC)
	for want, r := range map[string]Replay{
		"is required with markFailed": {MarkFailed: true},
		"cannot be combined":          {MarkFailed: true, Discard: true},
		"has an empty name":           {Selection: ReplaySelection{Topics: []string{""}}},
		"NUL":                         {Selection: ReplaySelection{Topics: []string{"\x00"}}},
		"must be before the end":      {Selection: ReplaySelection{Since: end}},
	} {
		r.Selection.FailedBefore = end
		require.ErrorContains(t, r.Validate(), want)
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
