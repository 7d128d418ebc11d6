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
	"github.com/relayfleet/relayfleet/relay/settings"
)

func newFailedReplay() *cobra.Command {
	var r settings.Replay
	c := newRepair(&r, &cobra.Command{
		Use:   "replay (--database-url URL | --config FILE) --failed-before TIME --reason TEXT",
		Short: "Queues FAILED events again; a dry run without --execute",
		Long: "Queues FAILED events again and records them in the table relayfleet_replay. Without --execute it\n" +
			"only counts them. Repeating an interrupted command resumes it and replays no event twice.",
	})
	c.Flags().BoolVar(&r.Republish, "republish", false, "take published events in place of FAILED ones, which publishes them once more")
	return c
}

func newFailedDiscard() *cobra.Command {
	return newRepair(&settings.Replay{Discard: true}, &cobra.Command{
		Use:   "discard (--database-url URL | --config FILE) --failed-before TIME --reason TEXT",
		Short: "Gives FAILED events up, which frees their keys; a dry run without --execute",
		Long: "Moves FAILED events from the outbox into the table relayfleet_replay. They are never published, and the later\n" +
			"events of their keys follow. Without --execute it only counts them.",
	})
}

// newRepair adds what a replay and a discard share.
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
	c.Flags().StringVar(&r.Reason, "reason", "", "the reason, for the audit table (required)")
	c.Flags().StringVar(&r.RequestedBy, "requested-by", currentUser(), "the requester, for the audit table")
	c.Flags().IntVar(&r.RowsPerSecond, "rows-per-second", 500, "the rate limit")
	for _, name := range []string{"failed-before", "reason"} {
		_ = c.MarkFlagRequired(name) // Fails only for an unknown flag.
	}
	return c
}

// refuseEmptyFilters keeps an unset shell variable from discarding all events.
func refuseEmptyFilters(c *cobra.Command, r settings.Replay) error {
	s := r.Selection
	for flag, isEmpty := range map[string]bool{"id": len(s.IDs) == 0, "key": len(s.Keys) == 0, "error": s.ErrorPattern == "", "failed-before": s.FailedBefore.Equal(anyTime)} {
		if r.Discard && isEmpty && c.Flags().Changed(flag) {
			return fmt.Errorf("--%s is empty: give it a value", flag)
		}
	}
	return nil
}

// errNoRequester occurs in containers, where the user has no name.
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
	if r.Republish && s.Mapping.ByShard() && s.Retention.Policy == settings.RetentionDelete && s.Retention.SentSeconds == 0 {
		fmt.Fprintln(c.ErrOrStderr(), "Relays delete published rows of this table at once. To keep rows for --republish, set retention.sentSeconds.")
	}
	stop := printProgress(c.ErrOrStderr(), run)
	err = run.Once(c.Context())
	stop()
	p := run.Progress()
	switch {
	case err != nil && c.Context().Err() != nil:
		return errInterrupted
	case err != nil:
		return withMissingTable(err, s.Table)
	case r.Discard && *p.Selected == 0:
		fmt.Fprintf(c.OutOrStdout(), "Nothing to discard: no selected event was FAILED before %s.\n", r.Selection.FailedBefore.Format(time.RFC3339))
	case r.Discard && !r.Execute:
		fmt.Fprintf(c.OutOrStdout(), "%d events would be discarded%s\nNothing is done without --execute.\n", *p.Selected-*p.Replayed, examples(p.Sample))
	case r.Discard:
		fmt.Fprintf(c.OutOrStdout(), "%d events are discarded, and kept in relayfleet_replay; %d had changed before.\n", *p.Replayed, *p.Skipped)
	case !r.Execute:
		fmt.Fprintf(c.OutOrStdout(), "%d events would be published again%s\nNothing is done without --execute.\n", *p.Selected-*p.Replayed, examples(p.Sample))
	default:
		fmt.Fprintf(c.OutOrStdout(), "%d events wait for publication again; %d had changed before.\n", *p.Replayed, *p.Skipped)
	}
	return nil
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
			if p := run.Progress(); p.Replayed != nil {
				fmt.Fprintf(w, "%d of %d\n", *p.Replayed, *p.Selected)
			}
		}
	}()
	return func() { close(ended); <-done }
}
