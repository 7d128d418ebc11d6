// Package cmd is the command line: a file per subcommand, each of which only
// reads its flags and puts the parts together.
package cmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
)

// interruptedStatus is the exit status of a command that was ended before its work
// was: as of a process that SIGTERM ends, so that whoever runs it does it again.
const interruptedStatus = 128 + int(syscall.SIGTERM)

var errInterrupted = errors.New("interrupted: what is done stays done, and the same command does the rest")

// Execute runs the command line and returns the exit status: 0, or after a sentence
// on standard error interruptedStatus or 1. SIGTERM and an interrupt end the context
// of the command; a second one ends the process.
func Execute() int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	context.AfterFunc(ctx, stop)
	if err := newRoot().ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "relayfleet:", legible(err))
		if errors.Is(err, errInterrupted) {
			return interruptedStatus
		}
		return 1
	}
	return 0
}

// legible is the text of an error, which may quote a server, for a terminal.
func legible(err error) string {
	lines := strings.Split(err.Error(), "\n")
	for i := range lines {
		lines[i] = printable(lines[i])
	}
	return strings.Join(lines, "\n")
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:           "relayfleet",
		Short:         "Runs fleets of outbox relays: PostgreSQL to Kafka by a guarded claim loop",
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(newRelay(), newReplay(), newFailed(), newSchema(), newValidate(), newVersion())
	addManager(root)
	return root
}
