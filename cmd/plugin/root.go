// Package plugin is the command line of `kubectl relayfleet`: one file per command.
package plugin

import (
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// connector connects to the cluster that flags such as --kubeconfig and --context select.
type connector func() (*fleet.Cluster, error)

// New returns the plugin's root command.
func New(version string) *cobra.Command {
	root := &cobra.Command{
		Use:   "kubectl-relayfleet",
		Short: "Shows and repairs the Relayfleet fleets of a cluster",
		Long: `Shows and repairs the Relayfleet fleets of a cluster.

A fleet is one OutboxRelay and its relays. The plugin uses your kubeconfig and acts with your
permissions.

Where a command takes NAME, you can write orders, shop/orders or outboxrelay/orders.`,
		Example: `  # List all fleets, the worst first
  kubectl relayfleet status

  # Show one fleet, and what to do next
  kubectl relayfleet status orders -n shop`,
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl relayfleet"},
		Version:       version,
		SilenceUsage:  true,
		SilenceErrors: true,

		PersistentPreRunE: func(c *cobra.Command, _ []string) error { return refuseDryRunAsValue(connectionFlags(c, "namespace")) },
	}
	rules, overrides := clientcmd.NewDefaultClientConfigLoadingRules(), &clientcmd.ConfigOverrides{}
	flags := root.PersistentFlags()
	flags.StringVar(&rules.ExplicitPath, "kubeconfig", "", "the kubeconfig file")
	flags.StringVar(&overrides.CurrentContext, "context", "", "the kubeconfig context to use")
	flags.StringVarP(&overrides.Context.Namespace, "namespace", "n", "", "the namespace of the fleet")
	flags.StringVar(&overrides.AuthInfo.Impersonate, "as", "", "the user to impersonate")
	flags.StringArrayVar(&overrides.AuthInfo.ImpersonateGroups, "as-group", nil, "a group to impersonate")
	connect := func() (*fleet.Cluster, error) { return fleet.Connect(rules, overrides) }

	root.AddCommand(
		newStatus(connect), newSuspend(connect), newResume(connect), newScale(connect), newReplay(connect), newDiscard(connect),
		newFailed(connect), newLogs(connect), newBundle(connect, version), newCheck(connect),
		newUI(connect), newVersion(version),
	)
	return root
}

// warnOfUndo prints a warning if a GitOps tool may revert a change to the fields. It ignores
// errors, because an emergency stop must not depend on permission to read the fleet.
func warnOfUndo(c *cobra.Command, cluster *fleet.Cluster, key client.ObjectKey, fields ...string) {
	relay := &v1beta1.OutboxRelay{}
	if cluster.Client.Get(c.Context(), key, relay) == nil {
		if warning := fleet.UndoWarning(relay, fields...); warning != "" {
			if !cluster.Selector.Empty() {
				warning = key.String() + ": " + warning
			}
			fmt.Fprintln(c.ErrOrStderr(), printable(warning))
		}
	}
}

// connectionFlags returns the user's --kubeconfig, --as and --as-group flags, and those named in
// more. Suggested commands repeat them, so that they act on the same cluster as the same user.
func connectionFlags(c *cobra.Command, more ...string) (words []string) {
	for _, name := range append(more, "kubeconfig", "as") {
		if value, _ := c.Flags().GetString(name); value != "" {
			words = append(words, "--"+name, value)
		}
	}
	groups, _ := c.Flags().GetStringArray("as-group")
	for _, group := range groups {
		words = append(words, "--as-group", group)
	}
	return words
}
