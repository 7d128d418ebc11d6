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

// interruptedStatus is the exit status of an interrupted command. It equals that of a process
// killed by SIGTERM, so that the caller runs the command again.
const interruptedStatus = 128 + int(syscall.SIGTERM)

var errInterrupted error = statusError{errors.New("interrupted: run the same command again to resume"), interruptedStatus}

// statusError is an error with another exit status than 1.
type statusError struct {
	error
	status int
}

// Execute runs the command line and returns the exit status. The first SIGTERM or interrupt cancels
// the command; the second ends the process.
func Execute() int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	context.AfterFunc(ctx, stop)
	if err := rootFor(os.Args[0]).ExecuteContext(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "relayfleet:", printableError(withoutURIs(err, os.Args[1:])))
		if special, ok := errors.AsType[statusError](err); ok {
			return special.status
		}
		return 1
	}
	return 0
}

// printableError sanitizes an error, which may quote a server, for a terminal.
func printableError(err error) string {
	lines := strings.Split(err.Error(), "\n")
	for i := range lines {
		lines[i] = printable(lines[i])
	}
	return strings.Join(lines, "\n")
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:   "relayfleet",
		Short: "Publishes the events of a PostgreSQL outbox table to Kafka",
		Example: `  # Create a table and a topic, and publish every row that is inserted
  relayfleet relay --database-url "$DATABASE_URL" --brokers localhost:9092 --topic orders --create`,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(
		newRelay(), newHealth(), newReplay(), newProvision(), newFailed(),
		newSchema(), newCompare(), newSelftest(), newValidate(), newVersion(),
	)
	addManager(root)
	refuseURIAsHelpTopic(root)
	refuseUnknownSubcommands(root)
	return root
}

// refuseUnknownSubcommands makes a mistyped subcommand an error. Below the root, cobra would print
// help and exit with status 0.
func refuseUnknownSubcommands(parent *cobra.Command) {
	for _, c := range parent.Commands() {
		if !c.Runnable() {
			c.Args, c.RunE = cobra.NoArgs, func(c *cobra.Command, _ []string) error { return c.Help() }
		}
		refuseUnknownSubcommands(c)
	}
}
