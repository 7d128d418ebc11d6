package sqlstore

import (
	"cmp"
	"context"
	"embed"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/problem"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var parameterName = regexp.MustCompile(`@(\w+)`)

// ParseTemplates parses the files of a store together with the shared ones.
func ParseTemplates(folders ...fs.FS) postgres.Templates {
	return postgres.ParseTemplates(append(folders, sqlFiles)...)
}

var sharedTemplates = postgres.ParseTemplates(sqlFiles)

// Query is SQL ready to send.
type Query struct {
	SQL string
	// parameters are the names of $1, $2, ...
	parameters []string
	// source knows the definition of the table that SQL was made for.
	source *Statements
}

// newStatement numbers the parameters once; pgx would scan the text at each execution.
//
//nolint:contextcheck,nolintlint // RewriteQuery ignores its context. contextcheck reads this line itself, so it seems unused.
func newStatement(text string) Query {
	names := pgx.NamedArgs{}
	for _, match := range parameterName.FindAllStringSubmatch(text, -1) {
		names[match[1]] = match[1]
	}
	// Only strict arguments can fail.
	sql, ordered, _ := names.RewriteQuery(context.Background(), nil, text, nil)
	s := Query{SQL: sql}
	for _, name := range ordered {
		s.parameters = append(s.parameters, name.(string))
	}
	return s
}

// Args picks the statement's arguments. It ignores the others, which are for columns that the table
// lacks.
func (s Query) Args(named pgx.NamedArgs) []any {
	args := make([]any, len(s.parameters))
	for i, name := range s.parameters {
		value, found := named[name]
		if !found {
			panic("sqlstore: no argument " + name) // Names are constants of the stores.
		}
		args[i] = value
	}
	return args
}

func (s Query) read(named pgx.NamedArgs) postgres.Read {
	return postgres.NewRead(s.SQL, s.Args(named)...)
}

// Render returns the statement of sql/NAME.sql, without caching it.
func (d Dialect) Render(name string, l Layout) Query {
	return newStatement(d.Templates.Render(name, d.Values(l)))
}

func (v Values) render(name string) Query { return newStatement(sharedTemplates.Render(name, v)) }

// Statements renders and caches the statements of one table definition.
type Statements struct {
	Layout    Layout
	templates postgres.Templates
	values    Values
	version   version
	keys      idType
	order     Order
	// orderProblem stops claims. Rows that are claimed already are still settled.
	orderProblem *problem.Problem
	// narrowed are the same statements without the empty partitions.
	narrowed atomic.Pointer[narrowed]
	// forOwnRows is nil unless the statements skip partitions, in which case their transactions must
	// verify that those are still empty. It is a copy of the statements without that check; see
	// ForRowsOf.
	forOwnRows *Statements

	mu    sync.Mutex
	cache map[cacheKey]Query
}

type cacheKey struct {
	name  string
	limit int
	flags string
}

// maxCached is the number of rendered statements at which the cache is emptied. A statement is
// cached once for each row limit, so the cache fills only if payload sizes, and with them the
// limits, vary widely.
const maxCached = 96

func newStatements(c Config, d Dialect, l Layout, v version) *Statements {
	return &Statements{
		values: d.Values(l), version: v, keys: idTypeOf(l.Columns[c.Mapping.ID].Type), cache: map[cacheKey]Query{},
		order: c.Order, orderProblem: c.Order.Problem(c.Mapping, l), Layout: l, templates: d.Templates,
	}
}

// Get returns the statement of sql/NAME.sql.
func (s *Statements) Get(name string, flags ...string) Query {
	return s.Limited(name, fixedLimits[name], flags...)
}

// fixedLimits are the rows per execution of statements that do not follow the batch size.
var fixedLimits = map[string]int{"retention": purgeRows, "fail_poison": 500, "backlog_recount": recountLimit}

// Limited returns a statement that takes at most limit rows. Each flag names a value of the
// template that is set to true.
func (s *Statements) Limited(name string, limit int, flags ...string) Query {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := cacheKey{name, limit, strings.Join(flags, " ")}
	if cached, ok := s.cache[key]; ok {
		return cached
	}
	if len(s.cache) >= maxCached {
		clear(s.cache)
	}
	values := s.values.With(s.order.limits(limit))
	for _, flag := range flags {
		values[flag] = true
	}
	s.cache[key] = s.renderWith(name, values)
	return s.cache[key]
}

func (s *Statements) renderWith(name string, values Values) Query {
	rendered := newStatement(s.templates.Render(name, values))
	rendered.source = s
	return rendered
}

// IDs returns ids as a parameter of the primary key's type.
func (s *Statements) IDs(ids []string) any { return s.keys.array(ids) }

// Statements returns the statements of a layout for planning or review. They cannot be committed.
func (d Dialect) Statements(c Config, l Layout) *Statements { return newStatements(c, d, l, version{}) }

// Statement is a statement for review, with the indexes of the outbox table that it uses.
type Statement struct {
	postgres.Statement
	Indexes []string
}

// PrimaryKey stands for the unique index on the id, whose name is the user's.
const PrimaryKey = "primary key"

// Usage says whether a store sends a statement, and which indexes the statement uses. An index is
// given by the suffix of its name.
type Usage struct {
	name    string
	sent    bool
	indexes []string
}

// Use returns the Usage of sql/NAME.sql.
func Use(name string, sent bool, indexes ...string) Usage { return Usage{name, sent, indexes} }

// List returns the statements that are sent for a table, for review.
func (d Dialect) List(c Config, l Layout, batchSize int, usages []Usage, indexes []Index) (all []Statement) {
	audit := ownTable{Table: l.OwnSchemas.Table(c.Table, AuditTableName), HasOutboxName: !l.AuditLacksName}
	values := d.Values(l).forReplay(Selection{IDs: []string{}}).With(audit.useValues("replayed_at"))
	for _, u := range slices.Concat(usages, drainUsages) {
		if u.sent {
			limits := c.Order.limits(cmp.Or(fixedLimits[u.name], batchSize))
			all = append(all, Statement{d.Templates.Statement(u.name, values.With(limits)), c.indexNames(u.indexes, indexes)})
		}
	}
	return all
}

func (c Config) indexNames(suffixes []string, indexes []Index) (names []string) {
	for _, suffix := range suffixes {
		name := IndexName(c.Table, suffix)
		if suffix == PrimaryKey {
			names = append(names, PrimaryKey)
		} else if slices.ContainsFunc(indexes, func(i Index) bool { return i.Name == name }) {
			names = append(names, name)
		}
	}
	return names
}

// ReplayUsages are the statements of replays.
func ReplayUsages(hasFailed bool) []Usage {
	return []Usage{
		Use("own_tables", true),
		Use("own_table_use", hasFailed),
		Use("replay_begin", hasFailed),
		Use("replay_recorded", hasFailed),
		Use("replay_scan", hasFailed),
		Use("replay_count", hasFailed, "failed"),
		Use("replay_find", hasFailed, "failed"),
		Use("replay_list", hasFailed, "failed"),
		Use("replay", hasFailed, PrimaryKey),
		Use("discard", hasFailed, PrimaryKey),
		Use("mark_failed", hasFailed, PrimaryKey),
		Use("replay_outcome", hasFailed, PrimaryKey),
		Use("replay_wake", hasFailed),
	}
}
