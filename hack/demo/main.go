// Command demo shows Relayfleet on a real PostgreSQL and Kafka, and on Kubernetes if available.
// The script run, beside it, compiles and starts it.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/hack/demo/scenario"
	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := command().ExecuteContext(ctx)
	if err != nil && ctx.Err() != nil {
		err = errors.New("interrupted. `make demo` begins again, `make cluster-down` removes what is left")
	}
	stop()
	if err != nil {
		service.Explain(os.Stderr, err)
		os.Exit(1)
	}
}

func command() *cobra.Command {
	root := &cobra.Command{
		Use: "demo", Short: "Show Relayfleet on a real Kubernetes, PostgreSQL and Kafka",
		Args: cobra.NoArgs, SilenceUsage: true, SilenceErrors: true,
		RunE: func(c *cobra.Command, _ []string) error { return demo(c.Context(), c.OutOrStdout()) },
	}
	root.AddCommand(
		&cobra.Command{
			Use: "fetch", Short: "Download PostgreSQL and Kafka", Args: cobra.NoArgs,
			RunE: func(c *cobra.Command, _ []string) error { return stack.FetchServices(c.Context(), c.ErrOrStderr()) },
		},
		&cobra.Command{
			Use: "sql STATEMENTS", Short: "Run statements in the demo's database, whose outbox is the table outbox", Args: cobra.ExactArgs(1),
			RunE: func(c *cobra.Command, args []string) error {
				return scenario.SQL(c.Context(), scenario.Demo, c.OutOrStdout(), args[0])
			},
		},
		&cobra.Command{
			Use: "down", Short: "End the demo's cluster, database and broker", Args: cobra.NoArgs,
			RunE: func(c *cobra.Command, _ []string) error { return stack.Down(c.Context(), c.ErrOrStderr()) },
		},
	)
	return root
}

func demo(ctx context.Context, w io.Writer) (err error) {
	s, err := stack.Up(ctx, w)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close(context.WithoutCancel(ctx))) }()
	result, err := scenario.Run(ctx, s, scenario.Demo, w)
	if result.ExitCode != 0 {
		fmt.Fprintf(w, "The killed relay ended with exit code %d.\n", result.ExitCode)
	}
	if result.ScaledOutAfter > 0 {
		fmt.Fprintf(w, "The operator added a relay %.0f s after the burst; it published after %.0f s.\n", result.DecidedAfter.Seconds(), result.ScaledOutAfter.Seconds())
	}
	if result.Verdict.Committed > 0 { // Otherwise the run failed before the check.
		fmt.Fprintf(w, "Verdict: %s.\n", result.Verdict)
	}
	if s.HasCluster() {
		fmt.Fprintf(w, "The cluster stays up until `make cluster-down`. To look at it:\n  export KUBECONFIG=%q PATH=%q; kubectl get outboxrelays -A\n",
			s.Kubectl.Kubeconfig, filepath.Dir(s.Kubectl.Program)+":"+s.Dir()+":$PATH")
		fmt.Fprintf(w, "To open its page in your browser:\n  %s\n", s.PageCommand())
	} else {
		fmt.Fprintln(w, "With root or a running Docker engine the demo adds Kubernetes, where the operator scales the relays out and in.")
	}
	return err
}
