package plugin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/conditions"
)

var errReplayDeleted = errors.New("the OutboxReplay was deleted")

// follow prints progress until the dry run or the replay is done. It returns the last known state
// even if it fails.
func (r *replayRun) follow(ctx context.Context) (last fleet.ReplaySummary, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	snapshots, timeout := r.cluster.WatchReplay(ctx, r.key), time.After(r.timeout)
	for progress := "no answer from the cluster"; ; {
		before := progress
		select {
		case <-ctx.Done():
			return last, errors.New("interrupted")
		case <-timeout:
			return last, fmt.Errorf("no result after %s (--timeout): %s", r.timeout, progress)
		case snapshot := <-snapshots:
			switch {
			case fleet.IsPermanent(snapshot.Err):
				return last, snapshot.Err
			case snapshot.Err != nil:
				progress = printable(snapshot.Err.Error())
			case len(snapshot.Objects) == 0:
				return last, errReplayDeleted
			default:
				last = fleet.SummarizeReplay(snapshot.Objects[0])
				progress = replayProgress(last)
			}
		}
		switch {
		case last.Done:
			return last, nil
		case last.Stalled:
			message := fmt.Sprintf("OutboxReplay %s is Stalled (%s): %s\n%s", r.key, last.Reason, printable(last.Message), last.Next)
			return last, errors.New(strings.TrimSpace(message))
		case progress != before:
			fmt.Fprintln(r.notes, "  "+progress)
		}
	}
}

func replayProgress(s fleet.ReplaySummary) string {
	switch {
	case s.Reason != conditions.ReasonRunning:
		return printable(s.Message)
	case s.Replayed != nil:
		return countFigure(s.Replayed, nil) + " of " + countFigure(s.Selected, nil)
	default:
		return "running"
	}
}
