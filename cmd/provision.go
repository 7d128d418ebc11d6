package cmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/publish"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
)

type provisionFlags struct {
	config, ownerURIFile, result string
	createTable, createTopic     bool
	changes                      schema.Changes
	topic                        publish.NewTopic
	wait                         time.Duration
	created                      report.Created
}

func newProvision() *cobra.Command {
	f := provisionFlags{changes: schema.Changes{OwnSchema: true}}
	c := &cobra.Command{
		Use:   "provision --config FILE",
		Short: "Creates a fleet's table and topic, in the operator's Job for spec.provision",
		Long: `Creates a fleet's table and topic, in the operator's Job for spec.provision.

The operator runs this command for you. To create a table or a topic yourself, use "relayfleet
schema apply" or "relayfleet relay --create".`,
		Example: `  relayfleet provision --config relay.yaml --create-table --create-topic`,
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return f.run(c.Context(), c.ErrOrStderr()) },
	}
	c.Flags().StringVar(&f.config, "config", "", "the relays' settings file (required)")
	c.Flags().BoolVar(&f.createTable, "create-table", false, "run schema apply, with grants to the relays' role")
	c.Flags().StringVar(&f.ownerURIFile, "owner-uri-file", "",
		"a file with the connection URI of the table's owner (default: the relays' login)")
	c.Flags().StringVar(&f.changes.Payload, "payload", "", "the payload type of a new table, as in schema apply")
	c.Flags().StringVar(&f.changes.ExistingRows, "existing-rows", "", "publish or skip the rows of an existing table, as in schema apply")
	c.Flags().BoolVar(&f.createTopic, "create-topic", false, "create the topic")
	c.Flags().Int32Var(&f.topic.Partitions, "partitions", 0, "the number of partitions of a new topic (default: the broker's)")
	c.Flags().Int16Var(&f.topic.ReplicationFactor, "replication-factor", 0,
		"the replication factor of a new topic (default: 3, or one replica on each broker if there are fewer)")
	c.Flags().DurationVar(&f.wait, "wait", 20*time.Second, "how long to wait for a database or broker that is starting")
	c.Flags().StringVar(&f.result, "result", "", "a file to write the result to, as JSON (default: none)")
	_ = c.MarkFlagRequired("config") // Fails only for an unknown flag.
	return c
}

func (f *provisionFlags) run(ctx context.Context, stderr io.Writer) error {
	data, err := readSettings(f.config)
	if err != nil {
		return err
	}
	s, err := settings.Parse(data)
	if err != nil {
		return err
	}
	log := newLog(false).With(resourceAttr("fleet", s.Fleet.Namespace, s.Fleet.Name))
	f.changes.Show = func(statement string) { log.Info("changing the database", "statement", statement) }
	f.changes.Note = func(sentence string) { log.Info("about the table", "note", sentence) }
	f.changes.Warn = func(p report.Publication) {
		log.Warn("subscribers need the same DDL", "note", p.Warning())
		isKnown := slices.ContainsFunc(f.created.Publications, func(known report.Publication) bool { return known.Name == p.Name })
		if !isKnown && len(f.created.Publications) < report.MaxPublications {
			f.created.Publications = append(f.created.Publications, p)
		}
	}
	for deadline := time.Now().Add(f.wait); ; {
		failure := f.provision(ctx, s, log)
		switch {
		case failure == nil:
			log.Info("provisioning has finished")
			return f.writeResult(report.ProvisionFailure{})
		case ctx.Err() != nil:
			return errInterrupted
		case !failure.IsOutage() || time.Now().After(deadline):
			if failure.Code.NeedsSuggestion(failure.Details) {
				f.writeSuggestion(ctx, s, stderr)
			}
			return errors.Join(failure, f.writeResult(failure.ProvisionFailure))
		}
		_ = job.Sleep(ctx, 2*time.Second) // The next try sees that ctx has ended.
	}
}

// provision creates the table and the topic. The table comes first, so that applications can write
// events while the broker is down.
func (f *provisionFlags) provision(ctx context.Context, s settings.Settings, log *slog.Logger) *relay.ProvisionError {
	if f.createTable {
		if failure := relay.ProvisionTable(ctx, s, f.ownerURIFile, f.changes, &f.created); failure != nil {
			return failure
		}
		f.createTable = false
	}
	if !f.createTopic {
		return nil
	}
	failure := relay.ProvisionTopic(ctx, s, f.topic, &f.created)
	relay.LogTopic(log, s.Topic, f.topic, f.created)
	return failure
}

// writeSuggestion prints what `schema suggest --spec` does, because there may be no relay to run it
// in. It shares the log's stream, so that no line of the log can land inside the YAML.
func (f *provisionFlags) writeSuggestion(ctx context.Context, s settings.Settings, stderr io.Writer) {
	s.Database = relay.ProvisionConfig(s, f.ownerURIFile).Database
	suggestion, output, err := suggestFor(ctx, s, outbox.Table(s.Table).SQL())
	if err != nil {
		fmt.Fprintln(stderr, "No mapping can be suggested: "+printable(err.Error()))
		return
	}
	output.NeedsApply = output.NeedsApply && f.ownerURIFile == "" // Otherwise the spec has all that the advice asks for.
	fmt.Fprintf(stderr, "---\n%s---\n", suggestion.Spec(s, output))
}

func (f *provisionFlags) writeResult(failure report.ProvisionFailure) error {
	data, err := json.Marshal(report.ProvisionResult{ProvisionFailure: failure, Created: f.created})
	if err != nil || f.result == "" {
		return err
	}
	return os.WriteFile(f.result, data, 0o600)
}
