package lab

import (
	"context"
	"flag"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/relayfleet/relayfleet/relay/outbox"
	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

// childVariable makes the test binary run as a child process of the given kind.
const childVariable = "RELAYFLEET_LAB_CHILD"

func TestMain(m *testing.M) {
	if kind := os.Getenv(childVariable); kind != "" {
		os.Exit(child(kind))
	}
	flag.Parse()
	// The parallel tests mostly wait for leases and need little CPU.
	if err := flag.Set("test.parallel", "10"); err != nil {
		panic(err)
	}
	database.Main(m)
}

// child runs a relay, or claims one event, prints its ID and waits to be killed.
func child(kind string) int {
	ctx := context.Background()
	if kind == kindRelay {
		if err := childRelay(ctx); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		return 0
	}
	table := outbox.Table{Schema: os.Getenv("LAB_SCHEMA"), Name: os.Getenv("LAB_TABLE")}
	m, _ := settings.LookupPreset(os.Getenv("LAB_PRESET"))
	w, err := childWorker(ctx, kind, table, m)
	var id string
	if err == nil {
		id, err = w.claim(ctx)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Println(id)
	time.Sleep(time.Hour)
	return 0
}

func childWorker(ctx context.Context, kind string, table outbox.Table, m outbox.Mapping) (worker, error) {
	if kind == "unsafe" {
		conn, err := pgx.Connect(ctx, os.Getenv("LAB_URL"))
		return &unsafe{conn: conn, table: table, m: m}, err
	}
	db, err := postgres.Open(postgres.Config{Database: settings.Database{URIFile: os.Getenv("LAB_URI_FILE"), TLS: settings.TLS{CAFile: os.Getenv("LAB_CA_FILE")}}}) //nolint:contextcheck // Opening connects nowhere.
	if err != nil {
		return nil, err
	}
	w, err := newGuarded(db, table, m)
	if err != nil || kind != kindPublisher {
		return w, err
	}
	return newPublishing(w, os.Getenv("LAB_PRESET"), os.Getenv("LAB_KAFKA"))
}

// The kinds of worker.
const (
	kindGuarded = "guarded"
	kindUnsafe  = "unsafe"
)
