package outbox

import (
	"context"
	"embed"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
)

// OwnSchema is the schema of the relayfleet_* tables, unless they are in the outbox's schema. A
// separate schema hides them from most ORMs, which only migrate the schemas of their models.
const OwnSchema = "relayfleet"

// Table is the name of an outbox table.
type Table settings.Table

// SQL returns the quoted, schema-qualified name.
func (t Table) SQL() string { return pgx.Identifier{t.Schema, t.Name}.Sanitize() }

// ScratchPrefix begins the name of each schema that `relayfleet selftest` makes.
const ScratchPrefix = "relayfleet_selftest_"

// IsScratch says whether the table is that of a selftest.
func (t Table) IsScratch() bool { return strings.HasPrefix(t.Schema, ScratchPrefix) }

// SharedSchema is where relays look for their own tables, besides the outbox's schema. The relays
// of a selftest look nowhere else, so that they never open the records of a fleet.
func (t Table) SharedSchema() string {
	if t.IsScratch() {
		return t.Schema
	}
	return OwnSchema
}

// Mapping names the columns and statuses of an outbox table.
type Mapping = settings.TableMapping

// Capabilities returns the optional features that a table with this mapping supports.
func Capabilities(m Mapping) event.Capabilities {
	return event.Capabilities{
		HasAttempts:     m.Attempts != "",
		HasFailedStatus: m.RecordsFailed(),
		HasCreatedAt:    m.CreatedAt != "",
		HasClaimToken:   m.ClaimToken != "",
	}
}

// Exists reports whether the database has a relation with the table's name.
func Exists(ctx context.Context, db *postgres.DB, table Table) (exists bool, err error) {
	args := pgx.StrictNamedArgs{"schema": table.Schema, "table": table.Name}
	if err := db.Pool().QueryRow(ctx, templates.Render("create_exists", nil), args).Scan(&exists); err != nil {
		return false, db.HandleError(err)
	}
	return exists, nil
}

// HasRows reports whether the table holds any row.
func HasRows(ctx context.Context, db *postgres.DB, table Table) (has bool, err error) {
	sql := templates.Render("create_has_rows", map[string]any{"Table": table.SQL()})
	if err := db.Pool().QueryRow(ctx, sql).Scan(&has); err != nil {
		return false, db.HandleError(err)
	}
	return has, nil
}

// IsUnused reports whether the table's sequences show that it has never had a row. It is false for
// a table without a sequence that the role may read.
func IsUnused(ctx context.Context, db *postgres.DB, table Table) (isUnused bool, err error) {
	args := pgx.StrictNamedArgs{"table": table.SQL()}
	if err := db.Pool().QueryRow(ctx, templates.Render("create_is_unused", nil), args).Scan(&isUnused); err != nil {
		return false, db.HandleError(err)
	}
	return isUnused, nil
}

// RecentTopics returns some of the topics that the newest rows name. Empty stands for the fleet's
// topic.
func RecentTopics(ctx context.Context, db *postgres.DB, table Table, m Mapping) ([]string, error) {
	parts := m.TopicParts()
	if parts == nil {
		parts = []settings.TopicPart{{Column: m.Topic}}
	}
	var columns []string
	for _, part := range parts {
		if part.Column != "" {
			columns = append(columns, quoted(part.Column))
		}
	}
	if len(columns) == 0 {
		return nil, nil
	}
	sql := templates.Render("recent_topics", map[string]any{"Table": table.SQL(), "ID": quoted(m.ID), "Columns": columns})
	rows, _ := db.Pool().Query(ctx, sql) // CollectRows returns the error.
	topics, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (string, error) {
		values, err := pgx.RowTo[[]string](row)
		return fillTopic(parts, values), err
	})
	if err != nil {
		return nil, db.HandleError(err)
	}
	return topics, nil
}

func fillTopic(parts []settings.TopicPart, values []string) string {
	var topic strings.Builder
	for _, part := range parts {
		topic.WriteString(part.Text)
		if part.Column != "" && len(values) > 0 {
			topic.WriteString(values[0])
			values = values[1:]
		}
	}
	return topic.String()
}

//go:embed sql/*.sql
var sqlFiles embed.FS

var templates = postgres.ParseTemplates(sqlFiles)

// Statements returns every statement that this package can send.
func Statements() []postgres.Statement {
	return templates.All(map[string]any{"Table": `"<table>"`, "ID": `"<id>"`, "Columns": []string{`"<topic>"`}})
}
