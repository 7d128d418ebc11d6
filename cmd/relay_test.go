package cmd

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/event"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestDrainResultHasEventsInDoubtOnlyWithExactlyOnce(t *testing.T) {
	logged := func(delivery settings.Delivery) string {
		var output strings.Builder
		require.NoError(t, drainResult(t.Context(), slog.New(slog.NewJSONHandler(&output, nil)), delivery, event.Backlog{InDoubt: 4}, nil))
		return output.String()
	}
	require.Contains(t, logged(settings.ExactlyOnce), `"msg":"outbox drained","eventsInDoubt":4`)
	require.NotContains(t, logged(settings.AtLeastOnce), "eventsInDoubt")
}
