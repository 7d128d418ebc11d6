package cmd

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

func newSchemaStatements() *cobra.Command {
	var source settingsFlags
	c := &cobra.Command{
		Use:   "statements (--database-url URL | --config FILE)",
		Short: "Prints every SQL statement that relays run on a table",
		Long: `Prints every SQL statement that relays run on a table.

It logs in as a relay does, and reads only the table's definition. A comment above each statement
lists the indexes it uses, named as in "relayfleet schema print".`,
		Example: `  relayfleet schema statements --config relay.yaml`,
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := source.load()
			if err != nil {
				return err
			}
			checker, closeAll, err := relay.OpenChecker(s)
			if err != nil {
				return err
			}
			defer closeAll()
			all, err := checker.AllStatements(c.Context(), s.BatchSize, cmp.Or(s.WakeUp.Channel, "<channel>"))
			if err != nil {
				return err
			}
			return writeStatements(c.OutOrStdout(), all)
		},
	}
	source.add(c)
	return c
}

func writeStatements(w io.Writer, all []sqlstore.Statement) error {
	var text strings.Builder
	for _, s := range all {
		fmt.Fprintf(&text, "-- == %s ==\n", s.Name)
		if len(s.Indexes) > 0 {
			// Quoted, so that a line break in a name cannot end the comment.
			fmt.Fprintf(&text, "-- Indexes: %q\n", s.Indexes)
		}
		fmt.Fprintf(&text, "%s;\n\n", strings.TrimSuffix(s.SQL, ";"))
	}
	_, err := io.WriteString(w, text.String())
	return err
}
