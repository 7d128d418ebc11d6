package tracing

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestFailedExportNamesItsStepAndSetting(t *testing.T) {
	var reported []string
	exporter := func(url string) *Exporter {
		return New(Config{
			Collector: settings.Collector{URL: url}, Failed: func(error) {}, Counted: func(int, int) {},
			Judged: func(_ problem.Code, details []string) { reported = details },
		})
	}
	down := exporter("http://" + testnet.UnusedAddress(t))
	err := down.export(t.Context())
	require.Regexp(t, `the TCP connection .*tracing\.collector\.url`, err.Error())
	require.NotContains(t, err.Error(), "gRPC", "a collector that is down shows nothing about its protocol")
	down.reportFailure(err, failuresToReport)
	require.Equal(t, []string{problem.DetailHTTPConnect}, reported)

	for status, setting := range map[int]string{
		http.StatusUnauthorized: "tracing.collector.authentication", http.StatusNotFound: "tracing.collector.url",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		require.ErrorContains(t, exporter(server.URL).export(t.Context()), setting)
		server.Close()
	}
}
