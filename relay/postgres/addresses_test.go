package postgres_test

import (
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/postgres"
	"github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestSilentHostCostsOneTimeout(t *testing.T) {
	t.Parallel()
	d := database.New(t)
	silent, first, second := testnet.NewFakeServer(t), testnet.NewFakeServer(t), testnet.NewProxy(t, database.Server.Address())
	first.Handle(testnet.Forward(database.Server.Address()))
	d.WriteURI(t, strings.Replace(d.URI(d.Role), database.Server.Address(), silent.Address()+","+first.Address()+","+second.Address(), 1))
	var log strings.Builder
	config := d.Config()
	config.Log = slog.New(slog.NewTextHandler(&log, nil))
	connect := func() {
		db := database.Open(t, config) // The pools of a process share what they learn.
		require.NoError(t, db.Pool().Ping(t.Context()))
		conn, err := db.Connect(t.Context())
		require.NoError(t, err)
		postgres.CloseSession(t.Context(), conn)
	}
	connect()
	connect()
	require.Contains(t, log.String(), silent.Address())

	first.Handle(func(net.Conn) {})
	connect()
	before := first.Accepted()
	connect()
	require.Equal(t, before, first.Accepted(), "the host that worked last comes first")
	require.EqualValues(t, 1, silent.Accepted())
}
