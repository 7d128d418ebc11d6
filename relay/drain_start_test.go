package relay

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/pipeline"
)

// The relay of these cases is never idle, and publishes new events all the time.
func TestDrainBesideAWriter(t *testing.T) {
	const idleLimit = 45 * time.Second
	type rows = []sqlstore.WaitingRow
	due := func(id int) sqlstore.WaitingRow { return sqlstore.WaitingRow{ID: strconv.Itoa(id), IsDue: true} }
	many := make(rows, sqlstore.BacklogCap)
	for i := range many {
		many[i] = due(i)
	}
	until := func(end int, list func(second int) rows) func(int) rows {
		return func(second int) rows {
			if second >= end {
				return nil
			}
			return list(second)
		}
	}
	for name, c := range map[string]struct {
		list              func(second int) rows
		isOrdered         bool
		refused           string
		failed            int
		after             time.Duration
		want              string
		warnsOfLaterEvent bool
	}{
		"nothing is left":             {list: func(int) rows { return nil }},
		"new rows in each listing":    {list: func(s int) rows { return rows{due(s), due(s + 1)} }, after: 2 * time.Second},
		"the rows of one key in turn": {list: until(200, func(s int) rows { return rows{due(s)} }), isOrdered: true, after: 200 * time.Second},
		"a long backlog":              {list: until(60, func(int) rows { return many }), after: 60 * time.Second},
		"a row that is not due":       {list: func(int) rows { return rows{{ID: "7"}} }, warnsOfLaterEvent: true},
		"a new row is refused":        {list: func(int) rows { return nil }, refused: "8"},
		"FAILED rows":                 {list: func(int) rows { return nil }, failed: 2, want: "events are FAILED (2, and 3 blocked)"},
		"a refused row":               {list: func(int) rows { return rows{{ID: "7"}} }, refused: "7", after: outagePatience, want: "row 7: no such topic"},
		"a locked row":                {list: func(int) rows { return rows{due(7)} }, refused: "8", after: idleLimit, want: "no event was published"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d, began := NewDrain(), time.Now()
				d.Observe(pipeline.Claimed{Batch: event.Batch{Events: make([]event.Event, 1)}})
				if c.refused != "" {
					d.Observe(pipeline.Published{
						Batch:    event.Batch{Events: []event.Event{{Row: c.refused}}},
						Outcomes: []event.Outcome{{Kind: event.RetriableError, Reason: "no such topic"}},
					})
				}
				left, err := d.wait(t.Context(), drainedTable{
					sample: func(context.Context) (event.Backlog, error) {
						return event.Backlog{Eligible: 9, Blocked: 3, OldestUnsent: time.Second, Failed: c.failed, Cap: 10}, nil
					},
					list: func(context.Context) (rows, error) {
						defer d.Observe(pipeline.Settled{Rows: event.RowCounts{Sent: 1}})
						return c.list(int(time.Since(began).Seconds())), nil
					},
					isOrdered: c.isOrdered,
				}, idleLimit)
				require.WithinDuration(t, began.Add(c.after), time.Now(), listingPace.Min+4*drainEvery)
				if c.want != "" {
					require.ErrorContains(t, err, c.want)
					return
				}
				require.NoError(t, err)
				require.Equal(t, c.warnsOfLaterEvent, left.OldestUnsent > 0 || left.Blocked > 0)
			})
		})
	}
}

func TestDrainWaitsForTheRowsBehindARetryThatSucceedsDuringAListing(t *testing.T) {
	d := NewDrain()
	outcome := func(kind event.OutcomeKind) pipeline.Notice {
		return pipeline.Published{Batch: event.Batch{Events: []event.Event{{Row: "7"}}}, Outcomes: []event.Outcome{{Kind: kind}}}
	}
	d.Observe(pipeline.Claimed{})
	d.Observe(outcome(event.RetriableError))
	isPublished, err := d.isStartPublished(t.Context(), drainedTable{list: func(context.Context) ([]sqlstore.WaitingRow, error) {
		d.Observe(outcome(event.Published))
		return []sqlstore.WaitingRow{{ID: "7"}}, nil
	}})
	require.NoError(t, err)
	require.False(t, isPublished)
}
