package sqlstore

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/problem"
)

// HistoryNumber is the number of all rows that were already published when schema apply added the
// ordering column. It is below the numbers of all other rows, and JavaScript reads it exactly.
const HistoryNumber int64 = -1_000_000_000_000_000

// refuseSharedNumber stops a republish that selects a row with the HistoryNumber, if relays order
// by that number. They would send such rows in any order, and one that fails would block the rest.
func (s *Table) refuseSharedNumber(ctx context.Context, conn *pgxpool.Conn, stmts replayStatements, r Replay) error {
	m, columns := s.config.Mapping, stmts.Layout.Columns
	mayBeAddedColumn := m.Order() != m.ID && isInteger(columns[m.Order()])
	if !r.Republish || !s.config.Order.ByKey || !mayBeAddedColumn {
		return nil
	}
	stmts.replayValues = stmts.replayValues.With(Values{"ByNumber": true})
	counted, err := scan(ctx, s, conn, stmts, pgx.RowTo[int64], "replay_count", r, pgx.NamedArgs{"limit": 1, "number": HistoryNumber})
	if err != nil || slices.Equal(counted, []int64{0}) {
		return err
	}
	return &problem.Problem{Code: problem.HistoryUnnumbered, Err: fmt.Errorf(
		"selected rows were published before column %s was added, and share one number, so relays cannot keep their order. "+
			"First number them with the statement below, as the table's owner. %s\n%s",
		Quoted(m.Order()), describeHistoryOrder(m, columns), numberHistory(s.config.Table, m, columns))}
}

// describeHistoryOrder tells the user how far the order of numberHistory can be trusted.
func describeHistoryOrder(m outbox.Mapping, columns outbox.Columns) string {
	const advice = ": if another column shows it, put that into the ORDER BY."
	switch hasIntegerID := isInteger(columns[m.ID]); {
	case hasIntegerID && m.CreatedAt != "":
		return "It orders them by " + Quoted(m.CreatedAt) + ", and then by " + Quoted(m.ID) + "."
	case hasIntegerID:
		return "It orders them by " + Quoted(m.ID) + "."
	case m.CreatedAt != "":
		return "The order of rows with the same " + Quoted(m.CreatedAt) + " is unknown" + advice
	default:
		return "Their order is unknown" + advice
	}
}

// numberHistory returns the UPDATE that gives each row with the HistoryNumber its own, lower one.
func numberHistory(table outbox.Table, m outbox.Mapping, columns outbox.Columns) string {
	id := Quoted(m.ID)
	key, isSameRow, newestFirst := id, "o."+id+" = h."+id, id+" DESC"
	if m.PartitionKey != "" && m.PartitionKey != m.ID { // Partitions can share an id.
		partition := Quoted(m.PartitionKey)
		key += ", " + partition
		isSameRow += " AND o." + partition + " = h." + partition
	}
	if m.CreatedAt != "" {
		newestFirst = Quoted(m.CreatedAt) + " DESC NULLS LAST, " + newestFirst
	}
	return fmt.Sprintf(`UPDATE %[1]s AS o SET %[2]s = o.%[2]s - h.relay_age
FROM (SELECT %[3]s, row_number() OVER (ORDER BY %[4]s) AS relay_age
      FROM %[1]s WHERE %[2]s = %[5]d) AS h
WHERE %[6]s;`, Target(table, m, columns), Quoted(m.Order()), key, newestFirst, HistoryNumber, isSameRow)
}
