package rows

import (
	"context"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/outbox"
)

// ParseHeaders is parseHeaders.
var ParseHeaders = parseHeaders

// Statements are all statements of a table by the names of their files.
func Statements(table outbox.Table, m outbox.Mapping, shape outbox.Shape, limit int) map[string]Statement {
	return OrderedStatements(table, m, shape, limit, Order{})
}

// OrderedStatements are those of a store with an order.
func OrderedStatements(table outbox.Table, m outbox.Mapping, shape outbox.Shape, limit int, o Order) map[string]Statement {
	all := map[string]Statement{}
	for _, s := range (Config{Table: table, Mapping: m, Order: o, Retention: &Retention{}}).Statements(Layout{Shape: shape}, limit) {
		s.SQL = s.SQL[strings.Index(s.SQL, "/* relayfleet:"+s.Name+" */"):]
		all[s.Name] = s
	}
	return all
}

// AtTime is a statement that takes the database's clock to stand at t.
func AtTime(statement string, t time.Time) string {
	instant := "'" + t.Format(time.RFC3339Nano) + "'::timestamptz"
	return strings.NewReplacer(
		"clock_timestamp()", instant, "statement_timestamp()", instant,
	).Replace(statement)
}

// Part is a batch with some of the events of b.
func Part(b event.Batch, events ...int) event.Batch {
	whole := b.Claim.(*claim)
	rows := make([]claimedRow, len(events))
	part := b
	part.Events = nil
	for i, e := range events {
		rows[i] = claimedRow{id: whole.ids[e], generation: whole.generations[e], attempts: whole.attempts[e], partition: whole.partitions[e]}
		part.Events = append(part.Events, b.Events[e])
	}
	part.Claim = newClaim(whole.fence, rows)
	return part
}

// ForceFullScan makes the next claim look below the watermark.
func (s *Store) ForceFullScan() { s.rescanFrom(time.Time{}) }

func (s *Store) MakeFullScansExpensive() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.watermark.fullScanAt, s.mu.watermark.fullScanCost = time.Now(), time.Hour
}

func (s *Store) FailKeyScan() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.watermark.keyScanFailedAt = time.Now()
}

// LooksBackWithoutLimit: a deep scan has no lower end.
func (s *Store) LooksBackWithoutLimit() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.mu.watermark.lowerBound(deepScan).IsZero()
}

// LookingBackIsExpensive keeps deep scans at their least depth, as beside a long-held snapshot.
func (s *Store) LookingBackIsExpensive() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.watermark.lookback.failed(time.Now(), time.Hour)
}

// OrderedClaim is the statement that the store claims by key with at present.
func (s *Store) OrderedClaim() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return templates.Render("claim_ordered", s.mu.statements.values.with(s.config.Order.limits(500)))
}

// Close ends the store's connections.
func (s *Store) Close() { s.db.Close() }

// Mutate puts other statements in the place of the ordered claim and its lock.
func (s *Store) Mutate(change func(claim, lock string) (string, string)) {
	err := s.withConnection(context.Background(), func(_ context.Context, _ *pgxpool.Conn, all *statements) error {
		for limit := 1; limit <= 32; limit++ {
			claim, lock := all.limited("claim_ordered", limit), all.get("lock_ordered")
			claim.sql, lock.sql = change(claim.sql, lock.sql)
			all.cache[cacheKey{"claim_ordered", limit}], all.cache[cacheKey{name: "lock_ordered"}] = claim, lock
		}
		return nil
	})
	if err != nil {
		panic(err)
	}
}
