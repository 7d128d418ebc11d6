package plugin

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

func newSuspend(connect connector) *cobra.Command {
	var selected selection
	var dryRun dryRunFlag
	var timeout time.Duration
	c := &cobra.Command{
		Use:   "suspend NAME",
		Short: "Stops all relays of a fleet",
		Long: `Stops all relays of a fleet.

This sets spec.suspend and waits until the last relay has stopped. New events wait in the table
until you run "kubectl relayfleet resume".`,
		Example: `  kubectl relayfleet suspend orders -n shop

  # See which fleets a label would suspend
  kubectl relayfleet suspend -A -l team=a --dry-run`,
		Args: selected.needsNameOrSelector,
		RunE: func(c *cobra.Command, args []string) error {
			cluster, keys, err := selected.toFleets(c, connect, args)
			if err != nil {
				return err
			}
			cluster.DryRunsPatches = dryRun.isOn
			return suspendFleets(c, cluster, keys, timeout)
		},
	}
	c.Flags().DurationVar(&timeout, "timeout", 2*time.Minute, "how long to wait for a fleet's relays to stop; 0 only sets spec.suspend")
	selected.addFlags(c, changeAllNamespaces)
	dryRun.addTo(c, patchDryRunUsage)
	return c
}

// suspendFleets suspends all fleets before it waits for any, so that they stop together.
func suspendFleets(c *cobra.Command, cluster *fleet.Cluster, keys []client.ObjectKey, timeout time.Duration) error {
	var stopping []client.ObjectKey
	refused := forEachFleet(keys, func(key client.ObjectKey) error {
		warnOfUndo(c, cluster, key, "suspend")
		switch err := cluster.SetSuspended(c.Context(), key, true); {
		case err != nil:
			return err
		case cluster.DryRunsPatches:
			fmt.Fprintf(c.OutOrStdout(), "%s would be suspended (dry run).\n", key)
		case timeout == 0:
			fmt.Fprintf(c.OutOrStdout(), "%s: spec.suspend is true. Its relays may still be running.\n", key)
		default:
			stopping = append(stopping, key)
		}
		return nil
	})
	if len(stopping) > 0 {
		fmt.Fprintln(c.ErrOrStderr(), "Waiting until the relays have stopped.")
	}
	return errors.Join(refused, forEachFleet(stopping, func(key client.ObjectKey) error {
		switch err := cluster.AwaitStop(c.Context(), key, timeout, connectionFlags(c, "context")); {
		case errors.Is(err, fleet.ErrStopUnconfirmed): // The right to patch a fleet is enough for this command.
			fmt.Fprintf(c.OutOrStdout(), "%s: %v.\n", key, err)
		case err != nil:
			return err
		default:
			fmt.Fprintf(c.OutOrStdout(), "%s is suspended: its relays have stopped, and events wait in the table.\n", key)
		}
		return nil
	}))
}
