package plugin

import (
	"fmt"

	"github.com/spf13/cobra"
)

func newVersion(version string) *cobra.Command {
	c := &cobra.Command{
		Use:   "version",
		Short: "Prints the version of the plugin",
		Long: `Prints the version of the plugin.

It needs no cluster. "kubectl relayfleet status -o wide" shows the version of each fleet's relays.`,
		Example: `  kubectl relayfleet version`,
		Args:    cobra.NoArgs,
		Run:     func(c *cobra.Command, _ []string) { fmt.Fprintln(c.OutOrStdout(), version) },
	}
	c.Flags().Bool("client", false, "accepted as for kubectl version; it changes nothing")
	return c
}
