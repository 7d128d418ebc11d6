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
		{Name: "pooler in transaction mode, restarted", Expensive: needsAnotherServer, Inject: restartPooler},
	}
}

// restartPooler moves a site's relays behind a pooler in transaction mode and restarts it several times.
func restartPooler(ctx context.Context, s *System, r *rand.Rand) (int, error) {
	site := pick(r, s.Sites)
	return withRepair(func() (hits int, err error) {
		if err := s.setPooling(ctx, site, settings.PoolingTransaction); err != nil {
			return 0, err
		}
		for range 2 + r.IntN(3) {
			affected, err := s.endPooler(ctx, site)
			if err != nil {
				return 0, err
			}
			hits += affected
		}
		return hits, nil
	}, func() error {
		if err := site.Database.SetUpstream(s.Database.Address()); err != nil {
			return err
		}
		return s.setPooling(ctx, site, settings.PoolingSession)
	})
}

// endPooler starts a pooler, stops it once the site's relays use it, and counts the affected relays.
func (s *System) endPooler(ctx context.Context, site *Site) (affected int, err error) {
	pooler, err := s.startPooler(ctx, site)
	if err != nil {
		return 0, err
	}
	runErr := s.AwaitRunning(ctx)
	if err := errors.Join(runErr, pooler.Remove(context.WithoutCancel(ctx))); err != nil {
		return 0, err
	}
	return s.awaitSiteAffected(ctx, site, "an unreachable pooler", func(c report.Report) bool { return c.Database.Code != report.OK })
}

func (s *System) startPooler(ctx context.Context, site *Site) (*pgbouncer.Pooler, error) {
	var roles []string
	for _, fleet := range s.Fleets {
		roles = append(roles, fleet.Name)
	}
	// Fewer sessions than the relays have connections.
	pooler, err := pgbouncer.Start(ctx, s.Database, pgbouncer.Options{Roles: roles, PoolSize: 4})
	if err != nil {
		return nil, err
	}
	return pooler, site.Database.SetUpstream(pooler.Address())
}

// setPooling restarts the site's relays with this pooling mode.
func (s *System) setPooling(ctx context.Context, site *Site, how settings.Pooling) error {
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
