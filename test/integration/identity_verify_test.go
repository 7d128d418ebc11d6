//go:build verify

//verify:check publishing/relays

package integration

import (
	"encoding/json"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/problem"
	"github.com/relayfleet/relayfleet/relay/report"
	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/kit/testnet"
)

func TestRelaysThatExceedTheLoginLimitTogetherPublish(t *testing.T) {
	t.Parallel()
	f, aws := newFleet(t).keepingRows(), testnet.NewAWS(t, time.Hour)
	f.useIAM(aws)
	f.useIRSA(aws)
	f.consume()
	f.produce(500)
	started := []*relay{f.start(), f.start(), f.start()}
	f.requireDelivered()
	f.requireAttemptsAtMost(0)
	t.Log("logins turned away:", aws.TurnedAway())
	for _, r := range started {
		require.NotContains(t, r.log(), problem.AuthenticationFailed)
	}
	f.secrets = append(f.secrets, aws.Secrets()...)
}

func TestReplayJobLogsInWithIAM(t *testing.T) {
	t.Parallel()
	f, aws := newRowsFleet(t), testnet.NewAWS(t, time.Hour)
	f.useIAM(aws)
	f.usePodIdentity(aws)
	f.produce(3)
	f.exec("UPDATE outbox SET status = 'FAILED', failed_at = now() - interval '1 hour'")
	config, err := settings.RenderReplay(f.Settings, settings.Replay{
		Name: "again", Selection: settings.ReplaySelection{FailedBefore: time.Now().Add(-time.Minute)}, Execute: true, Reason: "fixed", RequestedBy: "the test",
	})
	require.NoError(t, err)
	f.runJob(aws, config, "replay", "--listen=")
	require.Equal(t, new(int64(3)), f.result().Replayed)
	require.Len(t, keysUsed(aws, "rds-db"), 1)
}

func TestProvisionJobLogsInWithIAM(t *testing.T) {
	t.Parallel()
	f, aws := newBareFleet(t, false).fleet, testnet.NewAWS(t, time.Hour)
	f.Settings = settings.Settings{Fleet: settings.Fleet{Namespace: "shop", Name: f.Name, UID: "uid"}, Table: settings.Table{Schema: "public", Name: "outbox"}, Topic: f.Name}
	f.useIAM(aws)
	f.useIRSA(aws)
	config, err := settings.Render(f.Settings)
	require.NoError(t, err)
	f.runJob(aws, config, "provision", "--create-table", "--create-topic", "--partitions=2")
	var result report.ProvisionResult
	require.NoError(t, json.Unmarshal([]byte(read(t, filepath.Join(f.Dir, "result"))), &result))
	require.Equal(t, report.ProvisionResult{Created: report.Created{Table: true, Topic: true, Partitions: 2, Replicas: 1}}, result)
	require.NotEmpty(t, keysUsed(aws, "rds-db"))
	require.NotEmpty(t, keysUsed(aws, "kafka-cluster"))
	require.Zero(t, aws.TurnedAway())
}
