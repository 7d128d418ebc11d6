package rows

import (
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
)

// Probes are the statements whose work must not grow with the table.
func (c Config) Probes(l sqlstore.Layout) []sqlstore.Probe {
	m, order, s := c.Mapping, c.Order, c.dialect().Statements(sqlstore.Config(c), l)
	const batch = 500
	token := newToken().String()
	args := pgx.NamedArgs{
		"token": token, "isolated_token": token, "lease": 30 * time.Second, "max_attempts": int64(1), "outages": "{}",
		"due_since": orNegativeInfinity(time.Time{}), "start_key": nil, "scan_keys": true,
		"fence": token, "ids": s.IDs(nil), "generations": []int64{}, "partitions": []string{},
	}
	if m.ClaimToken == "" {
		args["fence"] = time.Unix(0, 0).UTC().Format(time.RFC3339)
	}
	claim := claimStatement(order, fullScan)
	probe := func(name string, stmt sqlstore.Query, indexes []string, ordered bool) sqlstore.Probe {
		for i, suffix := range indexes {
			indexes[i] = sqlstore.IndexName(c.Table, suffix)
		}
		return sqlstore.Probe{Name: name, SQL: stmt.SQL, Args: stmt.Args(args), Indexes: indexes, Ordered: ordered}
	}
	probes := []sqlstore.Probe{
		probe(claim, s.Limited(claim, batch), claimIndexes(order), !order.ByKey),
		probe("backlog", s.Get("backlog"), []string{"queue", "suspects", "failed"}, false),
		probe("settle_sent", s.Get("settle_sent"), nil, true),
	}
	if m.Counter() != "" {
		probes = append(probes, probe("claim_poison", s.Limited("claim_poison", batch), append(claimIndexes(order), "suspects"), true))
	}
	if c.Retention != nil {
		args["window"] = c.Retention.Window
		probes = append(probes, probe("retention", s.Get("retention"), []string{"retention"}, true))
	}
	return probes
}

func claimIndexes(o sqlstore.Order) []string {
	switch {
	case o.ByKey:
		return []string{"queue", "suspects", "ordered", "halted"}
	case o.ByPriority:
		return []string{"queue", "priority"}
	}
	return []string{"queue"}
}

// UnclaimableSQL is the text of unclaimable.sql for a table.
func (c Config) UnclaimableSQL(l sqlstore.Layout) string {
	return c.dialect().Render("unclaimable", l).SQL
}
