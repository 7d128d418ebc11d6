package plugin

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
)

// dryRunFlag is --dry-run with kubectl's values. Only the cluster can count events or validate a
// change, so client means the same as server.
type dryRunFlag struct{ isOn, isGiven bool }

func (d *dryRunFlag) addTo(c *cobra.Command, usage string) {
	c.Flags().VarPF(d, "dry-run", "", usage+"; client is the same as server, and none is no dry run").NoOptDefVal = "server"
	completeWith(c, "dry-run", "client", "server", "none")
}

// Set parses the flag's value. It refuses whatever could turn a dry run off by accident: an empty
// or unknown value, and a second --dry-run that contradicts the first.
func (d *dryRunFlag) Set(value string) error {
	var isOn bool
	switch value {
	case "client", "server", "true":
		isOn = true
	case "none", "false":
	default:
		return errors.New("it must be client, server or none")
	}
	if d.isGiven && isOn != d.isOn {
		return errors.New("it contradicts an earlier --dry-run")
	}
	d.isOn, d.isGiven = isOn, true
	return nil
}

// String returns the flag's value. It is empty without a dry run, so that help shows no default.
func (d *dryRunFlag) String() string {
	if d.isOn {
		return "server"
	}
	return ""
}

// Type returns the type name that the help shows.
func (*dryRunFlag) Type() string { return "string" }

// refuseDryRunAsValue finds a --dry-run that another flag has taken for its value, as happens in
// `--reason $UNSET --dry-run`. The command would otherwise run for real.
func refuseDryRunAsValue(values []string) error {
	for _, value := range values {
		if flag, _, _ := strings.Cut(value, "="); flag == "--dry-run" {
			return errors.New("the flag before --dry-run has no value: give it one, or leave it out")
		}
	}
	return nil
}

// patchDryRunUsage is the help of --dry-run for the commands that patch a fleet.
const patchDryRunUsage = "have the API server validate the change without storing it"
