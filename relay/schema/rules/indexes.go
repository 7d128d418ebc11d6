package rules

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/schema/ddl"
	"github.com/relayfleet/relayfleet/relay/schema/facts"
)

// Indexes reports each index that relays need and the table lacks.
func Indexes(ctx context.Context, db *facts.Session, f facts.Facts) (found []Finding, _ error) {
	statements, err := ddl.CreateIndexes(ctx, db, f, f.MissingIndexes)
	if err != nil {
		return nil, err
	}
	for i, wanted := range f.MissingIndexes {
		outdated, err := facts.FindOutdatedIndexes(ctx, db, f, wanted)
		if err != nil {
			return nil, err
		}
		found = append(found, indexFinding(f, wanted, outdated, statements[i]))
	}
	return found, nil
}

func indexFinding(f facts.Facts, wanted sqlstore.Index, outdated, statements []string) Finding {
	found := Finding{Severity: Warning, Index: wanted.Name, Statements: statements, additive: true}
	existing := f.IndexByDefaultName(wanted.Name)
	switch name := quoted(existing.Name); {
	case len(outdated) > 0:
		found.Code = problem.IndexDifferent
		found.Message = fmt.Sprintf("index %s, for %s, was built for another key or ordering mode", quoted(outdated[0]), wanted.Serves)
		found.Advice = "run relayfleet schema apply, which builds the right one and prints how to drop the other; writers are not blocked"
	case existing.Name == "":
		found.Code = problem.IndexMissing
		found.Message = fmt.Sprintf("there is no index for %s: these statements scan far more rows than they need", wanted.Serves) +
			droppedByORM(f, "exclude the outbox from generated migrations")
		found.Advice = "create it; writers are not blocked"
	case !existing.Valid:
		found.Code = problem.IndexInvalid
		found.Message = fmt.Sprintf("index %s, for %s, is not valid: "+
			"a CREATE INDEX CONCURRENTLY that made it has failed, or is under way", name, wanted.Serves)
		found.Advice = "drop and recreate it; writers are not blocked"
	default:
		found.Code = problem.IndexDifferent
		found.Message = fmt.Sprintf("index %s, for %s, does not have the keys or the predicate that the statements need",
			name, wanted.Serves)
		found.Advice = "create the right one, and drop the other unless something else uses it; writers are not blocked"
		// The difference may be deliberate, unless the mapping has changed or all indexes are yet to be
		// built, as after a change of the mark.
		lacksAll := !f.HasRelayIndexes() && len(f.MissingIndexes) == len(f.StoreSQL().Indexes(f.Layout))
		found.additive = len(f.Planned) > 0 || f.IsUnnumbered() || lacksAll
	}
	return found
}

// OutdatedIndexes notes the indexes of another key or ordering mode. Dropping them is left to the
// user, because relays with the previous settings may still be running.
func OutdatedIndexes(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	var drops []string
	for _, wanted := range f.StoreSQL().Indexes(f.Layout) {
		outdated, err := facts.FindOutdatedIndexes(ctx, db, f, wanted)
		if err != nil {
			return nil, err
		}
		for _, name := range outdated {
			drops = append(drops, ddl.DropIndex(f, name))
		}
	}
	if len(drops) == 0 {
		return nil, nil
	}
	if f.Relation.Partitioned { // Such an index cannot be dropped concurrently, and writers queue behind the wait.
		drops = slices.Insert(drops, 0, "SET lock_timeout = '1s';")
	}
	return []Finding{{
		Code: problem.IndexOutdated, Severity: Info, Statements: drops,
		Message: "some indexes were built for another key or ordering mode, and slow inserts down",
		Advice:  "once all relays have the new settings, run these statements one at a time",
	}}, nil
}

// KeyLength warns of indexes on the unhashed event key, which make inserts of long keys fail. The
// fix has two steps, each a finding: schema apply builds indexes on the key's hash, and the user
// then drops those on the key itself.
func KeyLength(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	limiting, err := limitingIndexes(ctx, db, f)
	if len(limiting) == 0 {
		return nil, err
	}
	drop := Finding{
		Code: problem.IndexLimitsKeys, Severity: Warning, Details: []string{"key"},
		Message: "indexes on the key itself reject the application's INSERT of a key beyond about 2,700 bytes: " + list(limiting),
		Advice:  "drop them once the indexes on the hash are built and all relays run this version",
	}
	if !f.Relation.IsPartition { // A partition's index may belong to a parent index, and cannot be dropped alone.
		for _, name := range limiting {
			drop.Statements = append(drop.Statements, ddl.DropIndex(f, name))
		}
	}
	if !f.UsesPlainKeys {
		return []Finding{drop}, nil
	}
	missing, err := facts.FindMissingIndexes(ctx, db, f, f.Store().KeyIndexes(sqlstore.Layout{Columns: f.Layout.Columns}))
	if err != nil {
		return nil, err
	}
	statements, err := ddl.CreateIndexes(ctx, db, f, missing)
	build := drop
	build.Advice = "first build indexes on a hash of the key; writers are not blocked, and relays switch by themselves"
	build.Statements, build.additive = slices.Concat(statements...), true
	return []Finding{build, drop}, err
}

// limitingIndexes names the relays' indexes on the unhashed key, which limit the length of keys. It
// ignores the ordering mode, because an unused index rejects rows too.
func limitingIndexes(ctx context.Context, db *facts.Session, f facts.Facts) (names []string, _ error) {
	key := f.Layout.Columns[f.Mapping.Key]
	if !sqlstore.MayOverflowIndex(key) || key.Virtual != "" {
		return nil, nil
	}
	if !slices.ContainsFunc(f.Indexes, func(i facts.Index) bool { return slices.Contains(i.Columns, f.Mapping.Key) }) {
		return nil, nil
	}
	store := f.Store()
	store.Order = sqlstore.Order{ByKey: true, Halt: true}
	for _, w := range store.KeyIndexes(sqlstore.Layout{Columns: f.Layout.Columns, PlainKeys: true}) {
		name, err := facts.FindEquivalentIndex(ctx, db, f, w)
		if err != nil {
			return nil, err
		}
		if name != "" {
			names = append(names, name)
		}
	}
	return names, nil
}

// VirtualKey warns if the event key is a virtual generated column, which each claim must compute.
func VirtualKey(f facts.Facts) []Finding {
	if !f.Use.Order.ByKey || f.Use.Order.OrdersTable || f.Layout.Columns[f.Mapping.Key].Virtual == "" {
		return nil
	}
	return []Finding{{
		Code: problem.VirtualKey, Severity: Warning, Details: []string{"key"},
		Message: fmt.Sprintf("the key %s is a virtual column: "+
			"each claim computes it several times per row, and the indexes are on its expression", quoted(f.Mapping.Key)),
		Advice: "prefer a STORED column; after a change of the expression, drop the indexes by key and run schema apply",
	}}
}

// Plans runs EXPLAIN on the relays' statements, and warns if one would scan or sort the table
// instead of using an index. It skips statements that lack their index or cannot run.
func Plans(ctx context.Context, db *facts.Session, f facts.Facts) ([]Finding, error) {
	var unsuitable []string
	for _, p := range f.StoreSQL().PlanChecks(f.Layout) {
		lacksIndex := slices.ContainsFunc(f.MissingIndexes, func(i sqlstore.Index) bool { return slices.Contains(p.Indexes, i.Name) })
		lacksGrant := p.Name == "retention" && !f.Relation.MayDelete
		if lacksIndex || lacksGrant || f.IsRefused(p.Name) {
			continue
		}
		plan, err := explain(ctx, db, f, p)
		if err != nil {
			return nil, fmt.Errorf("explain %s: %w", p.Name, err)
		}
		if step := plan.unboundedStep(p.Ordered); step != "" {
			unsuitable = append(unsuitable, p.Name+" ("+step+")")
		}
	}
	if len(unsuitable) == 0 {
		return nil, nil
	}
	return []Finding{{
		Code: problem.PlanUnsuitable, Severity: Warning,
		Message:    "the planner does not use the existing indexes: " + list(unsuitable),
		Advice:     "bring the table's statistics up to date; if that does not help, look for planner settings of the role or the server",
		Statements: []string{"ANALYZE " + f.Table.SQL() + ";"},
	}}, nil
}

func explain(ctx context.Context, db *facts.Session, f facts.Facts, p sqlstore.PlanCheck) (planNode, error) {
	var text string
	batch := &pgx.Batch{}
	sql := f.Render("check_plan", facts.Fragments{"Statement": p.SQL})
	batch.Queue(sql, p.Args...).QueryRow(func(row pgx.Row) error { return row.Scan(&text) })
	if err := db.Flush(ctx, batch); err != nil {
		return planNode{}, err
	}
	return parsePlan(text)
}

// planNode is a node of EXPLAIN's JSON output.
type planNode struct {
	Kind     string     `json:"Node Type"`
	Relation string     `json:"Relation Name"`
	Schema   string     `json:"Schema"`
	Index    string     `json:"Index Name"`
	Plans    []planNode `json:"Plans"`
}

func parsePlan(text string) (planNode, error) {
	var plans []struct{ Plan planNode }
	if err := json.Unmarshal([]byte(text), &plans); err != nil {
		return planNode{}, fmt.Errorf("read the plan: %w", err)
	}
	if len(plans) != 1 {
		return planNode{}, fmt.Errorf("EXPLAIN returned %d plans for one statement", len(plans))
	}
	return plans[0].Plan, nil
}

// sortsNoTable reports whether the node's input is an array parameter, or nothing because all
// partitions are skipped.
func (n planNode) sortsNoTable() bool {
	if len(n.Plans) != 1 {
		return false
	}
	input := n.Plans[0]
	readsNothing := input.Kind == "Result" && len(input.Plans) == 0
	return input.Kind == "Function Scan" || readsNothing
}

// unboundedStep names a step whose cost grows with the table, or returns "".
func (n planNode) unboundedStep(ordered bool) string {
	isBitmapTableScan := strings.HasPrefix(n.Kind, "Bitmap") && n.Relation != ""
	switch {
	case n.Relation != "" && strings.HasPrefix(n.Relation, "pg_"):
		return "" // The backlog query reads insert counters from the catalog.
	case n.Kind == "Seq Scan" || isBitmapTableScan:
		return "a " + strings.ToLower(n.Kind)
	case ordered && strings.HasSuffix(n.Kind, "Sort") && !n.sortsNoTable():
		// The plan sorts a table's rows, although an index should deliver them in order.
		return "a sort"
	}
	for _, child := range n.Plans {
		if step := child.unboundedStep(ordered); step != "" {
			return step
		}
	}
	return ""
}
