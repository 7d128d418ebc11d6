package report

import (
	"net/http"
)

// Handler serves a relay's status report and its liveness and readiness probes. Liveness fails only
// if the relay itself is stuck, because a restart does not help in a database or broker outage.
func Handler(current func() Report, ready, live func() bool) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+Path, func(w http.ResponseWriter, _ *http.Request) {
		data, err := Encode(current())
		if err != nil {
			http.Error(w, "the report cannot be written", http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(data) // The client may have disconnected.
	})
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) {
		if !live() {
			http.Error(w, "a claim, send or settle is stuck", http.StatusServiceUnavailable)
		}
	})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !ready() {
			http.Error(w, "has not yet claimed from its table and reached its broker", http.StatusServiceUnavailable)
		}
	})
	return mux
}
