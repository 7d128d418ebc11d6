package scenario

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/relayfleet/relayfleet/test/kit/load"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const tableRow = "%5v %6v %7v %12v %10v %10v %8v %11v %5v  %v\n"

// showTable writes a line every two seconds until ctx ends.
func showTable(ctx context.Context, w io.Writer, tables load.Tables, relays fleet) {
	fmt.Fprintf(w, tableRow, "time", "lag", "relays", "published/s", "committed", "received", "unsent", "duplicates", "lost", "decision")
	live, began := load.NewLive(tables), time.Now()
	for service.Sleep(ctx, 2*time.Second) == nil {
		if err := showLine(ctx, w, live, relays, began); err != nil && ctx.Err() == nil {
			fmt.Fprintf(w, "      (%v)\n", err)
		}
	}
}

// showLine takes the lag from the table: the resource's status can be half a minute old.
func showLine(ctx context.Context, w io.Writer, live *load.Live, relays fleet, began time.Time) error {
	state, err := relays.state(ctx)
	if err != nil {
		return err
	}
	s, err := live.Sample(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, tableRow, fmt.Sprintf("%.0fs", s.At.Sub(began).Seconds()), fmt.Sprintf("%.1fs", s.Lag.Seconds()),
		fmt.Sprintf("%d/%d", state.ready, state.desired), int(s.PerSecond), s.Committed, s.Received, s.Unsent, s.Duplicates, s.Lost, state.decision)
	return nil
}
