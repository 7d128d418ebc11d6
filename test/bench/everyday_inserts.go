package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/schema"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/bench/results"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/tablesql"
)

// The tables differ by microseconds, and the machine's speed by more than that from second to
// second. So the tables take many short turns.
const insertTurns, insertsPerTurn = 41, 200

const insertEvent = "INSERT INTO outbox (event_id, key, payload) VALUES ($1, $2, $3)"

// insertTable is a table named outbox, in a schema of its own.
type insertTable struct {
	id          results.InsertTable
	ddl, insert string
}

func insertTables() ([]insertTable, error) {
	queue := func(id results.InsertTable) (string, error) {
		return tablesql.Print(string(settings.PresetQueue), outbox.Table{Schema: string(id), Name: "outbox"}, relayRole, schema.Use{})
	}
	whole, err := queue(results.QueueTable)
	if err != nil {
		return nil, err
	}
	second, err := queue(results.QueueWithoutTrigger)
	return []insertTable{
		{results.QueueTable, whole, insertEvent},
		{results.QueueWithoutTrigger, second + "DROP TRIGGER relayfleet_wake ON outbox", insertEvent},
		{results.PollerTable, pollerTable, insertEvent},
		{results.DebeziumTable, fmt.Sprintf(routerTable, "order"), "INSERT INTO outbox (id, aggregateid, type, payload) VALUES ($1, $2, 'OrderPlaced', $3)"},
	}, err
}

// insertCosts measures how long the application's INSERT of one event takes in each contender's
// table. Nothing publishes, and commits do not wait for the disk, which would hide the difference.
func (d *ordinaryDay) insertCosts(ctx context.Context) error {
	tables, err := insertTables()
	if err != nil {
		return err
	}
	return d.withSite(ctx, func(s *site) error {
		conn, err := s.server.Connect(ctx, database)
		if err != nil {
			return err
		}
		defer conn.Close(ctx)
		for _, t := range tables {
			_, err := conn.Exec(ctx, fmt.Sprintf("SET synchronous_commit = off; CREATE SCHEMA %[1]s; SET search_path = %[1]s; %[2]s", t.id, t.ddl))
			if err != nil {
				return fmt.Errorf("create the table %s: %w", t.id, err)
			}
		}
		prepared, err := timeInserts(ctx, conn, tables, pgx.QueryExecModeCacheStatement)
		if err != nil {
			return err
		}
		unprepared, err := timeInserts(ctx, conn, tables, pgx.QueryExecModeCacheDescribe)
		if err != nil {
			return err
		}
		printed := newSheet("One INSERT, µs", "table", "prepared", "not prepared")
		for i, t := range tables {
			printed.add(t.id, prepared[i], unprepared[i])
			d.results.Inserts = append(d.results.Inserts, results.Insert{Table: t.id, PreparedMicroseconds: prepared[i], UnpreparedMicroseconds: unprepared[i]})
		}
		d.print(printed)
		return nil
	})
}

// timeInserts returns the median time of an INSERT into each table, in microseconds.
func timeInserts(ctx context.Context, conn *pgx.Conn, tables []insertTable, mode pgx.QueryExecMode) (medians []float64, _ error) {
	times := make([][]float64, len(tables))
	for turn := range insertTurns {
		for _, i := range turnOrder(len(tables), turn) {
			statement := strings.Replace(tables[i].insert, "outbox", string(tables[i].id)+".outbox", 1)
			ids, names, payloads := newEvents(turn*insertsPerTurn, insertsPerTurn)
			for n := range ids {
				began := time.Now()
				if _, err := conn.Exec(ctx, statement, mode, ids[n], names[n], payloads[n]); err != nil {
					return nil, fmt.Errorf("insert into the table %s: %w", tables[i].id, err)
				}
				times[i] = append(times[i], float64(time.Since(began))/float64(time.Microsecond))
			}
		}
	}
	for _, all := range times {
		medians = append(medians, median(all))
	}
	return medians, nil
}
