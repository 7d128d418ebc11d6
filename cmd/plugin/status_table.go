package plugin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

var (
	fleetHeader = []string{"NAMESPACE", "NAME", "STATE", "LAG/TARGET", "WAITING", "FAILED", "BLOCKED", "EVENTS/S", "RELAYS", "REASON"}
	wideHeader  = slices.Concat(fleetHeader, []string{"OLDEST", "DELIVERY", "ORDERING", "TABLE", "TOPIC", "VERSION"})
)

// fleetTable formats fleets as a table. It remembers its column widths, so that the rows that
// --watch appends line up with the header.
type fleetTable struct {
	coloured, isWide, skipsHeader bool
	widths                        []int
}

func (t *fleetTable) row(f fleetStatus) []string {
	row := []string{
		f.Namespace,
		f.Name,
		string(f.State),
		secondsFigure(f.AgeSeconds) + "/" + secondsFigure(new(int64(f.TargetSeconds))),
		countFigure(f.Waiting, f.CountLimit),
		countFigure(f.Failed, f.CountLimit),
		countFigure(f.Blocked, f.CountLimit),
		rateFigure(f.EventsPerSecond),
		fmt.Sprintf("%d/%s%s", f.ReadyRelays, desiredFigure(f.DesiredRelays), sparesNote(f.SpareRelays)),
		printable(f.Reason),
	}
	if t.isWide {
		cells := []string{secondsFigure(f.OldestUnsentSeconds), f.Delivery, f.Ordering, f.Table, f.relay.Spec.EffectiveTopic(), f.Version}
		for _, cell := range cells {
			row = append(row, printable(cmp.Or(cell, unknownFigure)))
		}
	} else if f.HasMuchOlderUnsent() {
		// The note ends the row, so that it moves no column for --watch or for a script.
		row[len(row)-1] += oldestUnsentNote(f)
	}
	return row
}

// lines returns one row per fleet. Only the first call adds the header.
func (t *fleetTable) lines(fleets []fleetStatus) (lines []string) {
	header := fleetHeader
	if t.isWide {
		header = wideHeader
	}
	if t.widths == nil {
		t.widths = make([]int, len(header))
	}
	for _, f := range fleets {
		t.widen(t.row(f))
	}
	if !t.skipsHeader {
		t.widen(header)
		lines, t.skipsHeader = append(lines, t.line(header)), true
	}
	for _, f := range fleets {
		line := t.line(t.row(f))
		if t.coloured {
			line = colourState(line, f.State)
		}
		lines = append(lines, line)
	}
	return lines
}

func (t *fleetTable) widen(row []string) {
	for i, cell := range row {
		t.widths[i] = max(t.widths[i], len(cell))
	}
}

func (t *fleetTable) line(row []string) string {
	var line strings.Builder
	for i, cell := range row {
		fmt.Fprintf(&line, "%-*s  ", t.widths[i], cell)
	}
	return strings.TrimRight(line.String(), " ")
}
