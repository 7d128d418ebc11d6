package integration

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

// The column is renamed while a batch is on its way, so the relay learns of it from a failing
// settle as well as from the schema check. Neither report may lead to a suggestion.
func TestRelayReportsThatItHasServedARenamedColumn(t *testing.T) {
	runParallelWith(t, byShardOrBoth, func(t *testing.T, preset settings.Preset) {
		t.Helper()
		f := newFleetOf(t, sharedDatabase(t), preset)
		arrived, renamed := make(chan struct{}), make(chan struct{})
		proxy, arrive := testnet.NewKafkaProxy(t, broker.Addresses()[0]), sync.OnceFunc(func() { close(arrived) })
		proxy.OnProduce(func(_ testnet.KafkaRequest, forward func() ([]byte, error)) ([]byte, error) {
			arrive()
			select {
			case <-renamed:
			case <-t.Context().Done():
			}
			return forward()
		})
		f.commitTogether("hot", 20)
		r := f.startVia(proxy)
		<-arrived
		f.exec("ALTER TABLE outbox RENAME topic TO stream")
		close(renamed)
		r.await("the missing column", func(c report.Report) bool { return c.Schema.Code == problem.ColumnsMissing })
		for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
			require.Contains(t, r.report().Schema.Details, problem.DetailServed)
		}
	})
}
