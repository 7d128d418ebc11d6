package plugin

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"
)

var outputFormats = []string{"text", "wide", "name", "json", "yaml"}

// outputFlags say how a command prints a list.
type outputFlags struct {
	format    string
	noHeaders bool
}

func (o *outputFlags) addFlags(c *cobra.Command) {
	c.Flags().StringVarP(&o.format, "output", "o", "text", "the output format: text, wide, name, json or yaml")
	c.Flags().BoolVar(&o.noHeaders, "no-headers", false, "print the table without its header")
	completeWith(c, "output", outputFormats...)
}

func (o *outputFlags) validate() error {
	if !slices.Contains(outputFormats, o.format) {
		return fmt.Errorf("--output %q is not text, wide, name, json or yaml", o.format)
	}
	return nil
}

func (o *outputFlags) isDocument() bool { return o.format == "json" || o.format == "yaml" }

// completeWith offers a flag's values to the shell.
func completeWith(c *cobra.Command, flag string, values ...string) {
	// This fails only for an unknown flag.
	_ = c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
}
