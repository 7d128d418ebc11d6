package plugin

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

func newScale(connect connector) *cobra.Command {
	var selected selection
	var dryRun dryRunFlag
	c := &cobra.Command{
		Use:   "scale NAME",
		Short: "Sets a fixed number of relays, or the bounds of automatic scaling",
		Example: `  # Let the fleet follow its backlog, with 2 to 6 relays
  kubectl relayfleet scale orders -n shop --min 2 --max 6

  # Run exactly 3 relays
  kubectl relayfleet scale orders -n shop --replicas 3`,
		Args: selected.needsNameOrSelector,
		RunE: func(c *cobra.Command, args []string) error {
			request := scaleRequest{givenInt32(c, "replicas"), givenInt32(c, "min"), givenInt32(c, "max")}
			if err := request.validate(); err != nil {
				return err
			}
			cluster, keys, err := selected.toFleets(c, connect, args)
			if err != nil {
				return err
			}
			cluster.DryRunsPatches = dryRun.isOn
			return forEachFleet(keys, func(key client.ObjectKey) error { return request.apply(c, cluster, key) })
		},
	}
	c.Flags().Int32("replicas", 0, "the number of relays; sets mode Manual")
	c.Flags().Int32("min", 0, "the minimum number of relays; sets mode Auto")
	c.Flags().Int32("max", 0, "the maximum number of relays; sets mode Auto")
	selected.addFlags(c, changeAllNamespaces)
	dryRun.addTo(c, patchDryRunUsage)
	return c
}

// scaleRequest holds the flags of the scale command. An omitted flag is nil.
type scaleRequest struct{ replicas, minimum, maximum *int32 }

func (r scaleRequest) validate() error {
	if hasBounds := r.minimum != nil || r.maximum != nil; hasBounds == (r.replicas != nil) {
		return errors.New("add either --replicas for a fixed size, or --min or --max for automatic scaling")
	}
	if r.minimum != nil && r.maximum != nil && *r.minimum > *r.maximum {
		return fmt.Errorf("--min %d is greater than --max %d", *r.minimum, *r.maximum)
	}
	return nil
}

func (r scaleRequest) apply(c *cobra.Command, cluster *fleet.Cluster, key client.ObjectKey) (err error) {
	warnOfUndo(c, cluster, key, "scaling", "replicas")
	var size fleet.Size
	if r.replicas != nil {
		size, err = cluster.SetReplicas(c.Context(), key, *r.replicas)
	} else {
		size, err = cluster.SetBounds(c.Context(), key, r.minimum, r.maximum)
	}
	if err != nil {
		return err
	}
	out, bounds, noun := c.OutOrStdout(), size.Scaling.Effective(), "relays"
	if bounds.MaxReplicas == 1 {
		noun = "relay"
	}
	switch {
	case cluster.DryRunsPatches && r.replicas != nil:
		fmt.Fprintf(out, "%s would be in mode Manual, with size %d (dry run).\n", key, *r.replicas)
	case cluster.DryRunsPatches:
		fmt.Fprintf(out, "%s would be in mode Auto, with %d to %d %s (dry run).\n", key, bounds.MinReplicas, bounds.MaxReplicas, noun)
	case r.replicas != nil:
		fmt.Fprintf(out, "%s is in mode Manual: its size is %d and does not follow the backlog. --min or --max returns to mode Auto.\n",
			key, *r.replicas)
	default:
		fmt.Fprintf(out, "%s is in mode Auto: its size follows the backlog, from %d to %d %s.\n",
			key, bounds.MinReplicas, bounds.MaxReplicas, noun)
	}
	if size.Suspend {
		fmt.Fprintln(out, "The fleet is suspended, so no relay runs until you resume it.")
	}
	return nil
}

// givenInt32 returns a flag's value, or nil if the user has left it out.
func givenInt32(c *cobra.Command, flag string) *int32 {
	if value, err := c.Flags().GetInt32(flag); err == nil && c.Flags().Changed(flag) {
		return &value
	}
	return nil
}
