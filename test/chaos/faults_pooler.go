package chaos

import (
	"context"
	"errors"
	"math/rand/v2"

	"github.com/relayfleet/relayfleet/hack/database/pgbouncer"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/relays"
)

func poolerFaults() []Fault {
	return []Fault{
		{Name: "pooler in transaction mode, restarted", Expensive: needsAnotherServer, Strike: restartPooler},
	}
}

// restartPooler moves the relays of a site behind a pooler that shares sessions between
// them, ends that at work several times, and moves them back.
func restartPooler(ctx context.Context, s *Stage, r *rand.Rand) (int, error) {
	site := pick(r, s.Sites)
	return mending(func() (hits int, err error) {
		if err := s.pool(ctx, site, settings.PoolingTransaction); err != nil {
			return 0, err
		}
		for range 2 + r.IntN(3) {
			hurt, err := s.endPooler(ctx, site)
			if err != nil {
				return 0, err
			}
			hits += hurt
		}
		return hits, nil
	}, func() error {
		if err := site.Database.LeadTo(s.Database.Address()); err != nil {
			return err
		}
		return s.pool(ctx, site, settings.PoolingSession)
	})
}

// endPooler puts a pooler in front of the database, and ends it when the site's relays
// work through it. It returns how many of them have felt that.
func (s *Stage) endPooler(ctx context.Context, site *Site) (hurt int, err error) {
	pooler, err := s.startPooler(ctx, site)
	if err != nil {
		return 0, err
	}
	runErr := s.AwaitRunning(ctx)
	if err := errors.Join(runErr, pooler.Remove(context.WithoutCancel(ctx))); err != nil {
		return 0, err
	}
	return s.awaitHurt(ctx, site, "a pooler that is away", func(c report.Report) bool { return c.Database.Code != report.OK })
}

func (s *Stage) startPooler(ctx context.Context, site *Site) (*pgbouncer.Pooler, error) {
	var roles []string
	for _, fleet := range s.Fleets {
		roles = append(roles, fleet.Name)
	}
	// Fewer sessions than the relays have connections.
	pooler, err := pgbouncer.Start(ctx, s.Database, pgbouncer.Options{Roles: roles, PoolSize: 4})
	if err != nil {
		return nil, err
	}
	return pooler, site.Database.LeadTo(pooler.Address())
}

// pool tells the relays of the site what is between them and the database.
func (s *Stage) pool(ctx context.Context, site *Site, how settings.Pooling) error {
	for _, pod := range s.Pods() {
		if pod.Site != site {
			continue
		}
		if err := pod.Change(ctx, func(o *relays.Options) { o.Settings.Database.Pooling = how }); err != nil {
			return err
		}
	}
	return s.AwaitRunning(ctx)
}
