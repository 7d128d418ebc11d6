package postgres

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/address"
)

func TestAddressesOfOneNameAreOrderedOneByOne(t *testing.T) {
	config, err := pgconn.ParseConfig("postgres://u@several,single/d?sslmode=verify-full")
	require.NoError(t, err)
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) {
		return map[string][]string{"several": {"127.0.0.1", "127.0.0.2"}, "single": {"127.0.0.3"}}[host], nil
	}
	history := address.HistoryOf([]string{"several:5432", "single:5432"}, slog.New(slog.DiscardHandler))
	history.TimedOut("127.0.0.1:5432", "several")
	Config{}.orderAddresses(t.Context(), config)

	order := []string{config.Host + " as " + config.TLSConfig.ServerName}
	for _, next := range config.Fallbacks {
		order = append(order, next.Host+" as "+next.TLSConfig.ServerName)
	}
	require.Equal(t, []string{"127.0.0.2 as several", "single as single", "127.0.0.1 as several"}, order)
}

func TestLookupsOfAllHostsShareOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config, err := pgconn.ParseConfig("postgres://u@first,second,third/d?sslmode=disable")
		require.NoError(t, err)
		config.LookupFunc = func(ctx context.Context, host string) ([]string, error) {
			if host != "third" {
				<-ctx.Done()
			}
			return []string{"127.0.0.1"}, ctx.Err()
		}
		began := time.Now()
		Config{}.orderAddresses(t.Context(), config)
		require.Equal(t, 10*time.Second, time.Since(began))
		_, err = config.LookupFunc(t.Context(), "third")
		require.NoError(t, err)
	})
}
