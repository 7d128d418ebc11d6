package sqlstore

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
)

func TestHeadersPastALimitSaySo(t *testing.T) {
	members := func(count int) string { return "{" + strings.Repeat(`"a":1,`, count-1) + `"a":1}` }
	deep := `{"a":` + strings.Repeat("[", 200) + strings.Repeat("]", 200) + "}"
	for _, c := range [][2]string{
		{members(maxHeaders + 1), "it has more than 10000 members"},
		{`{"a":"` + strings.Repeat("x", 4<<20) + `"}`, "it is larger than 4 MiB"},
		{deep, "it is nested more than 200 levels deep"},
		{strconv.Quote(deep), "it is nested more than 200 levels deep"},
	} {
		headers, invalid := parseHeaders([]byte(c[0]))
		require.Empty(t, headers)
		require.Equal(t, "headers is past a limit: "+c[1], invalid)
	}
	headers, invalid := parseHeaders([]byte(members(maxHeaders)))
	require.Empty(t, invalid)
	require.Len(t, headers, maxHeaders)
}

func TestEscapesInHeadersTakeNoMemory(t *testing.T) {
	text := []byte(`"` + strings.Repeat(`\n\u00e9\ud83c\udf89`, 1000) + `"`)
	// The count includes the runtime's own allocations. AllocsPerRun rounds its average down, so with
	// many runs only an allocation of each call remains.
	require.Zero(t, testing.AllocsPerRun(100, func() { require.True(t, isUnicode(text)) }))
}

func TestManySmallHeadersShortenABatch(t *testing.T) {
	row := ClaimedRow{Bytes: 60_000, Event: event.Event{Headers: make([]event.Header, maxHeaders)}}
	r := Reader{Rows: []ClaimedRow{row, row, row}, MaxBytes: 1 << 20}
	require.Equal(t, 1, r.rowsThatFit())
}
