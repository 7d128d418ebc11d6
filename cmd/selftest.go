package cmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay/selftest"
)

// maxKills is the largest --kills. It bounds memory use, because all events and records of a test
// are held at once.
const maxKills = 200

// verdicts has the exit status and explanation of each verdict. None has status 1, so that a script
// can tell a verdict from an error.
var verdicts = map[selftest.Verdict]struct {
	status  int
	meaning string
}{
	selftest.Passed:       {0, "each event is in the topic once and in order, and the broker has dropped every repeat"},
	selftest.Failed:       {2, "delivery is not exactly once with this database and these brokers"},
	selftest.Inconclusive: {3, "no relay has repeated an event, so this run proves nothing"},
}

type selftestFlags struct {
	source  settingsFlags
	options selftest.Options
	output  string
	isChild bool
}

func newSelftest() *cobra.Command {
	f := selftestFlags{source: settingsFlags{publishes: true, hasOwnTopic: true}}
	c := &cobra.Command{
		Use:   "selftest (--database-url URL --brokers HOST:PORT | --config FILE) --scratch-topic NAME",
		Short: "Tests exactly-once delivery on your own database and brokers",
		Long: `Tests exactly-once delivery on your own database and brokers.

The test writes events to a scratch outbox in a new schema and publishes them to the scratch topic.
It kills relays after the broker has acknowledged a batch but before they record that, and then
reads the topic back. A run takes about a minute, removes its schema afterwards, and never touches
the fleet's table. It refuses a database with a publication FOR ALL TABLES, because the scratch
tables would stop its subscribers.

The exit status is 0 if the test passed, 2 if it failed, 3 if it was inconclusive, and 1 after an
error.`,
		Example: `  relayfleet selftest --config relay.yaml --owner-uri-file owner-uri --scratch-topic relayfleet-selftest`,
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return f.run(c) },
	}
	f.source.add(c)
	c.Flags().StringVar(&f.options.Topic, "scratch-topic", "", "an existing, empty topic for the events of the test (required)")
	c.Flags().StringVar(&f.options.OwnerURIFile, "owner-uri-file", "",
		"a file with the connection URI of a role that may create a schema (default: the relays' login)")
	c.Flags().BoolVar(&f.options.IgnorePublications, "ignore-publications", false,
		"run despite a publication FOR ALL TABLES; only if it has no subscriber, which the test would stop")
	c.Flags().IntVar(&f.options.Kills, "kills", 15, "the number of relays to kill; each takes about three seconds")
	c.Flags().StringVarP(&f.output, "output", "o", "text", "the output format: text or json")
	c.Flags().BoolVar(&f.isChild, "child", false, "run one relay of a test")
	c.Flag("child").Hidden = true
	return c
}

func (f *selftestFlags) run(c *cobra.Command) error {
	switch {
	case f.isChild:
		return selftest.RunRelay(c.Context(), c.InOrStdin(), c.OutOrStdout())
	case f.output != "text" && f.output != "json":
		return fmt.Errorf("--output %q is neither text nor json", f.output)
	case f.options.Kills < 0 || f.options.Kills > maxKills:
		return fmt.Errorf("--kills must be between 0 and %d", maxKills)
	case f.options.Topic == "":
		return errors.New("--scratch-topic is required: an existing, empty topic that no application uses")
	}
	fleet, err := f.source.load()
	if err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program, to start relays: %w", err)
	}
	f.options.Command, f.options.Log = []string{program, c.Name(), "--child"}, newLog(false)
	ctx, stop := signal.NotifyContext(c.Context(), selftestSignals()...)
	defer stop()
	result, err := selftest.Run(ctx, fleet, f.options)
	switch {
	case result == nil && ctx.Err() != nil:
		return statusError{errors.Join(errors.New("interrupted"), err), interruptedStatus}
	case result == nil:
		return err
	}
	err = errors.Join(writeSelftest(c.OutOrStdout(), f.output, result), err)
	if verdict := verdicts[result.Verdict]; verdict.status != 0 {
		return statusError{errors.Join(errors.New(verdict.meaning), err), verdict.status}
	}
	return err
}

// selftestSignals returns the signals to catch until the scratch schema is removed, so that a
// second Ctrl-C leaves nothing behind. It includes SIGHUP, except under nohup.
func selftestSignals() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{syscall.SIGTERM, os.Interrupt}
	}
	return []os.Signal{syscall.SIGTERM, os.Interrupt, syscall.SIGHUP}
}

func writeSelftest(w io.Writer, format string, r *selftest.Result) error {
	if format == "json" {
		return writeEscapedJSON(w, r)
	}
	var text strings.Builder
	line := func(name, format string, args ...any) {
		fmt.Fprintf(&text, "%-14s%s\n", name, fmt.Sprintf(format, args...))
	}
	line("events", "%d", r.Events)
	line("lost", "%d", r.Lost)
	line("duplicated", "%d", r.Duplicated)
	line("out of order", "%d", r.OutOfOrder)
	line("in doubt", "%d", r.InDoubt)
	line("repeats", "%d after %s, and the broker dropped %d", r.Repeats, counted(r.Kills, "kill", "kills"), r.RepeatsDropped)
	if r.Latency != (selftest.Latency{}) {
		line("latency", "median %.1f ms, 99th percentile %.1f ms", r.Latency.MedianMilliseconds, r.Latency.P99Milliseconds)
	}
	if wakeUp := r.WakeUp; wakeUp.Batches > 0 {
		how := "relays poll"
		if wakeUp.Woken {
			how = "relays are woken"
		}
		line("wake-up", "%s: %d of %d batches followed a notification", how, wakeUp.WokenBatches, wakeUp.Batches)
	}
	fmt.Fprintf(&text, "\n%s: %s.\n", r.Verdict, verdicts[r.Verdict].meaning)
	_, err := io.WriteString(w, text.String())
	return err
}
