package chartdata

import (
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStoredValueGivesThePointsThatThePageReads(t *testing.T) {
	t.Parallel()
	const stored = "1799427600,2,24600,2 60,0,0,3 45,,,0 5,,,"
	points, err := json.Marshal(Decode(stored))
	require.NoError(t, err)
	require.JSONEq(t, `[
		{"time": "2027-01-08T17:00:00Z", "ageSeconds": 2, "publishedPerMinute": 24600, "readyReplicas": 2},
		{"time": "2027-01-08T17:01:00Z", "ageSeconds": 0, "publishedPerMinute": 0, "readyReplicas": 3},
		{"time": "2027-01-08T17:01:45Z", "readyReplicas": 0},
		{"time": "2027-01-08T17:01:50Z"}]`, string(points))
	require.Equal(t, stored, Encode(Decode(stored)))
}

func TestMalformedValueHasNoPoints(t *testing.T) {
	t.Parallel()
	for _, bad := range []string{
		"text", "1,2,3", "1,2,3,4,5", "1,2,3,4,x", ",2,3,4", "-1,2,3,4", "1,-2,3,4", "1,2.5,3,4", "1,2,99999999999999999999,4",
		"300000000000,2,3,4", "9223372036854775807,2,3,4", strings.Repeat("1,2,3,4 ", MaxPoints),
	} {
		require.Nil(t, Decode("1799427600,2,24600,2 "+bad), bad)
	}
	require.Nil(t, Decode(""))
}

// A value that is too long would make the API server refuse the whole status.
func TestLargestFiguresFitTheField(t *testing.T) {
	t.Parallel()
	var points []Point
	for i := range int64(MaxPoints) {
		most := new(int64(math.MaxInt64))
		points = append(points, Point{time.Unix(1799427600+60*i, 0).UTC(), most, most, most})
	}
	require.LessOrEqual(t, len(Encode(points)), 4096)
	require.Equal(t, points, Decode(Encode(points)))
}
