package plugin

import (
	"fmt"

	"github.com/spf13/cobra"
)

func newSuspend(connect connector) *cobra.Command {
	return &cobra.Command{
		Use:   "suspend NAME",
		Short: "Stops all relays of a fleet; events wait in the table",
		Args:  needsFleetName,
		RunE: func(c *cobra.Command, args []string) error {
			cluster, key, err := connect.toFleet(args[0])
			if err != nil {
				return err
			}
			warnOfUndo(c, cluster, key, "suspend")
			if err := cluster.SetSuspended(c.Context(), key, true); err != nil {
				return err
			}
			fmt.Fprintf(c.OutOrStdout(), "%s is suspended: its relays stop, and events wait in the table.\n", key)
			return nil
		},
	}
}
