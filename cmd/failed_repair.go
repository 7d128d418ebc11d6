package cmd

import (
	"errors"
	"fmt"
	"io"
	"os/user"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/replay"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func newFailedReplay() *cobra.Command {
	var r settings.Replay
	c := newRepair(&r, &cobra.Command{
		Use:   "replay (--database-url URL | --config FILE) --failed-before TIME --reason TEXT",
		Short: "Queues FAILED events to be published again",
		Long: `Queues FAILED events to be published again.

Without --execute, this is a dry run that only counts the events.

Each replayed event is recorded in the audit table relayfleet_replay. If the command is interrupted,
run it again. It resumes where it stopped, and replays no event twice.`,
		Example: `  # Count the events. Then add --execute to replay them.
  relayfleet failed replay --config relay.yaml --failed-before 2026-12-01T10:00:00Z --reason 'limit raised'`,
	})
	c.Flags().BoolVar(&r.Republish, "republish", false, "select published events instead of FAILED events, and publish them again")
	return c
}

func newFailedDiscard() *cobra.Command {
	return newRepair(&settings.Replay{Discard: true}, &cobra.Command{
		Use:   "discard (--database-url URL | --config FILE) --failed-before TIME --reason TEXT",
		Short: "Discards FAILED events, so that the events that they block can be published",
		Long: `Discards FAILED events, so that the events that they block can be published.

Without --execute, this is a dry run that only counts the events.

A discarded event is never published. It moves from the outbox to the audit table relayfleet_replay.`,
		Example: `  # Check the selection. Then add --execute to discard the event.
  relayfleet failed discard --config relay.yaml --id 4711 --failed-before 2026-12-01T10:00:00Z --reason 'a test order'`,
	})
}

func newFailedMark() *cobra.Command {
	c := newRepair(&settings.Replay{MarkFailed: true}, &cobra.Command{
		Use:   "mark (--database-url URL | --config FILE) --for-topic TOPIC --until TIME --reason TEXT",
		Short: "Marks the waiting events of a wrong topic as FAILED",
		Long: `Marks the waiting events of a wrong topic as FAILED.

Without --execute, this is a dry run that only counts the events.

Use this when rows specify a topic that will never exist. It selects that topic's events from before
--until and records them in the audit table relayfleet_replay. Once they are FAILED, you can list,
correct or discard them.`,
		Example: `  # Count the events. Then add --execute to mark them.
  relayfleet failed mark --config relay.yaml --for-topic ordres --until 2026-12-01T10:00:00Z --reason 'mistyped topic'`,
	})
	c.Flag("for-topic").Usage = "select the events of these topics (required)"
	c.Flag("until").Usage = "select events that were created before this time (required)"
	c.Flag("failed-before").Hidden = true
	_ = c.MarkFlagRequired("for-topic") // Fails only for an unknown flag.
	return c
}

// newRepair gives c the flags and the action that the commands replay, discard and mark share.
func newRepair(r *settings.Replay, c *cobra.Command) *cobra.Command {
	var f selectionFlags
	c.Args, c.RunE = cobra.NoArgs, func(c *cobra.Command, _ []string) error {
		s, selection, err := f.load()
		if err != nil {
			return err
		}
		r.Selection = selection
		if r.RequestedBy == "" {
			return errNoRequester
		}
		if err := errors.Join(r.Validate(), refuseEmptyFilters(c, *r)); err != nil {
			return err
		}
		return replayNow(c, s, *r)
	}
	f.add(c, 0)
	c.Flags().Lookup("limit").Usage = "the maximum number of events, oldest first (default: 100000)"
	c.Flags().BoolVar(&r.Execute, "execute", false, "change the rows instead of counting them")
	c.Flags().StringVar(&r.Reason, "reason", "", "the reason to record in the audit table (required)")
	c.Flags().StringVar(&r.RequestedBy, "requested-by", currentUser(), "the requester to record in the audit table")
	c.Flags().IntVar(&r.RowsPerSecond, "rows-per-second", 500, "the maximum number of rows to change per second")
	_ = c.MarkFlagRequired("reason") // Fails only for an unknown flag.
	c.MarkFlagsOneRequired("failed-before", "until")
	return c
}

// refuseEmptyFilters fails if a filter flag is given with an empty value, so that an unset shell
// variable cannot widen the selection. Only discard and mark are this strict about --id, --key,
// --error and --failed-before.
func refuseEmptyFilters(c *cobra.Command, r settings.Replay) error {
	s := r.Selection
	isStrict, hasNoEnd := r.Discard || r.MarkFailed, s.FailedBefore.Equal(anyTime)
	for flag, isRefused := range map[string]bool{
		"id":            isStrict && len(s.IDs) == 0,
		"key":           isStrict && len(s.Keys) == 0,
		"error":         isStrict && s.ErrorPattern == "",
		"failed-before": isStrict && hasNoEnd,
		"for-topic":     len(s.Topics) == 0,
		"since":         s.Since.IsZero(),
		"until":         hasNoEnd,
	} {
		if isRefused && c.Flags().Changed(flag) {
			return fmt.Errorf("--%s is empty: give it a value", flag)
		}
	}
	return nil
}

// errNoRequester asks for --requested-by if the OS user has no name, as is common in containers.
var errNoRequester = errors.New("add --requested-by: the user of this process has no name, and the audit table needs one")

func currentUser() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return ""
}

func replayNow(c *cobra.Command, s settings.Settings, r settings.Replay) error {
	run, closeAll, err := relay.OpenReplay(s, r, nil)
	if err != nil {
		return err
	}
	defer closeAll()
	if limit := s.RepublishLimit(); r.Republish && limit != "" {
		fmt.Fprintf(c.ErrOrStderr(), "Note: %s.\n", limit)
	}
	stop := printProgress(c.ErrOrStderr(), run)
	err = run.Once(c.Context())
	stop()
	switch {
	case err != nil && c.Context().Err() != nil:
		return errInterrupted
	case err != nil:
		return withMissingTable(err, s.Table)
	}
	p := run.Progress()
	printRepair(c.OutOrStdout(), r, p)
	switch {
	case r.Execute && *p.Selected == 0:
		fmt.Fprintf(c.ErrOrStderr(), "Warning: %s.\n", report.NoEventsWarning)
	case run.DoneBefore > 0 && *p.Selected == run.DoneBefore:
		fmt.Fprintln(c.ErrOrStderr(), "Warning: this request has run before, and has no event left to change. "+
			"For a new repair, give a later time or another --reason.")
	case !r.Execute && *p.Selected >= r.Selection.EffectiveLimit():
		fmt.Fprintln(c.OutOrStdout(), report.LimitReached)
	}
	return nil
}

func printRepair(out io.Writer, r settings.Replay, p report.Replay) {
	switch {
	case r.MarkFailed && !r.Execute:
		fmt.Fprintf(out, "%s would be marked as FAILED%s\nNothing is done without --execute.\n",
			counted(*p.Selected-*p.Replayed, "waiting event", "waiting events"), examples(p.Sample))
	case r.MarkFailed:
		fmt.Fprintf(out, "%s marked as FAILED; %d had changed before.\n", counted(*p.Replayed, "event is", "events are"), *p.Skipped)
	case r.Discard && *p.Selected == 0:
		fmt.Fprintf(out, "Nothing to discard: no selected event was FAILED before %s.\n", r.Selection.FailedBefore.Format(time.RFC3339))
	case r.Discard && !r.Execute:
		fmt.Fprintf(out, "%s would be discarded%s\nNothing is done without --execute.\n",
			counted(*p.Selected-*p.Replayed, "event", "events"), examples(p.Sample))
	case r.Discard:
		fmt.Fprintf(out, "%s discarded, and kept in relayfleet_replay; %d had changed before.\n",
			counted(*p.Replayed, "event is", "events are"), *p.Skipped)
	case !r.Execute:
		fmt.Fprintf(out, "%s would be published again%s\nNothing is done without --execute.\n",
			counted(*p.Selected-*p.Replayed, "event", "events"), examples(p.Sample))
	default:
		fmt.Fprintf(out, "%s for publication again; %d had changed before.\n",
			counted(*p.Replayed, "event waits", "events wait"), *p.Skipped)
	}
	if p.FailedAgain != nil {
		fmt.Fprintf(out, "Of the %s, %s failed again, and %s not published yet.\n",
			counted(*p.Replayed, "replayed event", "replayed events"),
			counted(*p.FailedAgain, "has", "have"), counted(*p.Pending, "is", "are"))
	}
}

func examples(ids []string) string {
	if len(ids) == 0 {
		return "."
	}
	for i := range ids {
		ids[i] = printable(ids[i])
	}
	return ", beginning with " + strings.Join(ids, ", ") + "."
}

// printProgress writes a line every five seconds until stop is called.
func printProgress(w io.Writer, run *replay.Run) (stop func()) {
	ended, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		every := time.NewTicker(5 * time.Second)
		defer every.Stop()
		for {
			select {
			case <-ended:
				return
			case <-every.C:
			}
			if p := run.Progress(); run.Execute && p.Replayed != nil {
				fmt.Fprintf(w, "%d of %d\n", *p.Replayed, *p.Selected)
			}
		}
	}()
	return func() { close(ended); <-done }
}
