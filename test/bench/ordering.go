package main

import (
	"context"
	"errors"
	"fmt"
	"text/tabwriter"

	"github.com/relayfleet/relayfleet/relay/outbox/rows"
	"github.com/relayfleet/relayfleet/relay/outbox/sqlstore"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

// orderingResult is the result for one ordering mode and key distribution.
type orderingResult struct {
	Keys string `json:"keys"`
	Mode string `json:"mode"`
	// Without a broker.
	PerSecond float64      `json:"eventsPerSecond"`
	Database  float64      `json:"eventsPerDatabaseCPUSecond"`
	Claims    int          `json:"claims"`
	Claim     *percentiles `json:"claimMilliseconds"`
	// WithBroker is a relay process with a broker.
	WithBroker float64 `json:"eventsPerSecondWithBroker"`
}

// keyDistribution is a distribution of keys over the rows.
type keyDistribution struct {
	name string
	// before is run before the table is filled by insert.
	before, insert string
	// blockedRows counts the extra rows that are published only without ordering.
	blockedRows int
}

const (
	blockedKeys  = 1000
	rowsEach     = 20
	isNotBlocked = "status IN ('READY', 'INPROGRESS') AND key NOT LIKE 'blocked-%'"
)

// insertHotKey is insertEvents with one key for half of the events.
const insertHotKey = `INSERT INTO outbox (event_id, key, payload)
		SELECT e.id, CASE e.place % 2 WHEN 0 THEN 'hot' ELSE e.key END, e.payload
		FROM unnest($1::uuid[], $2::text[], $3::bytea[]) WITH ORDINALITY AS e (id, key, payload, place) ORDER BY e.place`

// keyDistributions all leave the same number of rows to publish with ordering.
var keyDistributions = []keyDistribution{
	{name: "10,000 keys", insert: insertEvents},
	{name: "half of one key", insert: insertHotKey},
	{
		name: "1,000 keys blocked", insert: insertEvents, blockedRows: blockedKeys * rowsEach,
		before: fmt.Sprintf(`INSERT INTO outbox (event_id, key, payload, next_attempt_at)
			SELECT gen_random_uuid(), 'blocked-' || k, convert_to(repeat('x', %d), 'UTF8'),
				statement_timestamp() + CASE n WHEN 0 THEN interval '1 hour' ELSE interval '0' END
			FROM generate_series(0, %d) AS n, generate_series(1, %d) AS k`, payloadBytes, rowsEach, blockedKeys),
	},
}

type mode struct {
	name     string
	order    sqlstore.Order
	ordering settings.Ordering
}

var modes = []mode{
	{name: "any order", ordering: settings.Ordering{Mode: settings.OrderNone}},
	{
		name: "by key", order: sqlstore.Order{ByKey: true, Halt: true},
		ordering: settings.Ordering{Mode: settings.OrderKey, OnFailed: settings.Halt},
	},
}

// order measures the cost of ordering by key.
func (b *bench) order(ctx context.Context) (err error) {
	b.cluster, err = kafka.Start(ctx, kafka.Options{DieWithCaller: true, FullSpeed: true})
	if err != nil {
		return fmt.Errorf("start the broker: %w", err)
	}
	defer func() { err = errors.Join(err, b.cluster.Remove(context.WithoutCancel(ctx))) }()
	if err := b.warmBroker(ctx); err != nil {
		return err
	}
	relay, err := newRelayProcess(ctx, b.dir)
	if err != nil {
		return err
	}
	for _, keys := range keyDistributions {
		for _, m := range modes {
			title := keys.name + ", " + m.name
			if !b.wants(title) {
				continue
			}
			o := orderingResult{Keys: keys.name, Mode: m.name}
			err := errors.Join(
				b.steps.Do("measure "+title+", without a broker", 0, func() error { return b.orderingWithoutBroker(ctx, keys, m, &o) }),
				b.steps.Do("measure "+title, 0, func() error { return b.orderingWithBroker(ctx, relay, keys, m, &o) }))
			if err != nil {
				return fmt.Errorf("measure %s: %w", title, err)
			}
			b.table.Orders = append(b.table.Orders, o)
		}
	}
	b.table.Notes = append(b.table.Notes, fmt.Sprintf("%d events; %d keys with %d rows each wait behind one that is due in an hour: "+
		"by key they stay, in any order they are published too.", b.events, blockedKeys, rowsEach))
	return b.report()
}

// fillWithKeys makes the table, and returns how many events are to be published.
func (s *services) fillWithKeys(ctx context.Context, keys keyDistribution, m mode, events int) (int, error) {
	if err := s.createOutbox(ctx); err != nil {
		return 0, err
	}
	for _, index := range tablesql.OrderIndexes(outboxTable, settings.PresetRelayfleet.Mapping(), m.order) {
		if err := s.exec(ctx, index.Create); err != nil {
			return 0, err
		}
	}
	if keys.before != "" {
		if err := s.exec(ctx, keys.before); err != nil {
			return 0, err
		}
	}
	if !m.order.ByKey {
		return events + keys.blockedRows, s.fill(ctx, keys.insert, events)
	}
	return events, s.fill(ctx, keys.insert, events)
}

func (b *bench) orderingWithoutBroker(ctx context.Context, keys keyDistribution, m mode, o *orderingResult) (err error) {
	s, err := b.startServices(ctx, nil, nil)
	if err != nil {
		return err
	}
	defer b.cleanUp(ctx, s, &err)
	events, err := s.fillWithKeys(ctx, keys, m, b.events)
	if err != nil {
		return err
	}
	before, err := s.used(ownTime)
	if err != nil {
		return err
	}
	var t timings
	stop, err := s.startWithoutBroker(ctx, t.events(1), rows.Config{Order: m.order})
	if err != nil {
		return err
	}
	defer stop()
	if err := t.awaitSent(ctx, events); err != nil {
		return err
	}
	after, err := s.used(ownTime)
	if err != nil {
		return err
	}
	o.PerSecond, err = s.settleRate(ctx)
	if err != nil {
		return err
	}
	claimed := newClaimResult("", &t)
	o.Claims, o.Claim = claimed.Claims, claimed.Claim
	o.Database = newResult("", events, o.PerSecond, after.since(before)).Database
	return nil
}

func (b *bench) orderingWithBroker(ctx context.Context, relay *relayProcess, keys keyDistribution, m mode, o *orderingResult) (err error) {
	s, err := b.startServices(ctx, b.cluster, nil)
	if err != nil {
		return err
	}
	defer b.cleanUp(ctx, s, &err)
	reader, err := openTopic(b.cluster, s.topic)
	if err != nil {
		return err
	}
	defer reader.close()
	events, err := s.fillWithKeys(ctx, keys, m, b.events)
	if err != nil {
		return err
	}
	relay.ordering = m.ordering
	if err := relay.start(ctx, s); err != nil {
		return err
	}
	defer relay.stop(context.WithoutCancel(ctx)) //nolint:errcheck // The explicit stop below is checked.
	if _, _, err := reader.awaitRecords(ctx, events); err != nil {
		return err
	}
	if err := s.awaitNone(ctx, outboxTable, isNotBlocked); err != nil {
		return err
	}
	o.WithBroker, err = s.settleRate(ctx)
	if err != nil {
		return err
	}
	return relay.stop(ctx)
}

func (t table) printOrders(w *tabwriter.Writer) {
	fmt.Fprintln(w, "\t\twithout a broker:\t\t\t\t\twith one:\t")
	fmt.Fprintln(w, "\t\tevents/s\tper database CPU-second\tclaims\tclaim ms p50\tp99\tevents/s\t")
	for _, o := range t.Orders {
		claim := orNone(o.Claim)
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%d\t%s\t%s\t%s\t\n", o.Keys, o.Mode, whole(o.PerSecond), whole(o.Database), o.Claims,
			tenths(claim.P50), tenths(claim.P99), whole(o.WithBroker))
	}
}
