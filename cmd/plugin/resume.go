package plugin

import (
	"fmt"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func newResume(connect connector) *cobra.Command {
	var selected selection
	var dryRun dryRunFlag
	c := &cobra.Command{
		Use:     "resume NAME",
		Short:   "Starts the relays of a suspended fleet",
		Example: `  kubectl relayfleet resume orders -n shop`,
		Args:    selected.needsNameOrSelector,
		RunE: func(c *cobra.Command, args []string) error {
			cluster, keys, err := selected.toFleets(c, connect, args)
			if err != nil {
				return err
			}
			cluster.DryRunsPatches = dryRun.isOn
			return forEachFleet(keys, func(key client.ObjectKey) error {
				warnOfUndo(c, cluster, key, "suspend")
				switch err := cluster.SetSuspended(c.Context(), key, false); {
				case err != nil:
					return err
				case dryRun.isOn:
					fmt.Fprintf(c.OutOrStdout(), "%s would be resumed (dry run).\n", key)
				default:
					fmt.Fprintf(c.OutOrStdout(), "%s is resumed: its relays start and publish the waiting events.\n", key)
				}
				return nil
			})
		},
	}
	selected.addFlags(c, changeAllNamespaces)
	dryRun.addTo(c, patchDryRunUsage)
	return c
}
