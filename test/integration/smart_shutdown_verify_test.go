//go:build verify

//verify:check publishing/relays

package integration

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/test/kit/load"
	testdatabase "github.com/relayfleet/relayfleet/test/kit/outboxtest/database"
)

func TestSmartShutdownIsReportedUntilTheServerIsBack(t *testing.T) {
	t.Parallel()
	f := newRowsFleetOn(t, testdatabase.StartServer(t))
	r := f.start()
	r.awaitRunning()
	require.Eventually(t, func() bool { return len(f.sessions()) == 1 }, soon, often, "an idle relay keeps one pooled session")
	require.Nil(t, r.report().NewConnections)

	require.NoError(t, f.server.Process().Signal(syscall.SIGTERM))
	// A backlog makes the relay ask for more connections. Its one writer has an open session.
	require.NoError(t, load.NewProducer(f.Tables, load.Plan{Writers: 1, Keys: 200}).Burst(t.Context(), 10_000))
	r.await("the warning", func(c report.Report) bool { return c.NewConnections != nil && c.Database.Code == problem.OK })
	require.Equal(t, []string{problem.DetailNotAccepting}, r.report().NewConnections.Details)
	r.awaitLog("smart shutdown")

	require.NoError(t, f.server.Restart(t.Context()))
	r.await("the end of the warning", func(c report.Report) bool { return c.NewConnections == nil && c.State == report.Running })
}
