package cmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func newFailed() *cobra.Command {
	c := &cobra.Command{
		Use:   "failed",
		Short: "Lists, replays and discards FAILED events",
		Long: `Lists, replays and discards FAILED events.

An event is FAILED when relays have stopped trying to publish it, for example because it is too
large for the broker. It stays in the table until you replay or discard it.`,
		Example: `  relayfleet failed list --config relay.yaml`,
	}
	c.AddCommand(newFailedList(), newFailedShow(), newFailedReplay(), newFailedDiscard(), newFailedMark())
	return c
}

type selectionFlags struct {
	source        settingsFlags
	since, before string
	rows          settings.ReplaySelection
}

func (f *selectionFlags) add(c *cobra.Command, limit int64) {
	f.source.add(c)
	c.Flags().StringVar(&f.before, "failed-before", "", "select events that failed before this time, such as 2026-12-01T10:00:00Z")
	c.Flags().StringVar(&f.before, "until", "", "an alias for --failed-before")
	c.MarkFlagsMutuallyExclusive("failed-before", "until")
	c.Flags().StringVar(&f.since, "since", "", "select events from this time on, such as 2026-12-01T09:00:00Z (default: any time)")
	c.Flags().StringSliceVar(&f.rows.Topics, "for-topic", nil, "select the events of these topics (default: all)")
	c.Flags().StringSliceVar(&f.rows.IDs, "id", nil, "select the rows with these primary keys (default: all)")
	c.Flags().StringSliceVar(&f.rows.Keys, "key", nil, "select the events with these keys (default: all)")
	c.Flags().StringVar(&f.rows.ErrorPattern, "error", "",
		"select events whose error matches this LIKE pattern; % is any text, _ is one character")
	c.Flags().Int64Var(&f.rows.Limit, "limit", limit, "the maximum number of events, oldest first")
}

// anyTime is the end of the time range if the user gives none. It is later than any failure.
var anyTime = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

func (f *selectionFlags) load() (settings.Settings, settings.ReplaySelection, error) {
	selection := f.rows
	selection.FailedBefore = anyTime
	c, end := f.source.command, "failed-before"
	if c.Flags().Changed("until") {
		end = "until"
	}
	if err := cmp.Or(parseTime(end, f.before, &selection.FailedBefore), parseTime("since", f.since, &selection.Since)); err != nil {
		return settings.Settings{}, selection, err
	}
	if c.Flags().Changed("topic") && c.Flag("for-topic") != nil && len(selection.Topics) == 0 {
		fmt.Fprintln(c.ErrOrStderr(),
			"--topic is a setting of the fleet, and does not limit the selection. To select by topic, use --for-topic.")
	}
	s, err := f.source.load()
	return s, selection, err
}

// parseTime parses a flag's RFC 3339 value into target. An empty value leaves target unchanged.
func parseTime(flag, value string, target *time.Time) (err error) {
	if value == "" {
		return nil
	}
	*target, err = time.Parse(time.RFC3339, value)
	if err != nil {
		return fmt.Errorf("--%s %q is not a time such as 2026-12-01T10:00:00Z", flag, value)
	}
	return nil
}

func newFailedList() *cobra.Command {
	var f selectionFlags
	var output string
	c := &cobra.Command{
		Use:   "list (--database-url URL | --config FILE)",
		Short: "Lists FAILED events with their errors, the oldest first",
		Example: `  relayfleet failed list --config relay.yaml

  # List the events of one key that were too large
  relayfleet failed list --config relay.yaml --key order-7 --error '%larger than%'`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if output != "text" && output != "json" {
				return fmt.Errorf("--output %q is neither text nor json", output)
			}
			found, err := f.find(c.Context(), false)
			if err != nil {
				return err
			}
			if output == "json" {
				return writeJSON(c.OutOrStdout(), found)
			}
			return writeList(c.OutOrStdout(), found)
		},
	}
	f.add(c, 50)
	c.Flags().StringVarP(&output, "output", "o", "text", "the output format: text or json")
	return c
}

func newFailedShow() *cobra.Command {
	var f selectionFlags
	var payload bool
	c := &cobra.Command{
		Use:   "show ID (--database-url URL | --config FILE)",
		Short: "Shows one FAILED event",
		Long: `Shows one FAILED event.

ID is the primary key of the row, as "relayfleet failed list" prints it.`,
		Example: `  relayfleet failed show 4711 --config relay.yaml --payload`,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			f.rows.IDs, f.rows.Limit = args, 10
			found, err := f.find(c.Context(), payload)
			if err != nil {
				return err
			}
			if len(found) == 0 {
				return fmt.Errorf("no FAILED row has the primary key %q", args[0])
			}
			for _, one := range found { // In a partitioned table, several rows can have this id.
				if err := writeOne(c.OutOrStdout(), one, payload); err != nil {
					return err
				}
			}
			return nil
		},
	}
	f.source.add(c)
	c.Flags().BoolVar(&payload, "payload", false, "show headers and payload too")
	return c
}

func (f *selectionFlags) find(ctx context.Context, payloads bool) ([]sqlstore.FailedRow, error) {
	s, selection, err := f.load()
	if err != nil {
		return nil, err
	}
	store, closeAll, err := relay.OpenFailed(s) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return nil, err
	}
	defer closeAll()
	found, err := store.List(ctx, relay.SelectionOf(s, settings.Replay{Selection: selection}), selection.EffectiveLimit(), payloads)
	return found, withMissingTable(err, s.Table)
}

// withMissingTable adds the table's name to a "table is missing" error, because the name may be a
// default that the user has never seen.
func withMissingTable(err error, table settings.Table) error {
	if err == nil || postgres.Classify(err).Code != problem.TableMissing {
		return err
	}
	return fmt.Errorf("%w (the outbox is %s.%s; --table names another)", err, table.Schema, table.Name)
}
