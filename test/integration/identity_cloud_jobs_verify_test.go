//go:build verify

//verify:check publishing/relays

package integration

import (
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestJobsLogInWithCloudTokens(t *testing.T) {
	t.Parallel()
	forEachCloud(t, func(t *testing.T, provider string) {
		t.Helper()
		bare := newBareFleet(t, false).fleet
		bare.Settings = settings.Settings{
			Fleet: settings.Fleet{Namespace: "shop", Name: bare.Name, UID: "uid"}, Table: settings.Table{Schema: "public", Name: "outbox"}, Topic: bare.Name,
		}
		f := bare.useCloud(provider, time.Hour)
		config, err := settings.Render(f.Settings)
		require.NoError(t, err)
		f.runJob(f.cloud, config, "provision", "--create-table", "--create-topic", "--partitions=2")
		var provisioned report.ProvisionResult
		require.NoError(t, json.Unmarshal([]byte(read(t, filepath.Join(f.Dir, "result"))), &provisioned))
		require.Equal(t, report.Created{Table: true, Topic: true, Partitions: 2, Replicas: 1}, provisioned.Created)
		f.requireLogins(1)

		f = newRowsFleet(t).useCloud(provider, time.Hour)
		f.produce(3)
		f.exec("UPDATE outbox SET status = 'FAILED', failed_at = now() - interval '1 hour'")
		config, err = settings.RenderReplay(f.Settings, settings.Replay{
			Name: "again", Selection: settings.ReplaySelection{FailedBefore: time.Now().Add(-time.Minute)}, Execute: true, Reason: "fixed", RequestedBy: "the test",
		})
		require.NoError(t, err)
		f.runJob(f.cloud, config, "replay", "--listen=")
		require.Equal(t, new(int64(3)), f.result().Replayed)
	})
}
