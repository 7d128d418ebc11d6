package rows

import (
	"time"

	"github.com/jackc/pgx/v5"
)

// Probe is a statement as a relay sends it, with arguments that match no row:
// something to have a plan explained of, never to be run.
type Probe struct {
	// Name is that of its file.
	Name string
	SQL  string
	Args []any
	// Indexes are the names of those that it relies on, as Indexes and the others
	// name them; none: the key's.
	Indexes []string
	// Ordered: without a sort, because that would read all that is due. Some
	// statements sort what they have taken.
	Ordered bool
}

// Probes are the statements whose work must not grow with the table.
func (c Config) Probes(l Layout) []Probe {
	m, order, s := c.Mapping, c.Order, newStatements(c, l, version{})
	const batch = 500
	token := newToken().String()
	args := pgx.NamedArgs{
		"token": token, "isolated_token": token, "lease": 30 * time.Second, "max_attempts": int64(1), "outages": "{}",
		"due_since": orNegativeInfinity(time.Time{}), "start_key": nil, "scan_keys": true,
		"fence": token, "ids": s.keys.array(nil), "generations": []int64{}, "partitions": []string{},
	}
	if m.ClaimToken == "" {
		args["fence"] = time.Unix(0, 0).UTC().Format(time.RFC3339)
	}
	claim := order.claimStatement(fullScan)
	probe := func(name string, stmt statement, indexes []string, ordered bool) Probe {
		for i, suffix := range indexes {
			indexes[i] = indexName(c.Table, suffix)
		}
		return Probe{Name: name, SQL: stmt.sql, Args: stmt.args(args), Indexes: indexes, Ordered: ordered}
	}
	probes := []Probe{
		probe(claim, s.limited(claim, batch), order.claimIndexes(), !order.ByKey),
		probe("backlog", s.get("backlog"), []string{"queue", "suspects", "failed"}, false),
		probe("settle_sent", s.get("settle_sent"), nil, true),
	}
	if m.Counter() != "" {
		probes = append(probes, probe("claim_poison", s.limited("claim_poison", batch), append(order.claimIndexes(), "suspects"), true))
	}
	if c.Retention != nil {
		args["window"] = c.Retention.Window
		probes = append(probes, probe("retention", s.get("retention"), []string{"retention"}, true))
	}
	return probes
}

func (o Order) claimIndexes() []string {
	switch {
	case o.ByKey:
		return []string{"queue", "suspects", "ordered", "halted"}
	case o.ByPriority:
		return []string{"queue", "priority"}
	}
	return []string{"queue"}
}

// UnclaimableSQL is the text of unclaimable.sql for a table.
func (c Config) UnclaimableSQL(l Layout) string {
	return c.sqlValues(l).render("unclaimable").sql
}
