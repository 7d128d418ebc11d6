package scenario

import (
	"context"
	_ "embed"
	"errors"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/relayfleet/relayfleet/hack/demo/stack"
	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/load"
)

//go:embed slow.sql
var slowSQL string

// batchSize is that of orders.yaml.
const batchSize = 20

var table = outbox.Table{Schema: "relayfleet_demo", Name: "outbox"}

// shop is a fresh database and topic.
type shop struct {
	database stack.Database
	pool     *pgxpool.Pool
	tables   load.Tables
}

// openShop replaces the database and topic of an earlier run.
func openShop(ctx context.Context, s *stack.Stack, setup Setup) (*shop, error) {
	if err := freshTopic(ctx, s.Admin(), setup.Topic); err != nil {
		return nil, err
	}
	database, err := s.FreshDatabase(ctx, setup.Name)
	if err != nil {
		return nil, err
	}
	pool, err := pgxpool.New(ctx, database.URL)
	if err != nil {
		return nil, errors.New("connect to the database: its URL cannot be used") // The cause may show the password.
	}
	result := &shop{database: database, pool: pool, tables: load.NewTables(pool, table)}
	if setup.Preset == settings.PresetQueue {
		result.tables = load.NewQueueTables(pool, table)
	}
	result.tables = result.tables.WithJSONPayload()
	if err := result.createTables(ctx, setup.delivery()); err != nil {
		pool.Close()
		return nil, fmt.Errorf("begin with empty tables: %w", err)
	}
	return result, nil
}

func (s *shop) createTables(ctx context.Context, delivery settings.Delivery) error {
	if _, err := s.pool.Exec(ctx, "DROP SCHEMA IF EXISTS "+table.Schema+" CASCADE"); err != nil {
		return err
	}
	if err := s.tables.Create(ctx); err != nil {
		return err
	}
	if err := s.tables.CreateDestinations(ctx); err != nil {
		return err
	}
	if _, err := s.pool.Exec(ctx, slowSQL); err != nil || delivery != settings.ExactlyOnce {
		return err
	}
	var role string
	if err := s.pool.QueryRow(ctx, "SELECT current_user").Scan(&role); err != nil {
		return err
	}
	return s.tables.CreateJournal(ctx, role)
}

func freshTopic(ctx context.Context, cluster admin.Cluster, topic string) error {
	if err := cluster.DeleteTopic(ctx, topic); err != nil && !errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		return err
	}
	return cluster.CreateTopic(ctx, admin.Topic{Name: topic, Partitions: 12, Replicas: 1})
}
