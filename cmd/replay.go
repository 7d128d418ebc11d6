package cmd

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/replay"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

type replayFlags struct {
	config  string
	listen  string
	result  string
	verbose bool
}

func newReplay() *cobra.Command {
	var f replayFlags
	c := &cobra.Command{
		Use:   "replay --config FILE",
		Short: "Executes an OutboxReplay, in the operator's Job for that resource",
		Long: `Executes an OutboxReplay, in the operator's Job for that resource.

The operator runs this command for you. To replay events yourself, use "relayfleet failed replay".

FILE is a relay's settings file with the additional key "replay". The command retries until the
replay is done.`,
		Example: `  relayfleet replay --config replay.yaml`,
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runReplay(c.Context(), c.OutOrStdout(), f) },
	}
	c.Flags().StringVar(&f.config, "config", "", "the settings file (required)")
	c.Flags().StringVar(&f.listen, "listen", ":8080", "the address for the progress report; empty turns it off")
	c.Flags().StringVar(&f.result, "result", "", "a file for the result, as JSON (default: none)")
	c.Flags().BoolVar(&f.verbose, "verbose", false, "enable debug logging")
	_ = c.MarkFlagRequired("config") // Fails only for an unknown flag.
	return c
}

func runReplay(ctx context.Context, out io.Writer, f replayFlags) error {
	data, err := readSettings(f.config)
	if err != nil {
		return err
	}
	s, r, err := settings.ParseReplay(data)
	if err != nil {
		return err
	}
	log := newLog(f.verbose).With(resourceAttr("replay", s.Fleet.Namespace, r.Name))
	logRetry := func(err error) {
		log.Warn("replay failed, will retry", "error", err)
		if postgres.Classify(err).Code == problem.HistoryUnnumbered {
			fmt.Fprintln(out, err) // The user must copy its SQL, whose quotes the JSON log escapes.
		}
	}
	run, closeAll, err := relay.OpenReplay(s, r, logRetry) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return err
	}
	defer closeAll()
	yes := func() bool { return true }
	stopServing, err := serveAll(ctx, log, []endpoint{
		{"reports", f.listen, report.Handler(replayReport(ctx, s, r, run), yes, yes), 5 * time.Second, false},
	})
	if err != nil {
		return err
	}
	defer stopServing()
	kind := "dry run"
	if r.Execute {
		kind = "replay"
	}
	log.Info(kind+" starting", "version", version, "table", s.Table.Schema+"."+s.Table.Name,
		"execute", r.Execute, "discard", r.Discard, "markFailed", r.MarkFailed)
	err = run.UntilDone(ctx)
	logResult(log, kind, run.Progress())
	if err := writeResult(f.result, run.Progress()); err != nil {
		log.Error("writing the result failed", "error", err)
	}
	if ctx.Err() != nil && !run.Progress().Done {
		return errInterrupted
	}
	return err
}

func replayReport(ctx context.Context, s settings.Settings, r settings.Replay, run *replay.Run) func() report.Report {
	return func() report.Report {
		progress := run.Progress()
		state := report.Running
		switch {
		case ctx.Err() != nil:
			state = report.Stopping
		case progress.Waiting != nil:
			state = report.Waiting
		}
		return report.Report{
			Version: report.Version, Namespace: s.Fleet.Namespace, Resource: r.UID, Pod: os.Getenv("POD_UID"),
			Settings: s.Hash(), Build: version, State: state, Replay: &progress,
		}
	}
}

func logResult(log *slog.Logger, kind string, p report.Replay) {
	count := func(n *int64) any {
		if n == nil {
			return "unknown"
		}
		return *n
	}
	log.Info(kind+" ended", "done", p.Done, "selected", count(p.Selected), "replayed", count(p.Replayed), "skipped", count(p.Skipped),
		"failedAgain", count(p.FailedAgain), "pending", count(p.Pending))
}

// writeResult writes the replay's result as JSON. It writes in place, without a rename, because the
// file may be a container's termination log.
func writeResult(path string, p report.Replay) error {
	if path == "" {
		return nil
	}
	data, err := report.EncodeReplay(p)
	if err != nil {
		return err
	}
	if err := os.WriteFile(path, data, 0o600); err != nil {
		return fmt.Errorf("write the result: %w", err)
	}
	return nil
}
