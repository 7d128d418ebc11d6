package cmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

const (
	healthTimeout = 3 * time.Second
	// maxHealthResponse limits the bytes read of a response. A report is far smaller.
	maxHealthResponse = 1 << 20
)

func newHealth() *cobra.Command {
	var listen string
	c := &cobra.Command{
		Use:   "health",
		Short: "Checks whether the relay on this machine can publish",
		Long: `Checks whether the relay on this machine can publish.

Use this as a container's health check. The exit status is 0 if the relay can publish, and 1
otherwise.`,
		Example: `  relayfleet health`,
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			address := cmp.Or(listen, os.Getenv(variableOf("listen")), defaultListen)
			if settings.LooksLikeURI(address) {
				return misplacedURI("--listen")
			}
			if err := checkHealth(c.Context(), loopback(address)); err != nil {
				return err
			}
			_, err := fmt.Fprintln(c.OutOrStdout(), "healthy")
			return err
		},
	}
	c.Flags().StringVar(&listen, "listen", "", "the relay's --listen (default "+defaultListen+") [$"+variableOf("listen")+"]")
	return c
}

// checkHealth returns an error unless the relay at address can publish. It reads the status report
// as well as the probes, because a relay stays ready during an outage.
func checkHealth(ctx context.Context, address string) error {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	data, err := askRelay(ctx, address, report.Path)
	if err != nil {
		return fmt.Errorf("no relay reports at %s: %w", address, err)
	}
	r, err := report.Decode(data)
	if err != nil {
		return fmt.Errorf("no relay reports at %s: %w", address, err)
	}
	if r.State != report.Running {
		err := fmt.Errorf("the relay is %s: database %s, schema %s, table %s, broker %s",
			r.State, r.Database.Code, r.Schema.Code, r.Table.Code, r.Broker.Code)
		if r.SchemaRegistry != nil {
			return fmt.Errorf("%w, schema registry %s", err, r.SchemaRegistry.Code)
		}
		return err
	}
	for _, probe := range []string{"/readyz", "/livez"} {
		if _, err := askRelay(ctx, address, probe); err != nil {
			return fmt.Errorf("%s: %w", probe, err)
		}
	}
	return nil
}

func askRelay(ctx context.Context, address, path string) ([]byte, error) {
	//nolint:gosec // The address is the user's own choice.
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, nil)
	if err != nil {
		return nil, err
	}
	// A bare transport uses no proxy and follows no redirect.
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close() //nolint:errcheck // The body is only read.
	if response.StatusCode != http.StatusOK {
		return nil, errors.New(strings.ToLower(response.Status))
	}
	return io.ReadAll(io.LimitReader(response.Body, maxHealthResponse))
}
