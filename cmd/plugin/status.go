package plugin

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/api/v1alpha1"
	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

// statusView is what the user has asked to see, and where.
type statusView struct {
	out, notes io.Writer
	// name is empty for all fleets.
	name, format string
	scope        fleet.Scope
	coloured     bool
	// flags are added to the commands of the advice.
	flags []string
}

func newStatus(connect connector) *cobra.Command {
	var v statusView
	var watch bool
	c := &cobra.Command{
		Use:   "status [NAME]",
		Short: "Shows the state of all fleets, or of one fleet",
		Long: `Shows the state of all fleets, or of one fleet.

Without NAME, it lists the fleets in all namespaces, the worst first. With NAME, it explains that
fleet's state and what to do next. The exit status does not depend on the state.`,
		Example: `  kubectl relayfleet status
  kubectl relayfleet status orders -n shop --watch`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			return needsFleetName(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if !slices.Contains([]string{"text", "json", "yaml"}, v.format) {
				return fmt.Errorf("--output %q is not text, json or yaml", v.format)
			}
			if len(args) > 0 {
				v.name = args[0]
			}
			v.out, v.notes = c.OutOrStdout(), c.ErrOrStderr()
			v.flags = connectionFlags(c, "context")
			_, isTerminal := terminalOf(v.out)
			v.coloured = isTerminal && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
			cluster, err := connect()
			if err != nil {
				return err
			}
			return v.run(c.Context(), cluster, watch)
		},
	}
	c.Flags().StringVarP(&v.format, "output", "o", "text", "the output format: text, json or yaml")
	c.Flags().BoolVarP(&watch, "watch", "w", false, "keep showing changes until interrupted")
	return c
}

func (v *statusView) run(ctx context.Context, cluster *fleet.Cluster, watch bool) (err error) {
	var relays []*v1alpha1.OutboxRelay
	if v.name != "" {
		relay, err := cluster.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: v.name})
		if err != nil {
			return err
		}
		v.scope = fleet.Scope{Namespaces: []string{cluster.Namespace}, Notes: cluster.VersionNotes(ctx)}
		relays = append(relays, relay)
	} else {
		v.scope, err = cluster.Scope(ctx)
		if err != nil {
			return err
		}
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
	case v.format != "text" && v.name != "":
		return writeDocument(v.out, v.format, fleets[0])
	case v.format != "text":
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
		return []string{noFleetsIn(v.scope)}
	case v.name != "":
		return fleetScreen(fleets[0], time.Now(), screenWidth(v.out), v.coloured)
	default:
		return (&fleetTable{coloured: v.coloured}).lines(fleets)
	}
}

// fleetStatus is the output of -o json.
type fleetStatus struct {
	fleet.Summary `json:",inline"`

	Scaling *v1alpha1.ScalingStatus `json:"scaling,omitempty"`
	relay   *v1alpha1.OutboxRelay
}

// MarshalJSON keeps the words that scripts know in the fields state, and adds the word of all
// displays as summaryState.
func (f fleetStatus) MarshalJSON() ([]byte, error) {
	type fields fleetStatus // It lacks this method.
	document := struct {
		fields

		SummaryState fleet.State `json:"summaryState"`
	}{fields(f), f.State}
	document.State, document.Problems = fleet.ScriptState(f.State, f.Reason), slices.Clone(f.Problems)
	for i, p := range f.Problems {
		document.Problems[i].State = fleet.ScriptState(p.State, p.Reason)
	}
	return json.Marshal(document)
}

func (f fleetStatus) key() string { return f.Namespace + "/" + f.Name }

// statusesOf returns the worst first, and never nil, which JSON would show as null.
func statusesOf(relays []*v1alpha1.OutboxRelay, now time.Time, absent fleet.AbsentOperators, flags ...string) []fleetStatus {
	fleets := make([]fleetStatus, 0, len(relays))
	for _, relay := range relays {
		fleets = append(fleets, fleetStatus{fleet.Summarize(relay, now).WithOperators(absent).WithFlags(flags), relay.Status.Scaling, relay})
	}
	slices.SortFunc(fleets, func(a, b fleetStatus) int { return fleet.WorstFirst(a.Summary, b.Summary) })
	return fleets
}
