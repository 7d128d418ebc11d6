package plugin

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/utils/ptr"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

func newFailed(connect connector) *cobra.Command {
	c := &cobra.Command{
		Use:   "failed",
		Short: "Lists and shows a fleet's FAILED events, and marks waiting events as FAILED",
		Long: `Lists and shows a fleet's FAILED events, and marks waiting events as FAILED.

An event is FAILED when relays have stopped trying to publish it, for example because it is too
large for the broker. It stays in the table until you run "kubectl relayfleet replay" or "kubectl
relayfleet discard".`,
		Example: `  kubectl relayfleet failed list orders -n shop`,
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(newFailedList(connect), newFailedShow(connect), newFailedMark(connect))
	return c
}

func newFailedList(connect connector) *cobra.Command {
	var filter fleet.FailedFilter
	var output outputFlags
	c := &cobra.Command{
		Use:   "list NAME",
		Short: "Lists FAILED events with their errors, the oldest first",
		Long: `Lists FAILED events with their errors, the oldest first.

A running relay reads the table for you, so you need permission to create pods/exec.

-o wide adds each event's topic, creation time and payload size. -o name prints only the ids.`,
		Example: `  kubectl relayfleet failed list orders -n shop

  # List the events of one key that were too large
  kubectl relayfleet failed list orders -n shop --key order-7 --error '%larger than%'`,
		Args: needsFleetName,
		RunE: func(c *cobra.Command, args []string) error {
			if err := output.validate(); err != nil {
				return err
			}
			if filter.Limit < 1 {
				return fmt.Errorf("--limit must be at least 1, not %d", filter.Limit)
			}
			cluster, key, err := connect.toFleet(args[0])
			if err != nil {
				return err
			}
			events, err := cluster.FindFailedEvents(c.Context(), key, filter)
			if err != nil {
				return err
			}
			if len(events) == filter.Limit {
				defer fmt.Fprintf(c.ErrOrStderr(), "The list has only the oldest %d. Raise --limit to look for more.\n", filter.Limit)
			}
			return writeFailedEvents(c, output, events)
		},
	}
	c.Flags().StringSliceVar(&filter.Topics, "for-topic", nil, "select the events of these topics (default: all)")
	c.Flags().StringSliceVar(&filter.Keys, "key", nil, "select the events with these keys (default: all)")
	c.Flags().StringVar(&filter.ErrorPattern, "error", "",
		"select events whose error matches this LIKE pattern; % is any text, _ is one character")
	c.Flags().IntVar(&filter.Limit, "limit", 50, "the maximum number of events")
	output.addFlags(c)
	return c
}

func newFailedShow(connect connector) *cobra.Command {
	var withPayload bool
	c := &cobra.Command{
		Use:   "show NAME ID",
		Short: "Shows one FAILED event",
		Long: `Shows one FAILED event.

ID is the row's primary key, as printed by "kubectl relayfleet failed list". A running relay reads
the table for you, so you need permission to create pods/exec.`,
		Example: `  kubectl relayfleet failed show orders 4711 -n shop --payload`,
		Args:    cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			cluster, key, err := connect.toFleet(args[0])
			if err != nil {
				return err
			}
			text, err := cluster.DescribeFailedEvent(c.Context(), key, args[1], withPayload)
			if err != nil {
				return err
			}
			_, err = io.WriteString(c.OutOrStdout(), printableWithLayout(text))
			return err
		},
	}
	c.Flags().BoolVar(&withPayload, "payload", false, "show headers and payload too")
	return c
}

func writeFailedEvents(c *cobra.Command, output outputFlags, events []fleet.FailedEvent) error {
	out := c.OutOrStdout()
	switch {
	case output.isDocument():
		return writeDocument(out, output.format, events)
	case len(events) == 0:
		if output.noHeaders || output.format == "name" { // A script would read this line as an event.
			out = c.ErrOrStderr()
		}
		return writeScreenLines(out, []string{"No FAILED event found."})
	case output.format == "name":
		ids := make([]string, len(events))
		for i, e := range events {
			ids[i] = printable(e.ID)
		}
		return writeScreenLines(out, ids)
	default:
		return writeFailedTable(out, output, events)
	}
}

// writeFailedTable prints one row per event. The error comes last, because it is long and has
// spaces.
func writeFailedTable(w io.Writer, output outputFlags, events []fleet.FailedEvent) error {
	table := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	writeRow := func(cells, wideCells []string, lastCell string) {
		if output.format == "wide" {
			cells = append(cells, wideCells...)
		}
		fmt.Fprintln(table, strings.Join(append(cells, lastCell), "\t"))
	}
	if !output.noHeaders {
		writeRow([]string{"ID", "EVENT", "KEY", "ATTEMPTS", "FAILED", "BLOCKS"}, []string{"TOPIC", "CREATED", "BYTES"}, "ERROR")
	}
	text := func(value *string) string { return printable(ptr.Deref(value, unknownFigure)) }
	for _, e := range events {
		attempts, blocks := strconv.FormatInt(e.Attempts, 10), countFigure(e.Blocked, new(int64(fleet.CountLimit)))
		writeRow([]string{printable(e.ID), text(e.Event), text(e.Key), attempts, timeFigure(e.FailedAt), blocks},
			[]string{text(e.Topic), timeFigure(e.CreatedAt), countFigure(e.PayloadBytes, nil)}, printable(e.Error))
	}
	return table.Flush()
}

func timeFigure(at *time.Time) string {
	if at == nil {
		return unknownFigure
	}
	return at.UTC().Format(time.RFC3339)
}

// printableWithLayout replaces control characters as printable does, but keeps line breaks and
// tabs.
func printableWithLayout(text string) string {
	lines := strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
	for i, line := range lines {
		cells := strings.Split(line, "\t")
		for j, cell := range cells {
			cells[j] = printable(cell)
		}
		lines[i] = strings.Join(cells, "\t")
	}
	return strings.Join(lines, "\n")
}
