package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/hack/service"
	"github.com/relayfleet/relayfleet/relay/report"
)

func databaseFaults() []Fault {
	return slices.Concat(connectionFaults(), statementFaults(), poolerFaults(), failoverFaults(), clockFaults(),
		diskFaults(), secretFaults())
}

func connectionFaults() []Fault {
	return []Fault{
		{Name: "database restarted", Strike: restartDatabase},
		{Name: "database crashed", Strike: crashDatabase},
		{Name: "connections of relays ended", Strike: endSessions},
		{Name: "connections of the database all taken", Expensive: waitsForBackOff, Strike: takeConnections},
	}
}

func restartDatabase(ctx context.Context, s *Stage, _ *rand.Rand) (int, error) {
	sessions, err := s.sessions(ctx)
	if err != nil {
		return 0, err
	}
	return sessions, s.Database.Restart(ctx)
}

func crashDatabase(ctx context.Context, s *Stage, _ *rand.Rand) (int, error) {
	sessions, err := s.sessions(ctx)
	if err != nil {
		return 0, err
	}
	if err := s.Database.StopImmediate(ctx); err != nil {
		return 0, err
	}
	return sessions, s.Database.Resume(ctx)
}

// ofRelays finds the relays' sessions.
const ofRelays = " FROM pg_stat_activity WHERE application_name LIKE 'relayfleet %'"

// sessions counts the relays' connections: each of them feels the end of its server.
func (s *Stage) sessions(ctx context.Context) (n int, err error) {
	if err := s.Owner.QueryRow(ctx, "SELECT count(*)"+ofRelays).Scan(&n); err != nil {
		return 0, fmt.Errorf("count the relays' sessions: %w", err)
	}
	return n, nil
}

// endSessions ends all connections of the relays several times, at work.
func endSessions(ctx context.Context, s *Stage, r *rand.Rand) (hits int, err error) {
	for range 3 + r.IntN(5) {
		var ended int
		if err := s.Owner.QueryRow(ctx, "SELECT count(*) FILTER (WHERE pg_terminate_backend(pid))"+ofRelays).Scan(&ended); err != nil {
			return hits, fmt.Errorf("end the relays' sessions: %w", err)
		}
		hits += ended
		if err := pick(r, s.Fleets).AwaitProgress(ctx, s); err != nil {
			return hits, err
		}
	}
	return hits, nil
}

// crowd is whose connections take all room.
const crowd = "crowd"

// takeConnections lets others take every connection that the database has, also those
// that the relays had, until each relay says that it has none.
func takeConnections(ctx context.Context, s *Stage, _ *rand.Rand) (hits int, err error) {
	log := s.logFromHere()
	if err := s.Database.CreateRole(ctx, crowd); err != nil {
		return 0, err
	}
	crowding, leave := context.WithCancel(ctx)
	var members sync.WaitGroup
	defer members.Wait()
	defer leave()
	for range maxConnections {
		members.Go(func() { takeConnection(crowding, s.Database.URL(database, crowd)) })
	}
	for _, pod := range s.Pods() {
		err := until(ctx, pod.Name+" to be without connections", func() bool {
			_, err := s.Owner.Exec(ctx, "SELECT pg_terminate_backend(pid)"+ofRelays)
			answer, reportErr := pod.Relay().Report(ctx)
			return err == nil && reportErr == nil && (answer.Database.Code != report.OK || answer.Table.Code != report.OK)
		})
		if err != nil {
			return 0, err
		}
	}
	err = until(ctx, "relays that get no connection", func() bool {
		hits = log.refusedAll(s, "connection slots are reserved") + log.refusedAll(s, "too many clients")
		return hits >= len(s.Pods())
	})
	return hits, err
}

// takeConnection gets a connection as soon as there is one, and keeps it until ctx ends.
func takeConnection(ctx context.Context, uri string) {
	for ctx.Err() == nil {
		conn, err := pgx.Connect(ctx, uri)
		if err != nil {
			_ = service.Sleep(ctx, often) // The loop asks ctx.
			continue
		}
		<-ctx.Done()
		_ = conn.Close(context.WithoutCancel(ctx)) // Its server may have gone meanwhile.
	}
}
