package cost

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/relayfleet/relayfleet/relay/pipeline"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

const (
	commits = 20
	// commitsInARow outlast the preparing of statements on each connection that a busy machine makes
	// the relay open.
	commitsInARow = 100
	// afterSettle is how long further statements count as the commit's, such as a claim that finds
	// nothing.
	afterSettle = 100 * time.Millisecond
)

// traffic is what a relay has sent for one commit.
type traffic struct {
	// transactions has the names of their statements.
	transactions               [][]string
	roundTrips, brokerRequests int
}

func (c traffic) statements() int { return len(slices.Concat(c.transactions...)) }

func TestSingleCommitsKeepTheirBudgets(t *testing.T) {
	server := startServer(t)
	for _, b := range budgets {
		t.Run(b.name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, server, b)
			takeTraffic := f.recordTraffic()
			settled := make(chan struct{}, commits)
			f.start(func(notice pipeline.Notice) {
				if n, ok := notice.(pipeline.Settled); ok && n.Rows.Sent > 0 {
					settled <- struct{}{}
				}
			})
			var all []traffic
			for range commits {
				f.insert(1)
				select {
				case <-settled:
				case <-time.After(patience):
					require.FailNow(t, "the event is not settled")
				}
				time.Sleep(afterSettle)
				all = append(all, takeTraffic())
			}
			requireWithin(t, all, b.statements, b.roundTrips, b.brokerRequests)
		})
	}
}

// Each commit follows the publication of the previous one. What lies between two publications is
// the whole cost of one commit.
func TestCommitsInARowKeepTheirBudgets(t *testing.T) {
	server := startServer(t)
	for _, b := range budgets {
		t.Run(b.name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, server, b)
			takeTraffic := f.recordTraffic()
			published := make(chan traffic, commitsInARow)
			f.start(func(notice pipeline.Notice) {
				if _, ok := notice.(pipeline.Published); ok {
					published <- takeTraffic()
				}
			})
			var all []traffic
			for range commitsInARow {
				f.insert(1)
				select {
				case c := <-published:
					if c.hasSettle() { // A slow settle may count for the next commit.
						all = append(all, c)
					}
				case <-time.After(patience):
					require.FailNow(t, "the event is not published")
				}
			}
			requireWithin(t, all, b.statementsInARow, b.roundTripsInARow, b.brokerRequests)
		})
	}
}

func (c traffic) hasSettle() bool {
	return slices.ContainsFunc(slices.Concat(c.transactions...), func(name string) bool { return strings.Contains(name, "settle") })
}

// requireWithin checks the cheapest commit, because any commit may meet a poll or a new connection.
// A cost that each commit has is in the cheapest one too.
func requireWithin(t *testing.T, all []traffic, maxStatements, maxRoundTrips, maxRequests int) {
	t.Helper()
	require.NotEmpty(t, all)
	least := func(count func(traffic) int) traffic {
		return slices.MinFunc(all, func(a, b traffic) int { return cmp.Compare(count(a), count(b)) })
	}
	statements := least(traffic.statements)
	roundTrips := least(func(c traffic) int { return c.roundTrips }).roundTrips
	requests := least(func(c traffic) int { return c.brokerRequests }).brokerRequests
	t.Logf("per commit: %d statements, %d round trips, %d to the broker: %v", statements.statements(), roundTrips, requests, statements.transactions)
	require.Positive(t, min(statements.statements(), roundTrips, requests))
	assert.LessOrEqual(t, statements.statements(), maxStatements, "statements per commit")
	assert.LessOrEqual(t, roundTrips, maxRoundTrips, "round trips per commit")
	assert.LessOrEqual(t, requests, maxRequests, "requests to the broker per commit")
}

// recordTraffic puts a proxy before the database. take returns the traffic since its previous call.
//
// It leaves out the peeks at the sequence. They follow the clock, so their number between two
// commits depends on the speed of the machine.
func (f *fixture) recordTraffic() (take func() traffic) {
	var (
		mu           sync.Mutex
		transactions [][]string
		requests     atomic.Int64
		unnamedTaken int
	)
	proxy := testnet.NewStatementProxy(f.t, f.Server.Address(), func(tx testnet.Transaction) error {
		if tx.Stage == testnet.BeforeStatements && !slices.Equal(tx.Statements, []string{"peek"}) {
			mu.Lock()
			defer mu.Unlock()
			transactions = append(transactions, tx.Statements)
		}
		return nil
	})
	f.WriteURI(f.t, proxy.URI(f.URI(f.Role)))
	f.settings.Database.TLS = settings.TLS{Mode: settings.TLSDisable}
	f.broker.Control(func(kmsg.Request) (kmsg.Response, error, bool) {
		requests.Add(1)
		return nil, nil, false
	})
	return func() traffic {
		mu.Lock()
		defer mu.Unlock()
		unnamed := proxy.UnnamedRoundTrips() - unnamedTaken
		c := traffic{transactions, len(transactions) + unnamed, int(requests.Swap(0))}
		transactions, unnamedTaken = nil, unnamedTaken+unnamed
		return c
	}
}
