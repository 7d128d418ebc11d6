package plugin

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/cmd/plugin/fleet"
)

func newScale(connect connector) *cobra.Command {
	c := &cobra.Command{
		Use:   "scale NAME",
		Short: "Sets a fixed number of relays, or the bounds of automatic scaling",
		Example: `  # Let the fleet follow its backlog, with 2 to 6 relays
  kubectl relayfleet scale orders -n shop --min 2 --max 6

  # Run exactly 3 relays
  kubectl relayfleet scale orders -n shop --replicas 3`,
		Args: needsFleetName,
		RunE: func(c *cobra.Command, args []string) error { return scaleFleet(c, connect, args[0]) },
	}
	c.Flags().Int32("replicas", 0, "the number of relays; sets mode Manual")
	c.Flags().Int32("min", 0, "the minimum number of relays; sets mode Auto")
	c.Flags().Int32("max", 0, "the maximum number of relays; sets mode Auto")
	return c
}

func scaleFleet(c *cobra.Command, connect connector, name string) error {
	replicas, minimum, maximum := givenInt32(c, "replicas"), givenInt32(c, "min"), givenInt32(c, "max")
	if hasBounds := minimum != nil || maximum != nil; hasBounds == (replicas != nil) {
		return errors.New("add either --replicas for a fixed size, or --min or --max for automatic scaling")
	}
	if minimum != nil && maximum != nil && *minimum > *maximum {
		return fmt.Errorf("--min %d is greater than --max %d", *minimum, *maximum)
	}
	cluster, key, err := connect.toFleet(name)
	if err != nil {
		return err
	}
	warnOfUndo(c, cluster, key, "scaling", "replicas")
	var size fleet.Size
	if replicas != nil {
		size, err = cluster.SetReplicas(c.Context(), key, *replicas)
	} else {
		size, err = cluster.SetBounds(c.Context(), key, minimum, maximum)
	}
	if err != nil {
		return err
	}
	out, bounds := c.OutOrStdout(), size.Scaling.Effective()
	if replicas != nil {
		fmt.Fprintf(out, "%s is in mode Manual: its size is %d and does not follow the backlog. --min or --max returns to mode Auto.\n", key, *replicas)
	} else {
		noun := "relays"
		if bounds.MaxReplicas == 1 {
			noun = "relay"
		}
		fmt.Fprintf(out, "%s is in mode Auto: its size follows the backlog, from %d to %d %s.\n", key, bounds.MinReplicas, bounds.MaxReplicas, noun)
	}
	if size.Suspend {
		fmt.Fprintln(out, "The fleet is suspended, so no relay runs until you resume it.")
	}
	return nil
}

// givenInt32 is nil for a flag that the user has left out.
func givenInt32(c *cobra.Command, flag string) *int32 {
	if value, err := c.Flags().GetInt32(flag); err == nil && c.Flags().Changed(flag) {
		return &value
	}
	return nil
}
