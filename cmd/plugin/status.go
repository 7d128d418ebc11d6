package plugin

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1beta1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// statusView holds the flags and output streams of the status command.
type statusView struct {
	outputFlags
	selection

	out, notes io.Writer
	// name is the fleet to show, or empty to list all.
	name     string
	scope    fleet.Scope
	coloured bool
	// flags, such as --context, are added to the commands that the output suggests.
	flags []string
}

func newStatus(connect connector) *cobra.Command {
	var v statusView
	var watch bool
	c := &cobra.Command{
		Use:        "status [NAME]",
		SuggestFor: []string{"get", "list", "describe"},
		Short:      "Shows the state of all fleets, or of one fleet",
		Long: `Shows the state of all fleets, or of one fleet.

Without NAME, it lists the fleets in all namespaces, the worst first. With NAME, it explains that
fleet's state and what to do next, or prints its row if you add -o wide or --no-headers. The exit
status does not depend on the state.

LAG is the backlog age: the age of the oldest event that can be published. Blocked events do not
count. OLDEST, in -o wide and in "kubectl get", includes them.`,
		Example: `  kubectl relayfleet status
  kubectl relayfleet status -l team=a -o wide
  kubectl relayfleet status shop/orders --watch`,
		Args: v.acceptsName,
		RunE: func(c *cobra.Command, args []string) error {
			if err := v.validate(); err != nil {
				return err
			}
			v.out, v.notes = c.OutOrStdout(), c.ErrOrStderr()
			v.flags = connectionFlags(c, "context")
			_, isTerminal := terminalOf(v.out)
			v.coloured = isTerminal && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
			cluster, err := v.connect(connect, args)
			if err != nil {
				return err
			}
			return v.run(c.Context(), cluster, watch)
		},
	}
	v.outputFlags.addFlags(c)
	v.selection.addFlags(c, showAllNamespaces)
	c.Flags().BoolVarP(&watch, "watch", "w", false, "keep showing changes until interrupted")
	return c
}

// connect connects to the cluster, and sets v.name if args name a fleet.
func (v *statusView) connect(connect connector, args []string) (*fleet.Cluster, error) {
	if len(args) == 0 {
		return v.narrow(connect)()
	}
	cluster, key, err := connect.toFleet(args[0])
	v.name = key.Name
	return cluster, err
}

func (v *statusView) run(ctx context.Context, cluster *fleet.Cluster, watch bool) (err error) {
	var relays []*v1beta1.OutboxRelay
	if v.name != "" {
		relay, err := cluster.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: v.name})
		if err != nil {
			return err
		}
		v.scope = fleet.Scope{Namespaces: []string{cluster.Namespace}}
		relays = append(relays, relay)
	} else {
		v.scope, err = cluster.Scope(ctx)
		if err != nil {
			return err
		}
	}
	// Unlike kubectl, the plugin lists all namespaces by default. -o name omits the namespace, so a
	// command that reads these names could act on the wrong fleet.
	hasChosenScope := cluster.NamespaceIsExplicit || v.allNamespaces || v.name != ""
	if v.format == "name" && !hasChosenScope {
		v.scope.Notes = append(v.scope.Notes,
			"These names are from all namespaces. Add --namespace before you pass them to another command.")
	}
	for _, note := range v.scope.Notes {
		fmt.Fprintln(v.notes, printable(note))
	}
	if watch {
		return v.watch(ctx, cluster)
	}
	if v.name == "" {
		all, err := cluster.List(ctx, v.scope)
		if err != nil {
			return err
		}
		for i := range all {
			relays = append(relays, &all[i])
		}
	}
	return v.print(statusesOf(relays, time.Now(), cluster.FindAbsentOperators(ctx, v.scope), v.flags...))
}

func (v *statusView) print(fleets []fleetStatus) error {
	switch {
	case v.isDocument() && v.name != "":
		return writeDocument(v.out, v.format, fleets[0])
	case v.isDocument():
		return writeDocument(v.out, v.format, fleets)
	case len(fleets) == 0:
		return writeScreenLines(v.notes, v.lines(fleets))
	default:
		return writeScreenLines(v.out, v.lines(fleets))
	}
}

func (v *statusView) lines(fleets []fleetStatus) []string {
	switch {
	case len(fleets) == 0:
		return []string{v.noFleets()}
	case v.format == "name":
		names := make([]string, len(fleets))
		for i, f := range fleets {
			names[i] = resourceName(f.Name)
		}
		return names
	case v.showsTable():
		return v.newTable().lines(fleets)
	default:
		return fleetScreen(fleets[0], time.Now(), screenWidth(v.out), v.coloured)
	}
}

// showsTable reports whether the output is a table. A single fleet gets one only with -o wide or
// --no-headers.
func (v *statusView) showsTable() bool {
	isListed := v.name == "" || v.noHeaders
	return v.format == "wide" || (v.format == "text" && isListed)
}

func (v *statusView) newTable() *fleetTable {
	return &fleetTable{coloured: v.coloured, isWide: v.format == "wide", skipsHeader: v.noHeaders}
}

func (v *statusView) noFleets() string { return "There are " + noFleetsIn(v.scope, v.selector) + "." }

// fleetStatus is the output of -o json.
type fleetStatus struct {
	fleet.Summary `json:",inline"`

	Scaling *v1beta1.ScalingStatus `json:"scaling,omitempty"`
	relay   *v1beta1.OutboxRelay
}

func (f fleetStatus) key() string { return f.Namespace + "/" + f.Name }

// statusesOf summarizes the fleets, the worst first. It never returns nil, which is null in JSON.
func statusesOf(relays []*v1beta1.OutboxRelay, now time.Time, absent fleet.AbsentOperators, flags ...string) []fleetStatus {
	fleets := make([]fleetStatus, 0, len(relays))
	for _, relay := range relays {
		summary := fleet.Summarize(relay, now).WithOperators(absent).WithFlags(flags)
		fleets = append(fleets, fleetStatus{summary, relay.Status.Scaling, relay})
	}
	slices.SortFunc(fleets, func(a, b fleetStatus) int { return fleet.WorstFirst(a.Summary, b.Summary) })
	return fleets
}
