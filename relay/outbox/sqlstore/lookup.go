package sqlstore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
)

// Lookup reads events as the stores do, from a table that need not be prepared for relays. It needs
// only SELECT, and only the columns that become a part of a record.
type Lookup struct {
	db      *postgres.DB
	mapping outbox.Mapping
	values  Values
	ids     idType
	types   *event.ColumnTypes
	// isPublished is the condition for a row o that is marked as published, or "" without a mark.
	isPublished string
}

// NewLookup reads the table's columns.
func NewLookup(ctx context.Context, db *postgres.DB, table outbox.Table, m outbox.Mapping) (*Lookup, error) {
	columns, err := outbox.ReadColumns(ctx, db.Pool(), table)
	if err != nil {
		return nil, db.HandleError(err)
	}
	isPublished, order := publishedMark(m, columns), newestFirst(m, columns)
	m.Sequence, m.Priority, m.Status, m.Generation, m.ClaimToken, m.Attempts = "", "", "", "", "", ""
	m.LeaseUntil, m.NextAttemptAt, m.SentAt, m.FailedAt, m.LastError = "", "", "", "", ""
	if _, exists := columns[m.CreatedAt]; !exists { // Preparing the table adds it.
		m.CreatedAt = ""
	}
	if p := columns.Check(m); p != nil {
		return nil, p
	}
	ids, cast := idTypeOf(columns[m.EventID].Type), CastName(columns[m.EventID].Type)
	if ids == numericIDs {
		cast = "int8" // An id from outside may be too large for the column.
	}
	values := Config{Table: table, Mapping: m}.Values(Layout{Columns: columns}).With(Values{"EventIDType": cast})
	return &Lookup{db: db, mapping: m, values: values.With(order), ids: ids, types: columns.Types(m), isPublished: isPublished}, nil
}

func publishedMark(m outbox.Mapping, columns outbox.Columns) string {
	switch {
	case columns[m.Status].Readable:
		return "o." + Quoted(m.Status) + "::text = " + postgres.Literal(m.Sent)
	case columns[m.SentAt].Readable:
		return "o." + columns.IsSet(m.SentAt)
	default:
		return ""
	}
}

// newestFirst sorts rows by an integer id, which has an index, or else by what the table has.
func newestFirst(m outbox.Mapping, columns outbox.Columns) Values {
	id := "o." + Quoted(m.ID)
	if isInteger(columns[m.ID]) {
		return Values{"Recency": id, "NewestFirst": id + " DESC"}
	}
	var keys []string
	for _, name := range []string{m.SentAt, m.CreatedAt, m.Sequence} {
		if columns[name].Readable && !columns.IsFlag(name) {
			keys = append(keys, "o."+Quoted(name))
		}
	}
	if !columns[m.ID].HidesVersion {
		keys = append(keys, "-age(o.xmin)")
	}
	return Values{"Recency": strings.Join(keys, ", "), "NewestFirst": strings.Join(append(keys, id), " DESC NULLS LAST, ") + " DESC"}
}

// Topics returns the topics that rows name. An empty name stands for the fleet's topic.
func (l *Lookup) Topics(ctx context.Context) (topics []string, err error) {
	if l.mapping.Topic+l.mapping.TopicTemplate == "" {
		return []string{""}, nil
	}
	err = l.query(ctx, l.values.render("lookup_topics"), nil, func(rows pgx.Rows) (err error) {
		topics, err = pgx.CollectRows(rows, pgx.RowTo[string])
		return err
	})
	return topics, err
}

// Events returns the events with these ids, by id. An id may be any bytes; one that the column
// cannot hold has no event.
func (l *Lookup) Events(ctx context.Context, ids []string) (map[string]event.Event, error) {
	found := map[string]event.Event{}
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return id == "" || !utf8.ValidString(id) || strings.ContainsRune(id, 0)
	})
	if len(ids) == 0 {
		return found, nil
	}
	args := pgx.NamedArgs{"ids": l.ids.array(ids)}
	return found, l.readEvents(ctx, l.values.render("lookup_events"), args, nil, func(e event.Event) { found[e.ID] = e })
}

// RecentRow is one of the newest rows of a table.
type RecentRow struct {
	event.Event

	// Rank is the number of newer rows. Rows whose order is unknown have the same one.
	Rank        int
	IsPublished bool
}

// Newest returns the newest rows that are marked as published, or of all rows if none is marked.
// They are newest first, and end with the one that reaches either limit.
func (l *Lookup) Newest(ctx context.Context, count, bytes int) (rows []RecentRow, err error) {
	for _, condition := range []string{l.isPublished, "true"} {
		if condition == "" || len(rows) > 0 || err != nil {
			continue
		}
		var recency, previous string
		var rank int
		q := l.values.With(Values{"IsWanted": condition}).render("lookup_newest")
		err = l.readEvents(ctx, q, pgx.NamedArgs{"rows": count, "budget": bytes}, ScanTargets{"recency": &recency}, func(e event.Event) {
			if recency != previous {
				rank, previous = len(rows), recency
			}
			rows = append(rows, RecentRow{Event: e, Rank: rank, IsPublished: condition == l.isPublished})
		})
	}
	return rows, err
}

func (l *Lookup) readEvents(ctx context.Context, q Query, args pgx.NamedArgs, more ScanTargets, add func(event.Event)) error {
	var content Content
	var tooLong pgtype.Int8
	targets := content.ScanTargets()
	maps.Copy(targets, more)
	targets["bytes"], args["max_bytes"] = &tooLong, maxEventBytes
	visit := func() error {
		e, fits := content.Event(&l.mapping, l.types, time.Now())
		if !fits {
			return ErrUnexpectedResult
		}
		if tooLong.Valid {
			e.Invalid = fmt.Sprintf("the event has more than %d bytes", maxEventBytes)
		}
		add(e)
		return nil
	}
	return l.query(ctx, q, args, func(rows pgx.Rows) error { return targets.ForEach(rows, visit) })
}

// query goes through Flush, which gives a pooled session the time zone and the date style of a
// relay.
func (l *Lookup) query(ctx context.Context, q Query, args pgx.NamedArgs, scan func(pgx.Rows) error) error {
	ctx, cancel := context.WithTimeout(postgres.OnlyReads(ctx), l.db.StatementTimeout()+responseMargin)
	defer cancel()
	conn, release, err := l.db.Acquire(ctx)
	if err != nil {
		return l.db.HandleError(err)
	}
	defer release()
	tx := &pgx.Batch{}
	tx.Queue(q.SQL, q.Args(args)...).Query(scan)
	if err := l.db.Flush(ctx, conn, tx); err != nil {
		return l.db.HandleError(err)
	}
	return nil
}
