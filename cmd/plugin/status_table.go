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

// fleetTable remembers its widths, so that the rows that a watch appends stay under the header.
type fleetTable struct {
	coloured, isWide, skipsHeader bool
	widths                        []int
}

func (t *fleetTable) row(f fleetStatus) []string {
	row := []string{
		f.Namespace, f.Name, string(f.State), secondsFigure(f.AgeSeconds) + "/" + secondsFigure(new(int64(f.TargetSeconds))),
		countFigure(f.Waiting, f.CountLimit), countFigure(f.Failed, f.CountLimit), countFigure(f.Blocked, f.CountLimit), rateFigure(f.EventsPerSecond),
		fmt.Sprintf("%d/%s%s", f.ReadyRelays, desiredFigure(f.DesiredRelays), sparesNote(f.SpareRelays)), printable(f.Reason),
	}
	if t.isWide {
		for _, cell := range []string{secondsFigure(f.OldestUnsentSeconds), f.Delivery, f.Ordering, f.Table, f.relay.Spec.EffectiveTopic(), f.Version} {
			row = append(row, printable(cmp.Or(cell, unknownFigure)))
		}
	}
	return row
}

// lines starts with the header only the first time.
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
