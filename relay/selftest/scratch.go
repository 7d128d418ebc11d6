package selftest

import (
	"context"
	"crypto/rand"
	"embed"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/relayfleet/relayfleet/relay"
	"github.com/relayfleet/relayfleet/relay/job"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/secret"
	"github.com/relayfleet/relayfleet/relay/settings"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = postgres.ParseTemplates(sqlFiles)

const (
	// leaseSeconds is the lease of the test's relays. It bounds each takeover if a pooler keeps the
	// session of a killed relay.
	leaseSeconds = 10
	// patience is the timeout for each step in the database. It is below a pod's default grace period.
	patience = 20 * time.Second
)

// scratch is the self-test's temporary outbox table, in a new schema with the relays' helper
// tables.
type scratch struct {
	settings settings.Settings
	table    outbox.Table
	owner    *postgres.DB
}

func openScratch(fleet settings.Settings, options Options) (*scratch, error) {
	s, err := scratchSettings(fleet, options.Topic)
	if err != nil {
		return nil, err
	}
	owner, err := openOwner(databaseConfig(s), options.OwnerURIFile)
	if err != nil && options.OwnerURIFile != "" {
		return nil, fmt.Errorf("the owner's login to the database: %w", err)
	}
	return &scratch{settings: s, table: outbox.Table(s.Table), owner: owner}, err
}

func openOwner(config postgres.Config, uriFile string) (*postgres.DB, error) {
	switch {
	case uriFile == "":
	case settings.LooksLikeURI(uriFile):
		return nil, errors.New("--owner-uri-file takes the path of a file, not a URI")
	case config.URL() == "":
		config.Database = schema.AdminConfig(config, uriFile).WithURIFlag("--owner-uri-file")
	default: // The fleet's URL would win over a file.
		uri, err := secret.ReadFile("--owner-uri-file", uriFile, strings.TrimSpace)
		if err != nil {
			return nil, err
		}
		config.Database = schema.AdminConfig(config, uriFile).WithURL(uri)
	}
	return postgres.Open(config)
}

func databaseConfig(s settings.Settings) postgres.Config {
	return postgres.Config{
		Database: s.Database, ApplicationName: "relayfleet " + clientName, MaxConnections: 1, StatementTimeout: patience, ByShard: true,
	}
}

// scratchSettings returns the settings of the test's relays. It copies only the fleet's connections
// and its polling. Locks and the notification channel derive from the table, so none is shared with
// the fleet.
func scratchSettings(fleet settings.Settings, topic string) (settings.Settings, error) {
	if namesTopic(fleet, topic) {
		return settings.Settings{}, fmt.Errorf("the settings name topic %q, whose consumers would get the events of the test: "+
			"choose another scratch topic", topic)
	}
	if fleet.Database.Pooling == settings.PoolingTransaction && fleet.Database.URL() == "" {
		return settings.Settings{}, errors.New("exactly-once delivery needs a session, which database.pooling Transaction lacks: " +
			"give a direct connection or a pooler in session mode with --database-url")
	}
	name := outbox.ScratchPrefix + strings.ToLower(rand.Text()[:12])
	s := settings.Settings{
		Fleet: settings.Fleet{Name: name}, Table: settings.Table{Schema: name, Name: "scratch_outbox"}, Topic: topic,
		Database: fleet.Database, Kafka: fleet.Kafka, LeaseDurationSeconds: leaseSeconds,
		Mapping: settings.Mapping{Preset: settings.PresetQueue}, Delivery: settings.ExactlyOnce,
		Destination: settings.Destination{Protect: new(false)}, // No other fleet uses the scratch table.
	}
	s.Database.Pooling = settings.PoolingSession
	if fleet.WakeUp.Mode == settings.WakeUpPoll {
		s.WakeUp = fleet.WakeUp
	}
	file, err := settings.Render(s)
	if err != nil {
		return s, err
	}
	return settings.ParseWith(file, settings.Overrides{DatabaseURL: s.Database.URL()})
}

// namesTopic reports whether the fleet's settings refer to a topic. That includes a topic that the
// fleet has replaced, because it may still have consumers.
func namesTopic(s settings.Settings, topic string) bool {
	replaced := s.Destination.Replaces
	isCurrent := topic == s.Topic || fitsTemplate(s.TableMapping().TopicTemplate, topic)
	isReplaced := topic == replaced.Topic || fitsTemplate(replaced.TopicFrom.Template, topic)
	return isCurrent || isReplaced
}

// fitsTemplate reports whether a topic template can produce this topic. A template without fixed
// text is ignored, because it matches every name and would leave no topic for a test.
func fitsTemplate(template, topic string) bool {
	parts, pattern := settings.TableMapping{TopicTemplate: template}.TopicParts(), ""
	for _, part := range parts {
		pattern += regexp.QuoteMeta(part.Text)
		if part.Column != "" {
			pattern += ".*"
		}
	}
	fits, _ := regexp.MatchString("^"+pattern+"$", topic) // An invalid pattern matches no topic.
	return fits && slices.ContainsFunc(parts, func(p settings.TopicPart) bool { return p.Text != "" })
}

// checkDatabase tests the logins of the fleet and of the schema's owner, and returns the relays'
// role.
func (s *scratch) checkDatabase(ctx context.Context, ignorePublications bool) (role string, _ error) {
	db, err := postgres.Open(databaseConfig(s.settings)) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return "", err
	}
	defer db.Close()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	relays, err := db.Identify(ctx)
	if err != nil {
		return "", fmt.Errorf("the fleet's login to the database: %w", err)
	}
	var owner postgres.Identity
	var mayCreate bool
	if err := s.owner.Pool().QueryRow(ctx, s.render("selftest_rights")).Scan(&owner.Role, &owner.Database, &mayCreate); err != nil {
		return "", fmt.Errorf("the owner's login to the database: %w", s.owner.HandleError(err))
	}
	switch {
	case owner.Database != relays.Database:
		return "", errors.New("the owner's URI names another database than the fleet uses")
	case !mayCreate:
		return "", fmt.Errorf("role %s lacks CREATE on database %s, which a new schema needs: "+
			"grant it, or give another login in --owner-uri-file",
			sqlstore.Quoted(owner.Role), sqlstore.Quoted(owner.Database))
	case ignorePublications:
		return relays.Role, nil
	}
	return relays.Role, s.checkPublications(ctx, db)
}

// checkPublications refuses a database whose new tables are replicated. A subscriber stops at the
// first row of a table that it lacks, and dropping the table does not take its rows out of the WAL.
func (s *scratch) checkPublications(ctx context.Context, relays *postgres.DB) error {
	const wayOut = "run the test in another database of the same server, " +
		"or add --ignore-publications if there is no subscriber, as with Debezium"
	type publication struct{ Name string }
	found, err := postgres.QueryRows[publication](ctx, s.owner, s.render("selftest_publications"))
	if err != nil { // A hardened database may let only one of the roles read the catalog.
		found, err = postgres.QueryRows[publication](ctx, relays, s.render("selftest_publications"))
	}
	if err != nil {
		return fmt.Errorf("cannot tell whether a publication would send the scratch tables to a subscriber, which stops it: %w; %s",
			err, wayOut)
	}
	var names []string
	for _, p := range found {
		names = append(names, "publication "+sqlstore.Quoted(p.Name))
	}
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("the scratch tables would be in %s (FOR ALL TABLES), "+
		"and a subscriber that lacks them would stop replicating for good: %s", strings.Join(names, " and "), wayOut)
}

// create creates the scratch schema and its tables in one transaction. The role gets the usual
// grants of relays.
func (s *scratch) create(ctx context.Context, role string) error {
	ddl, err := relay.PrintSchema(s.settings, schema.Changes{Role: role, Payload: "bytea"})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if _, err := s.owner.Pool().Exec(ctx, ddl); err != nil {
		return fmt.Errorf("create the scratch outbox: %w", s.owner.HandleError(err))
	}
	return nil
}

// remove drops the scratch schema. After an error it tries again, because the database may be in
// the outage that has ended the test, and the backend of a killed relay may still hold a lock.
func (s *scratch) remove(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		_, err := s.owner.Pool().Exec(ctx, s.render("selftest_remove"))
		if err == nil {
			return nil
		}
		if job.Sleep(ctx, time.Second) != nil {
			return fmt.Errorf("schema %s may be left, so drop it yourself: %w", s.table.Schema, s.owner.HandleError(err))
		}
	}
}

// writtenRow identifies an event that the test has inserted, as selftest_insert.sql returns it.
type writtenRow struct {
	ID  int64
	Key string
}

// insert commits a few test events to the scratch outbox, and returns their ids and keys.
func (s *scratch) insert(ctx context.Context) ([]writtenRow, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	rows, err := postgres.QueryRows[writtenRow](ctx, s.owner, s.render("selftest_insert"), s.payload())
	if err != nil {
		return nil, fmt.Errorf("write events: %w", err)
	}
	return rows, nil
}

// payload returns the payload of all test events. It is unique to this run, and so identifies its
// records.
func (s *scratch) payload() []byte { return fmt.Appendf(nil, `{"selftest": %q}`, s.table.Schema) }

func (s *scratch) render(name string) string {
	return templates.Render(name, map[string]any{"Schema": sqlstore.Quoted(s.table.Schema), "Table": s.table.SQL()})
}
