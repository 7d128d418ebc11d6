package plugin

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// statusWatch is the state of status --watch.
type statusWatch struct {
	*statusView

	redraws bool
	// relays has the latest snapshot of each namespace, and lost the namespaces whose watch is
	// interrupted.
	relays map[string][]*v1beta1.OutboxRelay
	lost   map[string]bool
	// shown has a fingerprint of what the user has seen of each fleet. It is nil before the first
	// output.
	shown           map[string]string
	table           *fleetTable
	frame, lastNote string
}

func (v *statusView) watch(ctx context.Context, cluster *fleet.Cluster) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	_, isTerminal := terminalOf(v.out)
	isForPeople := v.format == "text" || v.format == "wide"
	w := &statusWatch{
		statusView: v, redraws: isTerminal && isForPeople && os.Getenv("TERM") != "dumb",
		relays: map[string][]*v1beta1.OutboxRelay{}, lost: map[string]bool{}, table: v.newTable(),
	}
	snapshots := cluster.WatchFleets(ctx, v.scope.Namespaces, v.name)
	absent := fleet.FollowOperators(ctx, func() *fleet.Cluster { return cluster }, v.scope)
	// Render every second, because a status can become outdated without any change in the cluster.
	// This sends no request.
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		case snapshot := <-snapshots:
			if err := w.take(snapshot); err != nil {
				return err
			}
		}
		if len(w.relays) < len(v.scope.Namespaces) {
			continue
		}
		relays := slices.Concat(slices.Collect(maps.Values(w.relays))...)
		if err := w.show(statusesOf(relays, time.Now(), absent(), v.flags...)); err != nil {
			return err
		}
	}
}

func (w *statusWatch) take(snapshot fleet.Snapshot[*v1beta1.OutboxRelay]) error {
	switch namespace := snapshot.Namespace; {
	case fleet.IsPermanent(snapshot.Err):
		return snapshot.Err
	case snapshot.Err != nil:
		if len(w.lost) == 0 {
			w.note("Not up to date, retrying: " + snapshot.Err.Error())
		}
		w.lost[namespace] = true
	case w.name != "" && len(snapshot.Objects) == 0:
		return fmt.Errorf("%s/%s was deleted", namespace, w.name)
	default:
		if w.lost[namespace] && len(w.lost) == 1 {
			w.note("Up to date again.")
		}
		delete(w.lost, namespace)
		w.relays[namespace] = snapshot.Objects
	}
	return nil
}

func (w *statusWatch) note(text string) {
	w.lastNote = printable(text)
	if !w.redraws || w.shown == nil {
		fmt.Fprintln(w.notes, w.lastNote)
	}
}

func (w *statusWatch) show(fleets []fleetStatus) error {
	before, now := w.shown, map[string]string{}
	var changed []fleetStatus
	for _, f := range fleets {
		now[f.key()] = w.fingerprint(f)
		if now[f.key()] != before[f.key()] {
			changed = append(changed, f)
		}
	}
	w.shown = now
	for key := range before {
		switch _, exists := now[key]; {
		case exists:
		case w.selector != "":
			w.note(key + " was deleted, or no longer matches the selector.")
		default:
			w.note(key + " was deleted.")
		}
	}
	if w.redraws {
		return w.redraw(fleets)
	}
	if before == nil && len(fleets) == 0 {
		w.note(w.noFleets())
	}
	return w.appendChanges(changed)
}

func (w *statusWatch) fingerprint(f fleetStatus) string {
	if w.showsTable() {
		return fmt.Sprint(w.table.row(f))
	}
	return f.relay.ResourceVersion + f.Reason
}

func (w *statusWatch) appendChanges(changed []fleetStatus) error {
	switch {
	case len(changed) == 0:
		return nil
	case w.showsTable():
		return writeScreenLines(w.out, w.table.lines(changed))
	case w.format == "name":
		return writeScreenLines(w.out, w.lines(changed))
	case w.format == "text":
		return writeScreenLines(w.out, append(w.lines(changed), ""))
	}
	for _, f := range changed {
		if w.format == "yaml" {
			fmt.Fprintln(w.out, "---")
		}
		if err := writeDocument(w.out, w.format, f); err != nil {
			return err
		}
	}
	return nil
}

// redraw overwrites the screen in place, which does not flicker. Lines that are too long are cut,
// not wrapped.
func (w *statusWatch) redraw(fleets []fleetStatus) error {
	const home, wrapOff, wrapOn, eraseLine, eraseBelow = "\x1b[H", "\x1b[?7l", "\x1b[?7h", "\x1b[2K", "\x1b[J"
	lines, notes := w.lines(fleets), slices.Clone(w.scope.Notes)
	if w.lastNote != "" {
		notes = append(notes, w.lastNote)
	}
	fd, _ := terminalOf(w.out)
	if _, height, err := term.GetSize(fd); err == nil {
		if maxLines := height - 1 - len(notes); maxLines > 1 && len(lines) > maxLines {
			lines = append(lines[:maxLines-1], fmt.Sprintf("and %d more lines", len(lines)-maxLines+1))
		}
	}
	frame := home + wrapOff + eraseLine + strings.Join(append(lines, notes...), "\n"+eraseLine) + "\n" + eraseBelow + wrapOn
	if frame == w.frame {
		return nil
	}
	w.frame = frame
	_, err := io.WriteString(w.out, frame)
	return err
}
