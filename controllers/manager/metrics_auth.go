package manager

import (
	"fmt"
	"net/http"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/flowcontrol"
	"sigs.k8s.io/controller-runtime/pkg/metrics/filters"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

// requestsPerSecond limits requests for metrics, and so the token reviews that unauthenticated
// clients can cause at the API server.
const requestsPerSecond = 50

// newMetricsFilter returns controller-runtime's filter, which admits tokens that may GET the path,
// as the ClusterRole relayfleet-metrics-reader allows.
//
// That filter treats an invalid token as an error of the server: it logs the error and responds
// with 500. Here the client gets 401, and cannot fill the log. A review that the API server does
// not answer is still logged, by the library that sends it.
func newMetricsFilter(config *rest.Config, c *http.Client) (metricsserver.Filter, error) {
	limiter := flowcontrol.NewTokenBucketRateLimiter(requestsPerSecond, requestsPerSecond)
	filter, err := filters.WithAuthenticationAndAuthorization(config, c)
	if err != nil {
		return nil, fmt.Errorf("create the metrics filter: %w", err)
	}
	return func(_ logr.Logger, metrics http.Handler) (http.Handler, error) {
		filtered, err := filter(logr.Discard(), metrics)
		return http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
			if !limiter.TryAccept() {
				http.Error(w, "Too many requests", http.StatusTooManyRequests)
				return
			}
			filtered.ServeHTTP(unauthorizedWriter{w, request}, request)
		}), err
	}, nil
}

// unauthorizedWriter responds with 401 to a request whose token was not accepted.
type unauthorizedWriter struct {
	http.ResponseWriter
	request *http.Request
}

func (w unauthorizedWriter) WriteHeader(status int) {
	// The filter removes this header once it has accepted the token.
	if status == http.StatusInternalServerError && w.request.Header.Get("Authorization") != "" {
		status = http.StatusUnauthorized
	}
	w.ResponseWriter.WriteHeader(status)
}
