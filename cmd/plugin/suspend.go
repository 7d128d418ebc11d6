package plugin

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

func newSuspend(connect connector) *cobra.Command {
	var timeout time.Duration
	c := &cobra.Command{
		Use:   "suspend NAME",
		Short: "Stops all relays of a fleet",
		Long: `Stops all relays of a fleet.

This sets spec.suspend and waits until the last relay has stopped. New events wait in the table
until you run "kubectl relayfleet resume".`,
		Example: `  kubectl relayfleet suspend orders -n shop`,
		Args:    needsFleetName,
		RunE:    func(c *cobra.Command, args []string) error { return suspendFleet(c, connect, args[0], timeout) },
	}
	c.Flags().DurationVar(&timeout, "timeout", 2*time.Minute, "how long to wait for the relays to stop; 0 only sets spec.suspend")
	return c
}

func suspendFleet(c *cobra.Command, connect connector, name string, timeout time.Duration) error {
	cluster, key, err := connect.toFleet(name)
	if err != nil {
		return err
	}
	warnOfUndo(c, cluster, key, "suspend")
	if err := cluster.SetSuspended(c.Context(), key, true); err != nil {
		return err
	}
	if timeout == 0 {
		fmt.Fprintf(c.OutOrStdout(), "%s: spec.suspend is true. Its relays may still be running.\n", key)
		return nil
	}
	fmt.Fprintln(c.ErrOrStderr(), "Waiting until the relays have stopped.")
	switch err := cluster.AwaitStop(c.Context(), key, timeout, connectionFlags(c, "context")); {
	case errors.Is(err, fleet.ErrStopUnconfirmed): // The right to patch a fleet is enough for this command.
		fmt.Fprintf(c.OutOrStdout(), "%s: %v.\n", key, err)
	case err != nil:
		return err
	default:
		fmt.Fprintf(c.OutOrStdout(), "%s is suspended: its relays have stopped, and events wait in the table.\n", key)
	}
	return nil
}
