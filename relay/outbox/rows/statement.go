package rows

import (
	"context"
	"embed"
	"regexp"
	"sync"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

var (
	templates     = outbox.ParseTemplates(sqlFiles)
	parameterName = regexp.MustCompile(`@(\w+)`)
)

// statement is SQL ready to send.
type statement struct {
	sql string
	// parameters are the names of $1, $2, ...
	parameters []string
	// version is the definition of the table that sql was made for.
	version version
}

// newStatement numbers the parameters once; pgx would scan the text at each execution.
//
//nolint:contextcheck,nolintlint // RewriteQuery ignores its context. contextcheck reads this line itself, so it seems unused.
func newStatement(text string) statement {
	names := pgx.NamedArgs{}
	for _, match := range parameterName.FindAllStringSubmatch(text, -1) {
		names[match[1]] = match[1]
	}
	sql, ordered, _ := names.RewriteQuery(context.Background(), nil, text, nil) // Only strict arguments can fail.
	s := statement{sql: sql}
	for _, name := range ordered {
		s.parameters = append(s.parameters, name.(string))
	}
	return s
}

// args picks the statement's arguments. It ignores the others, which are for columns that the table lacks.
func (s statement) args(named pgx.NamedArgs) []any {
	args := make([]any, len(s.parameters))
	for i, name := range s.parameters {
		value, found := named[name]
		if !found {
			panic("rows: no argument " + name) // Names are constants of this package.
		}
		args[i] = value
	}
	return args
}

func (v sqlValues) render(name string) statement { return newStatement(templates.Render(name, v)) }

// statements renders and caches the statements of one table definition.
type statements struct {
	values  sqlValues
	version version
	keys    idType
	order   Order
	// orderProblem stops claims. Rows that are claimed already are still settled.
	orderProblem    *outbox.Problem
	watchesSequence bool

	mu    sync.Mutex
	cache map[cacheKey]statement
}

type cacheKey struct {
	name  string
	limit int
}

// maxCached is reached only if payload sizes, and with them the limits, vary widely.
const maxCached = 96

func newStatements(c Config, l Layout, v version) *statements {
	return &statements{
		values: c.sqlValues(l), version: v, keys: idTypeOf(l.Shape[c.Mapping.ID].Type), cache: map[cacheKey]statement{},
		order: c.Order, orderProblem: c.Order.Problem(c.Mapping, l), watchesSequence: l.Sequence.IsWatched(),
	}
}

// get returns the statement of sql/NAME.sql.
func (s *statements) get(name string) statement { return s.limited(name, fixedLimits[name]) }

// fixedLimits are the rows per execution of statements that do not follow the batch size.
var fixedLimits = map[string]int{"retention": purgeRows, "fail_poison": 500}

// limited returns a statement that takes at most limit rows.
func (s *statements) limited(name string, limit int) statement {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := cacheKey{name, limit}
	if cached, ok := s.cache[key]; ok {
		return cached
	}
	if len(s.cache) >= maxCached {
		clear(s.cache)
	}
	s.cache[key] = s.renderWith(name, s.values.with(s.order.limits(limit)))
	return s.cache[key]
}

func (s *statements) renderWith(name string, values sqlValues) statement {
	rendered := values.render(name)
	rendered.version = s.version
	return rendered
}
