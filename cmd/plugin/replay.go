package plugin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
	"github.com/relayfleet/relayfleet/controllers/resources"
	"github.com/relayfleet/relayfleet/relay/report"
)

// replayRun holds the flags and state of one replay, discard or mark command.
type replayRun struct {
	fleet.Repair

	words         repairWords
	since, before string
	execute       bool
	dryRun        dryRunFlag
	timeout       time.Duration

	in         io.Reader
	out, notes io.Writer
	cluster    *fleet.Cluster
	flags      []string
	// key identifies the OutboxReplay that the command has created.
	key client.ObjectKey
}

// repairWords are the words of the output that differ between replay, discard and mark.
type repairWords struct{ verb, done, question, running, result string }

func newReplay(connect connector) *cobra.Command {
	r := &replayRun{words: repairWords{"replay", "replayed", "Replay these events?", "Replaying", "Queued for publication again"}}
	c := r.command(connect, &cobra.Command{
		Use:   "replay NAME --reason TEXT",
		Short: "Queues FAILED events to be published again",
		Long: `Queues FAILED events to be published again.

It first counts the selected events in a dry run, and then asks you to confirm. In a script, add
--execute to skip the question. With --dry-run, it only counts.

The reason and your user name are recorded in the OutboxReplay and in the audit table
relayfleet_replay.`,
		Example: `  # Replay the events that were too large
  kubectl relayfleet replay orders -n shop --error '%larger than%' --reason 'limit raised'`,
	})
	c.Flags().BoolVar(&r.Republish, "republish", false, "select published events instead of FAILED events, and publish them again")
	return c
}

func newDiscard(connect connector) *cobra.Command {
	r := &replayRun{
		Repair: fleet.Repair{Discard: true},
		words: repairWords{
			verb:     "discard",
			done:     "discarded",
			question: "Discard these events, so that they are never published?",
			running:  "Discarding",
			result:   "Discarded, and kept in relayfleet_replay",
		},
	}
	return r.command(connect, &cobra.Command{
		Use:   "discard NAME --reason TEXT",
		Short: "Discards FAILED events, so that the events that they block can be published",
		Long: `Discards FAILED events, so that the events that they block can be published.

It first counts the selected events in a dry run, and then asks you to confirm. In a script, add
--execute to skip the question. With --dry-run, it only counts.

A discarded event is never published. It moves from the outbox to the audit table relayfleet_replay.`,
		Example: `  kubectl relayfleet discard orders -n shop --id 4711 --reason 'a test order'`,
	})
}

func newFailedMark(connect connector) *cobra.Command {
	r := &replayRun{
		Repair: fleet.Repair{MarkFailed: true},
		words:  repairWords{"mark", "marked", "Mark these events as FAILED?", "Marking", "Marked as FAILED"},
	}
	c := r.command(connect, &cobra.Command{
		Use:   "mark NAME --for-topic TOPIC --reason TEXT",
		Short: "Marks the waiting events of a wrong topic as FAILED",
		Long: `Marks the waiting events of a wrong topic as FAILED.

Use this when rows specify a topic that will never exist. Once the events are FAILED, you can list,
correct or discard them.

It first counts the selected events in a dry run, and then asks you to confirm. In a script, add
--execute to skip the question. With --dry-run, it only counts.`,
		Example: `  kubectl relayfleet failed mark orders -n shop --for-topic ordres --reason 'mistyped topic'`,
	})
	c.Flag("for-topic").Usage = "select the events of these topics (required)"
	c.Flag("until").Usage = "select events that were created before this time (default: now)"
	c.Flag("failed-before").Hidden = true
	_ = c.MarkFlagRequired("for-topic") // Fails only for an unknown flag.
	return c
}

// selects returns two phrases that describe the selected events in messages, such as "FAILED" and
// "became FAILED".
func (r *replayRun) selects() (state, happened string) {
	switch {
	case r.MarkFailed:
		return "waiting", "are waiting and were created"
	case r.Republish:
		return "published", "were published"
	}
	return "FAILED", "became FAILED"
}

func (r *replayRun) command(connect connector, c *cobra.Command) *cobra.Command {
	c.Args, c.RunE = needsFleetName, func(c *cobra.Command, args []string) (err error) {
		if err := r.readFlags(c); err != nil {
			return err
		}
		var relay client.ObjectKey
		r.cluster, relay, err = connect.toFleet(args[0])
		if err != nil {
			return err
		}
		r.in, r.out, r.notes = c.InOrStdin(), c.OutOrStdout(), c.ErrOrStderr()
		r.flags = connectionFlags(c, "context")
		return r.run(c.Context(), relay)
	}
	c.Flags().StringVar(&r.Reason, "reason", "", "the reason to record in the audit table (required, except with --dry-run)")
	c.Flags().StringVar(&r.before, "failed-before", "",
		"select events that failed before this time, such as 2026-12-01T10:00:00Z (default: now)")
	c.Flags().StringVar(&r.before, "until", "", "an alias for --failed-before")
	c.MarkFlagsMutuallyExclusive("failed-before", "until")
	c.Flags().StringVar(&r.since, "since", "", "select events from this time on, such as 2026-12-01T09:00:00Z (default: any time)")
	c.Flags().StringSliceVar(&r.Selection.Topics, "for-topic", nil, "select the events of these topics (default: all)")
	c.Flags().StringSliceVar(&r.Selection.IDs, "id", nil, "select the rows with these primary keys (default: all)")
	c.Flags().StringSliceVar(&r.Selection.Keys, "key", nil, "select the events with these keys (default: all)")
	c.Flags().StringVar(&r.Selection.ErrorPattern, "error", "",
		"select events whose error matches this LIKE pattern; % is any text, _ is one character")
	c.Flags().Int64Var(&r.Selection.Limit, "limit", fleet.DefaultReplayLimit, "the maximum number of events, oldest first")
	c.Flags().BoolVar(&r.execute, "execute", false, r.words.verb+" after the dry run without asking")
	r.dryRun.addTo(c, "only count the events, and "+r.words.verb+" none")
	c.Flags().DurationVar(&r.timeout, "timeout", 10*time.Minute, "how long to wait for the dry run, and then for the "+r.words.verb)
	return c
}

func (r *replayRun) readFlags(c *cobra.Command) error {
	// An unset shell variable must not widen the selection to all events.
	for flag, isEmpty := range map[string]bool{
		"id":            len(r.Selection.IDs) == 0,
		"key":           len(r.Selection.Keys) == 0,
		"error":         r.Selection.ErrorPattern == "",
		"failed-before": r.before == "",
		"for-topic":     len(r.Selection.Topics) == 0,
		"since":         r.since == "",
		"until":         r.before == "",
	} {
		if isEmpty && c.Flags().Changed(flag) {
			return fmt.Errorf("--%s is empty: give it a value, or leave it out", flag)
		}
	}
	if r.dryRun.isOn && strings.TrimSpace(r.Reason) == "" {
		r.Reason = "dry run" // An OutboxReplay needs one.
	}
	values := slices.Concat([]string{r.Reason, r.Selection.ErrorPattern}, r.Selection.IDs, r.Selection.Keys, r.Selection.Topics)
	if err := refuseDryRunAsValue(values); err != nil {
		return err
	}
	switch {
	case r.dryRun.isOn && r.execute:
		return errors.New("--dry-run cannot be combined with --execute: leave one of them out")
	case strings.TrimSpace(r.Reason) == "":
		return errors.New("add --reason TEXT: the audit table records why events were " + r.words.done)
	case r.Selection.Limit < 1:
		return errors.New("--limit must be at least 1")
	case r.timeout <= 0:
		return errors.New("--timeout must be positive")
	}
	end := "failed-before"
	if c.Flags().Changed("until") {
		end = "until"
	}
	// The resource stores whole seconds. Round the start down and the end up to miss no event.
	return errors.Join(
		parseTime("since", r.since, 0, &r.Selection.Since),
		parseTime(end, r.before, time.Second-1, &r.Selection.Until),
	)
}

// parseTime parses a flag's RFC 3339 value, adds margin, and stores the result in whole seconds. An
// empty value leaves target unchanged.
func parseTime(flag, value string, margin time.Duration, target *metav1.Time) error {
	if value == "" {
		return nil
	}
	parsed, err := time.Parse(time.RFC3339, value)
	if err != nil || parsed.IsZero() {
		return fmt.Errorf("--%s %q is not a time such as 2026-12-01T10:00:00Z", flag, value)
	}
	*target = metav1.NewTime(parsed.Add(margin).Truncate(time.Second))
	return nil
}

func (r *replayRun) run(ctx context.Context, relay client.ObjectKey) error {
	replay, err := r.cluster.StartDryRun(ctx, relay, r.Repair)
	if err != nil {
		return err
	}
	r.key = client.ObjectKeyFromObject(replay)
	_, happened := r.selects()
	if !r.Selection.Since.IsZero() {
		happened += " since " + r.Selection.Since.UTC().Format(time.RFC3339) + " and"
	}
	fmt.Fprintf(r.out, "Dry run %s: counting the events of %s that %s before %s.\n",
		r.key.Name, relay, happened, replay.Spec.Selection.End().UTC().Format(time.RFC3339))
	r.noteRepublishLimit(ctx, relay)
	counted, err := r.follow(ctx)
	switch {
	case counted.Stalled: // The user may need the log of its pod.
		return fmt.Errorf("%w\nOnly the dry run has started, and no event was %s, so run this command again after the fix. "+
			"OutboxReplay %s is kept, so that you can inspect it", err, r.words.done, r.key)
	case err != nil:
		return errors.Join(fmt.Errorf("the dry run has not finished, and no event was %s: %w", r.words.done, err), r.deleteDryRun(ctx))
	}
	if isApproved := r.seekApproval(ctx, counted); !isApproved {
		return r.deleteDryRun(ctx)
	}
	return r.replay(ctx)
}

// noteRepublishLimit tells the user if retention limits what --republish can find. It ignores a
// failed read of the fleet, which StartDryRun has just read successfully.
func (r *replayRun) noteRepublishLimit(ctx context.Context, key client.ObjectKey) {
	if !r.Republish {
		return
	}
	if relay, err := r.cluster.Get(ctx, key); err == nil && resources.RepublishLimit(relay) != "" {
		fmt.Fprintf(r.out, "Note: %s.\n", resources.RepublishLimit(relay))
	}
}

// seekApproval shows the result of the dry run, and decides whether to go on.
func (r *replayRun) seekApproval(ctx context.Context, counted fleet.ReplaySummary) bool {
	if counted.Selected != nil && *counted.Selected == 0 {
		state, _ := r.selects()
		fmt.Fprintf(r.out, "No %s event matches.\n", state)
		if r.execute {
			fmt.Fprintf(r.notes, "Warning: %s.\n", report.NoEventsWarning)
		}
		return false
	}
	fmt.Fprintf(r.out, "Selected: %s\n", countFigure(counted.Selected, nil))
	if len(counted.Sample) > 0 {
		fmt.Fprintf(r.out, "First ids: %s\n", printable(strings.Join(counted.Sample, ", ")))
	}
	if counted.Selected != nil && *counted.Selected == r.Selection.Limit {
		fmt.Fprintln(r.out, report.LimitReached)
	}
	_, canAsk := terminalOf(r.in)
	switch {
	case r.dryRun.isOn:
		fmt.Fprintf(r.out, "No event was %s (dry run).\n", r.words.done)
	case r.execute:
		return true
	case canAsk:
		if isConfirmed := r.askToConfirm(ctx); isConfirmed {
			return true
		}
		fmt.Fprintf(r.out, "No event was %s.\n", r.words.done)
	default:
		fmt.Fprintf(r.out, "No event was %s. To %s them, add --execute.\n", r.words.done, r.words.verb)
	}
	return false
}

func (r *replayRun) askToConfirm(ctx context.Context) bool {
	fmt.Fprint(r.notes, r.words.question+" [y/N] ")
	answers := make(chan string, 1)
	go func() { // Read in the background, because Ctrl-C does not interrupt a read.
		answer, _ := bufio.NewReader(r.in).ReadString('\n')
		answers <- strings.ToLower(strings.TrimSpace(answer))
	}()
	select {
	case answer := <-answers:
		return answer == "y" || answer == "yes"
	case <-ctx.Done():
		fmt.Fprintln(r.notes)
		return false
	}
}

// lastRequestTimeout bounds the requests that Ctrl-C must not cancel.
const lastRequestTimeout = 10 * time.Second

func (r *replayRun) deleteDryRun(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastRequestTimeout)
	defer cancel()
	if err := r.cluster.DeleteReplay(ctx, r.key); err != nil {
		return fmt.Errorf("the dry run, OutboxReplay %s, was not deleted: %w", r.key, err)
	}
	return nil
}

func (r *replayRun) replay(ctx context.Context) error {
	// Ctrl-C must not cancel this request, or the user would not know whether the replay has
	// started.
	starting, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastRequestTimeout)
	defer cancel()
	if err := r.cluster.Execute(starting, r.key); errors.Is(err, fleet.ErrFleetChanged) {
		return errors.Join(fmt.Errorf("no event was %s: %w", r.words.done, err), r.deleteDryRun(ctx))
	} else if err != nil {
		return fmt.Errorf("OutboxReplay %s may not have started: %w", r.key, err)
	}
	fmt.Fprintf(r.out, "%s as OutboxReplay %s.\n", r.words.running, r.key)
	result, err := r.follow(ctx)
	switch {
	case err == nil:
		fmt.Fprintf(r.out, "%s: %s. Skipped, because they had changed: %s.\n",
			r.words.result, countFigure(result.Replayed, nil), countFigure(result.Skipped, nil))
		if result.FailedAgain != nil {
			fmt.Fprintf(r.out, "Failed again: %s. Not published yet: %s.\n",
				countFigure(result.FailedAgain, nil), countFigure(result.Pending, nil))
		}
		if result.Skipped != nil && *result.Skipped > 0 {
			fmt.Fprintf(r.notes, "Warning: %s of the %s selected events had changed since the dry run, so only %s could be %s. "+
				"Check the audit table relayfleet_replay for another replay or discard.\n",
				countFigure(result.Skipped, nil), countFigure(result.Selected, nil), countFigure(result.Replayed, nil), r.words.done)
		}
		return nil
	case result.Stalled || errors.Is(err, errReplayDeleted):
		return err
	default:
		return fmt.Errorf("%w\nThe %s continues in the cluster: kubectl get outboxreplay %s -n %s%s",
			err, r.words.verb, r.key.Name, r.key.Namespace, fleet.ShellWords(r.flags))
	}
}
