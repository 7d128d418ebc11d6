package main

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"

	"github.com/relayfleet/relayfleet/test/kit/service"
)

const (
	applicationRole = "application"
	// applicationWriters is the most transactions that the application has open.
	applicationWriters = 32
)

// siteSettings allow ten fleets and the foreign locks.
var siteSettings = map[string]string{
	"shared_preload_libraries": "pg_stat_statements", "max_connections": "200", "max_locks_per_transaction": "128",
}

// site is a server and a topic that serve many measurements, and an application that writes there.
type site struct {
	*services
	reader *topic
	// application has its own role, so that its statements and connections do not count as a contender's.
	application *pgxpool.Pool
}

// withSite starts a site with these extra server settings, and removes it after use.
func (b *bench) withSite(ctx context.Context, settings map[string]string, use func(*site) error) (err error) {
	all := maps.Clone(siteSettings)
	maps.Copy(all, settings)
	s := &site{}
	if s.services, err = b.startServices(ctx, b.cluster, all); err != nil {
		return err
	}
	defer b.cleanUp(ctx, s.services, &err)
	if s.reader, err = openTopic(b.cluster, s.topic); err != nil {
		return err
	}
	defer s.reader.close()
	if err := s.connectApplication(ctx); err != nil {
		return err
	}
	defer s.application.Close()
	return use(s)
}

func (s *site) connectApplication(ctx context.Context) error {
	if err := s.server.CreateRole(ctx, applicationRole); err != nil {
		return err
	}
	err := s.exec(ctx, "ALTER ROLE "+applicationRole+" SUPERUSER",
		"CREATE SCHEMA counters", "CREATE EXTENSION pg_stat_statements SCHEMA counters")
	if err != nil {
		return err
	}
	config, err := pgxpool.ParseConfig(s.server.URL(database, applicationRole))
	if err != nil {
		return err
	}
	config.MinConns, config.MaxConns = applicationWriters, applicationWriters
	config.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false }
	s.application, err = pgxpool.NewWithConfig(ctx, config)
	return err
}

// randomArrivals returns the times of a Poisson process that has exactly its mean number of arrivals.
func randomArrivals(perSecond int, d time.Duration, seed int) []time.Duration {
	random := rand.New(rand.NewPCG(uint64(seed), uint64(perSecond)))
	times := make([]time.Duration, int(float64(perSecond)*d.Seconds()))
	for i := range times {
		times[i] = time.Duration(random.Int64N(int64(d)))
	}
	slices.Sort(times)
	return times
}

// writeRandomly commits at random times, and returns after d at the earliest. No commit waits for an earlier one.
func (s *site) writeRandomly(ctx context.Context, insert string, perSecond int, d time.Duration, seed int, committed *commits) error {
	group, writing := errgroup.WithContext(ctx)
	times := randomArrivals(perSecond, d, seed)
	begin := time.Now()
	for n, at := range times {
		if service.Sleep(writing, time.Until(begin.Add(at))) != nil {
			break
		}
		group.Go(func() error { return commit(writing, s.application, insert, n*perTransaction, committed) })
	}
	return errors.Join(group.Wait(), service.Sleep(ctx, time.Until(begin.Add(d))))
}
