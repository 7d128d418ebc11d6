package rows

import "time"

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
	lease := 30 * time.Second
	guarded := []any{token, s.keys.array(nil), []int64{}, []string{}}
	if m.ClaimToken == "" {
		guarded[0] = time.Unix(0, 0).UTC().Format(time.RFC3339)
	}
	noOutages := (&outages{}).text()
	claim := order.claimStatement(everywhere)
	probe := func(name string, do statement, indexes []string, ordered bool, args ...any) Probe {
		for i, suffix := range indexes {
			indexes[i] = indexName(c.Table, suffix)
		}
		return Probe{Name: name, SQL: do.sql, Args: do.args(args...), Indexes: indexes, Ordered: ordered}
	}
	probes := []Probe{
		probe(claim, s.limited(claim, batch), order.relyOn(), !order.ByKey, token, lease, since(time.Time{}), nil, noOutages, true),
		probe("backlog", s.backlog, []string{"queue", "suspects", "failed"}, false),
		probe("settle_sent", s.settleSent, nil, true, guarded...),
	}
	if m.Counter() != "" {
		probes = append(probes, probe("suspects", s.limited("suspects", batch), append(order.relyOn(), "suspects"), true,
			token, lease, token, int64(1), noOutages))
	}
	if c.Retention != nil {
		probes = append(probes, probe("retention", s.retention, []string{"retention"}, true, c.Retention.Window))
	}
	return probes
}

// relyOn are the indexes of a claim.
func (o Order) relyOn() []string {
	switch {
	case o.ByKey:
		return []string{"queue", "suspects", "ordered", "halted"}
	case o.ByPriority:
		return []string{"queue", "priority"}
	}
	return []string{"queue"}
}

// Stranded is the text of stranded.sql for a table.
func (c Config) Stranded(l Layout) string {
	return c.rendering(l).render("stranded").sql
}
