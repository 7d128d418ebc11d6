package stack

import (
	"context"
	"fmt"
	"os"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/test/kit/pgserver"
)

// Database describes how this process and pods reach one database.
type Database struct {
	// URL is for this process, PodURL for pods. Both hold a password.
	URL, PodURL string
	// CA is the server's CA certificate; empty means the system's roots.
	CA string
}

// Connect returns a connection to a database of the running stack, as its superuser.
func Connect(ctx context.Context, database string) (*pgx.Conn, error) {
	server, err := pgserver.Find(serviceName(true))
	if err != nil {
		return nil, fmt.Errorf("find the demo's database, which `make demo` leaves running beside a cluster: %w", err)
	}
	return server.Connect(ctx, database)
}

// FreshDatabase drops and recreates a database, owned by a role of the same name. Open sessions are
// terminated.
func (s *Stack) FreshDatabase(ctx context.Context, database string) (Database, error) {
	if s.database == nil {
		return Database{URL: s.external, PodURL: s.external}, nil
	}
	s.creating.Lock()
	defer s.creating.Unlock()
	if err := s.database.DropDatabase(ctx, database); err != nil {
		return Database{}, err
	}
	if err := s.database.CreateRole(ctx, database); err != nil {
		return Database{}, err
	}
	// The guides begin by creating a role for the relays, and readers try them with this login.
	if err := s.database.AllowCreateRole(ctx, database); err != nil {
		return Database{}, err
	}
	if err := s.database.CreateDatabase(ctx, database, database); err != nil {
		return Database{}, err
	}
	ca, err := os.ReadFile(s.database.CAFile())
	if err != nil {
		return Database{}, err
	}
	return Database{URL: s.database.URL(database, database), PodURL: s.database.PodURL(database, database), CA: string(ca)}, nil
}
