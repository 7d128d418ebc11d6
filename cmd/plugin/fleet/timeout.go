package fleet

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// answerTimeout limits the wait for the API server's response. It is longer than the 30 s that an
// admission webhook may take.
const answerTimeout = 40 * time.Second

// timeoutTransport fails a request whose answer does not begin in time. rest.Config.Timeout would
// also end watches and logs.
type timeoutTransport struct {
	next    http.RoundTripper
	timeout time.Duration
}

func (t timeoutTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if strings.HasSuffix(request.URL.Path, "/exec") { // An exec upgrades the connection, and has its own timeout.
		return t.next.RoundTrip(request)
	}
	ctx, cancel := context.WithCancel(request.Context())
	timer := time.AfterFunc(t.timeout, cancel)
	response, err := t.next.RoundTrip(request.WithContext(ctx))
	isLate := !timer.Stop()
	if err == nil {
		response.Body = releasingBody{response.Body, cancel}
		return response, nil
	}
	cancel()
	if isLate {
		return nil, fmt.Errorf("no answer within %s", t.timeout)
	}
	return nil, err
}

// WrappedRoundTripper lets client-go reach the transport below.
func (t timeoutTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

type releasingBody struct {
	io.ReadCloser

	release func()
}

func (b releasingBody) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}
