package fleet

import (
	"net/http"
	"sync/atomic"
	"time"
)

// serverClock estimates the API server's time from the Date header of its responses, because a
// laptop's clock can be off by minutes.
type serverClock struct{ ahead atomic.Int64 }

func (c *serverClock) now() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) }

type clockTransport struct {
	next  http.RoundTripper
	clock *serverClock
}

func (t clockTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err == nil {
		if date, err := http.ParseTime(response.Header.Get("Date")); err == nil {
			t.clock.ahead.Store(int64(time.Until(date)))
		}
	}
	return response, err
}

// WrappedRoundTripper lets client-go reach the transport below.
func (t clockTransport) WrappedRoundTripper() http.RoundTripper { return t.next }
