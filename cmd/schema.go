package cmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema"
)

func newSchema() *cobra.Command {
	c := &cobra.Command{
		Use:     "schema",
		Short:   "Prints, checks and creates the outbox table",
		Example: `  relayfleet schema check --database-url "$DATABASE_URL"`,
	}
	c.AddCommand(newSchemaPrint(), newSchemaCheck(), newSchemaApply(), newSchemaSuggest(), newSchemaStatements())
	return c
}

func addCreationFlags(c *cobra.Command, changes *schema.Changes) {
	c.Flags().StringVar(&changes.Payload, "payload", "",
		"the payload's type in a new table: json (keeps JSON byte for byte), jsonb, text or bytea (default: json)")
	c.Flags().BoolVar(&changes.OwnSchema, "own-schema", false,
		"create the relayfleet_* tables in schema relayfleet, apart from the application's tables")
}

func newSchemaCheck() *cobra.Command {
	var source settingsFlags
	var output string
	var watch time.Duration
	c := &cobra.Command{
		Use:   "check (--database-url URL | --config FILE)",
		Short: "Checks an outbox table, and prints each problem with its fix",
		Long: `Checks an outbox table, and prints each problem with its fix.

It logs in as a relay does, and tries the relay's statements in a transaction that it rolls back.
The exit status is 1 if a problem would keep relays from working.`,
		Example: `  relayfleet schema check --config relay.yaml`,
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if output != "text" && output != "json" {
				return fmt.Errorf("--output %q is neither text nor json", output)
			}
			s, err := source.load()
			if err != nil {
				return err
			}
			checker, end, err := relay.OpenChecker(s)
			if err != nil {
				return err
			}
			defer end()
			found, err := checker.Watch(c.Context(), watch)
			if err == nil {
				found, err = checker.WithDestination(c.Context(), found, s)
			}
			if err != nil {
				return err
			}
			return errors.Join(writeReport(c.OutOrStdout(), output, found), verdict(found))
		},
	}
	source.add(c)
	c.Flags().StringVarP(&output, "output", "o", "text", "the output format: text or json")
	c.Flags().DurationVar(&watch, "watch", 0, "check twice with this interval, to find rows that are deleted unpublished")
	return c
}

func newSchemaApply() *cobra.Command {
	source := settingsFlags{asOwner: true}
	var changes schema.Changes
	c := &cobra.Command{
		Use:   "apply (--database-url URL | --uri-file FILE) [--config FILE]",
		Short: "Creates an outbox table, or adds what an existing table lacks",
		Long: `Creates an outbox table, or adds what an existing table lacks.

Run this as the table's owner. It creates the table, columns, constraints, indexes, autovacuum
settings and the trigger that wakes relays. With --role, it also grants the privileges they need.

It checks everything first, and changes nothing if relays could not use the table. Each statement is
printed before it runs. If the command is interrupted, run it again to resume.

Your application can keep writing, because indexes are built CONCURRENTLY and the table is never
rewritten. Nothing is dropped except invalid indexes. Rows are changed only to fill a new ordering
column in batches, and for --existing-rows skip.`,
		Example: `  # Print the statements. Then remove --dry-run to run them.
  relayfleet schema apply --config relay.yaml --uri-file owner-uri --role relay --dry-run`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := source.load()
			if err != nil {
				return err
			}
			checker, end, err := relay.OpenOwnerChecker(s)
			if err != nil {
				return err
			}
			defer end()
			missing := false
			changes.Show = func(statement string) {
				missing = true
				fmt.Fprintln(c.OutOrStdout(), strings.TrimSpace(statement))
			}
			oneLine := strings.NewReplacer("\n", " ", "\r", " ") // Either would end the SQL comment.
			changes.Note = func(sentence string) { fmt.Fprintln(c.ErrOrStderr(), "-- "+oneLine.Replace(sentence)) }
			changes.Warn = func(p report.Publication) { changes.Note("warning: " + p.Warning()) }
			left, err := checker.Apply(c.Context(), changes)
			switch {
			case err != nil:
				return err
			case !missing && left.Refusal() != nil:
				return errors.Join(
					writeReport(c.ErrOrStderr(), "text", left),
					fmt.Errorf("nothing was changed, because relays cannot use the table: %w", left.Refusal()),
				)
			case !changes.DryRun:
				// Tell the user if another fleet has reserved the table for a different topic, but
				// do not fail the migration for that: the table itself is ready.
				shown, _ := checker.WithDestination(c.Context(), left, s)
				return errors.Join(writeReport(c.ErrOrStderr(), "text", shown), verdict(left))
			case !missing:
				if lacksIndex := left.NoteIndexes(changes.Note); !lacksIndex {
					fmt.Fprintln(c.ErrOrStderr(), "nothing is missing")
				}
			}
			left.NoteUnpublishedColumns(changes.Note)
			return nil
		},
	}
	source.add(c)
	c.Flags().StringVar(&changes.Role, "role", "", "the relays' role, which gets the grants (default: no grants)")
	c.Flags().BoolVar(&changes.DryRun, "dry-run", false, "print the statements without running them")
	c.Flags().BoolVar(&changes.WithoutConstraints, "without-constraints", false,
		"add no CHECK constraints, for a table whose other writers would violate them")
	c.Flags().StringVar(&changes.ExistingRows, "existing-rows", "",
		"what to do with rows from before the first relay: publish, or skip, which marks them as published")
	addCreationFlags(c, &changes)
	return c
}

func verdict(r schema.Report) error {
	if err := cmp.Or(r.Refusal(), schema.Blocks(r.Findings)); err != nil {
		return fmt.Errorf("relays cannot use the table: %w", err)
	}
	return nil
}

func writeReport(w io.Writer, format string, r schema.Report) error {
	if format == "json" {
		if r.Findings == nil {
			r.Findings = []schema.Finding{} // An empty list, not null.
		}
		return writeEscapedJSON(w, r)
	}
	var text strings.Builder
	fmt.Fprintf(&text, "PostgreSQL %s, role %s, synchronous_commit %s, isolation %s\n",
		r.Server.Version, r.Server.Role, r.Server.SynchronousCommit, r.Server.Isolation)
	if !slices.ContainsFunc(r.Findings, func(f schema.Finding) bool { return f.Severity != schema.Info }) {
		text.WriteString("nothing is wrong\n")
	}
	for _, f := range r.Findings {
		fmt.Fprintf(&text, "\n%s %s: %s\n  %s\n", f.Severity, f.Code, f.Message, f.Advice)
		for _, statement := range f.Statements {
			fmt.Fprintf(&text, "    %s\n", strings.ReplaceAll(strings.TrimSpace(statement), "\n", "\n    "))
		}
	}
	r.NoteUnpublishedColumns(func(sentence string) { fmt.Fprintf(&text, "\n%s: %s\n", schema.Info, sentence) })
	_, err := io.WriteString(w, text.String())
	return err
}
