//go:build verify

//verify:check publishing/relays

package integration

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestReportNamesACollectorThatRefusesTheLogin(t *testing.T) {
	t.Parallel()
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	t.Cleanup(collector.Close)
	f := newFleet(t)
	f.Settings.Tracing = &settings.Tracing{ContextColumn: "trace", Collector: &settings.Collector{URL: collector.URL}}
	f.exec(`ALTER TABLE outbox ADD trace text; INSERT INTO outbox (key, payload, trace) VALUES ('a', 'x', '00-` + traceID + `-` + spanID + `-01')`)
	r := f.start()
	r.await("the login is refused", func(c report.Report) bool {
		return c.Collector == problem.CollectorLoginRefused && c.Rates.Published == 1
	})
	r.awaitLog("the collector refuses the login")
}
