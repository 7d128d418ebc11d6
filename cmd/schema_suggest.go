package cmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/schema/suggest"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func newSchemaSuggest() *cobra.Command {
	var source settingsFlags
	var resource, spec bool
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
			suggestion, output, err := suggestFor(c.Context(), s, cmp.Or(source.table, outbox.Table(s.Table).SQL()))
			if err != nil {
				return err
			}
			if spec { // Nothing goes to standard error, which kubectl exec would mix into the YAML.
				_, err := io.WriteString(c.OutOrStdout(), suggestion.Spec(s, output))
				return err
			}
			output.Resource, output.Brokers = resource, s.Kafka.BootstrapServers
			if _, err := io.WriteString(c.OutOrStdout(), suggestion.YAML(output)); err != nil {
				return err
			}
			writeOpenPoints(c.ErrOrStderr(), suggestion, output.Problems)
			return nil
		},
	}
	source.add(c)
	c.Flags().BoolVar(&resource, "resource", false, "print an OutboxRelay instead of a settings file")
	c.Flags().BoolVar(&spec, "spec", false, "print only the fields to copy into an OutboxRelay that you already have")
	c.MarkFlagsMutuallyExclusive("resource", "spec")
	return c
}

// suggestFor guesses the settings for the named table, and previews what they need.
func suggestFor(ctx context.Context, s settings.Settings, name string) (suggest.Suggestion, suggest.Output, error) {
	table, err := readTable(ctx, s.Database, name)
	if err != nil {
		return suggest.Suggestion{}, suggest.Output{}, err
	}
	suggestion, err := suggest.Guess(table, s.Topic)
	if err != nil {
		return suggest.Suggestion{}, suggest.Output{}, err
	}
	suggestion = suggestion.WithOrdering(s.Ordering)
	return suggestion, previewApply(ctx, suggestion, s.Database), nil
}

func readTable(ctx context.Context, database settings.Database, name string) (suggest.Table, error) {
	config := postgres.Config{Database: database, ApplicationName: "relayfleet schema", MaxConnections: 1}
	db, err := postgres.Open(config) //nolint:contextcheck // It does not connect.
	if err != nil {
		return suggest.Table{}, err
	}
	defer db.Close()
	table, err := suggest.Read(ctx, db, name)
	if err == nil || postgres.Classify(err).Code != problem.PermissionDenied || table.Name == "" {
		return table, err
	}
	login, loginErr := db.Identify(ctx)
	if loginErr != nil {
		return table, err
	}
	role := sqlstore.Quoted(login.Role)
	return table, fmt.Errorf("%w; a suggestion needs SELECT, so have the table's owner run this SQL, and try again: "+
		"GRANT USAGE ON SCHEMA %s TO %s; GRANT SELECT ON %s TO %s", err, sqlstore.Quoted(table.Schema), role, table.SQL(), role)
}

// previewApply returns the statements and warnings of a dry run of `schema apply`. A failed dry run
// is only another warning, because the suggestion is still useful.
func previewApply(ctx context.Context, suggestion suggest.Suggestion, database settings.Database) (o suggest.Output) {
	const scope = "With the suggested fields: " // The user's present settings may send and delete other rows.
	changes := schema.Changes{
		DryRun: true,
		Show:   func(statement string) { o.Statements = append(o.Statements, statement) },
		Note:   func(sentence string) { o.Problems = append(o.Problems, scope+sentence+".") },
	}
	checked, err := dryRun(ctx, suggestion.Assumed(), database, changes)
	o.NeedsChoiceOfRows = suggestion.ByShard && suggestion.HasRows && checked.NeedsChoiceOfRows()
	isAboutHistory := func(f schema.Finding) bool { return f.Code == problem.StatusUnmapped }
	if i := slices.IndexFunc(checked.Findings, isAboutHistory); err == nil && i >= 0 {
		o.Problems = append(o.Problems, scope+suggest.PreviewAssumesPublish+": "+checked.Findings[i].Message)
		o.NeedsChoiceOfRows = true
		changes.ExistingRows, changes.Note = schema.PublishRows, nil
		checked, err = dryRun(ctx, suggestion.Assumed(), database, changes)
	}
	switch refusal, _ := errors.AsType[*problem.Problem](checked.Refusal()); {
	case err != nil:
		o.Problems = append(o.Problems, "The preview of schema apply failed; run it with --dry-run: "+err.Error())
	case refusal == nil:
	case refusal.Code == problem.PermissionDenied:
		o.Problems = append(o.Problems, suggest.PreviewNeedsOwner)
	case len(suggestion.Open()) > 0:
		o.Problems = append(o.Problems, suggest.PreviewNeedsAnswers)
	default:
		o.Problems = append(o.Problems, "schema apply would refuse the table, and schema check prints the fix: "+
			strings.TrimSuffix(refusal.Error(), schema.SuggestAdvice))
	}
	o.NeedsApply = err != nil || len(o.Statements) > 0 || schema.Blocks(checked.Findings) != nil
	return o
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
