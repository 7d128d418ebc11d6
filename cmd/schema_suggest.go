package cmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/schema/suggest"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func newSchemaSuggest() *cobra.Command {
	var source settingsFlags
	var resource bool
	c := &cobra.Command{
		Use:   "suggest --database-url URL --table NAME",
		Short: "Reads an existing outbox table, and prints settings for it",
		Long: `Reads an existing outbox table, and prints settings for it.

It reads the table's definition and at most 1,600 rows, and changes nothing. The output explains
each guess, and ends with the SQL that "relayfleet schema apply" would run.

Values that cannot be guessed are left empty and listed on standard error. The exit status is 1 if
no mapping would let relays use the table.`,
		Example: `  relayfleet schema suggest --database-url "$DATABASE_URL" --table public.outbox_events`,
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			s, err := source.load()
			if err != nil {
				return err
			}
			table, err := readTable(c.Context(), s.Database, cmp.Or(source.table, outbox.Table(s.Table).SQL()))
			if err != nil {
				return err
			}
			suggestion, err := suggest.Guess(table, s.Topic)
			if err != nil {
				return err
			}
			output := suggest.Output{Resource: resource, Brokers: s.Kafka.BootstrapServers}
			output.Statements, output.Problems = previewApply(c.Context(), suggestion, s.Database)
			if _, err := io.WriteString(c.OutOrStdout(), suggestion.YAML(output)); err != nil {
				return err
			}
			writeOpenPoints(c.ErrOrStderr(), suggestion, output.Problems)
			return nil
		},
	}
	source.add(c)
	c.Flags().BoolVar(&resource, "resource", false, "print an OutboxRelay instead of a settings file")
	return c
}

func readTable(ctx context.Context, database settings.Database, name string) (suggest.Table, error) {
	config := postgres.Config{Database: database, ApplicationName: "relayfleet schema", MaxConnections: 1}
	db, err := postgres.Open(config) //nolint:contextcheck // It does not connect.
	if err != nil {
		return suggest.Table{}, err
	}
	defer db.Close()
	return suggest.Read(ctx, db, name)
}

// previewApply returns the statements and warnings of a dry run of `schema apply`. A failed dry run
// is only another warning, because the suggestion is still useful.
func previewApply(ctx context.Context, suggestion suggest.Suggestion, database settings.Database) (statements, problems []string) {
	changes := schema.Changes{
		DryRun: true,
		Show:   func(statement string) { statements = append(statements, statement) },
		Note:   func(sentence string) { problems = append(problems, sentence+".") },
	}
	checked, err := dryRun(ctx, suggestion.Assumed(), database, changes)
	isAboutHistory := func(f schema.Finding) bool { return f.Code == problem.StatusUnmapped }
	if i := slices.IndexFunc(checked.Findings, isAboutHistory); err == nil && i >= 0 {
		problems = append(problems,
			"schema apply needs --existing-rows publish, which is assumed here, or skip: "+checked.Findings[i].Message)
		changes.ExistingRows, changes.Note = schema.PublishRows, nil
		checked, err = dryRun(ctx, suggestion.Assumed(), database, changes)
	}
	switch refusal, _ := errors.AsType[*problem.Problem](checked.Refusal()); {
	case err != nil:
		problems = append(problems, "The preview of schema apply failed; run it with --dry-run: "+err.Error())
	case refusal == nil:
	case refusal.Code == problem.PermissionDenied:
		problems = append(problems, "To see what schema apply would run, connect as the table's owner.")
	case len(suggestion.Open()) > 0:
		problems = append(problems, "What schema apply would run depends on the open points; its --dry-run shows it afterwards.")
	default:
		problems = append(problems, "schema apply would refuse the table, and schema check prints the fix: "+refusal.Error())
	}
	return statements, problems
}

func dryRun(ctx context.Context, file []byte, database settings.Database, changes schema.Changes) (schema.Report, error) {
	s, err := settings.ParseWith(file, settings.Overrides{DatabaseOnly: true, URIFile: "unused"})
	if err != nil {
		return schema.Report{}, err
	}
	s.Database = database
	checker, end, err := relay.OpenChecker(s) //nolint:contextcheck // It does not connect.
	if err != nil {
		return schema.Report{}, err
	}
	defer end()
	return checker.Apply(ctx, changes)
}

// writeOpenPoints lists the values that the user must fill in, and the problems. The YAML has them
// too, but it is often redirected to a file.
func writeOpenPoints(w io.Writer, suggestion suggest.Suggestion, problems []string) {
	for _, e := range suggestion.Open() {
		fmt.Fprintln(w, printable(e.Comment()))
		for _, statement := range e.SQL {
			fmt.Fprintln(w, "  "+printable(statement))
		}
	}
	for _, p := range problems {
		fmt.Fprintln(w, printable(p))
	}
}
