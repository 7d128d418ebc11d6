//go:build verify

package release

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/test/kit/kafka"
	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/pgserver"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const topic = "orders.events"

func (r release) testDownloadedProgram(t *testing.T) {
	r.checkMainJob(t, r.unpack(t, platform{"linux", runtime.GOARCH}.archive()))
}

// The module comes from the clone, and its dependencies from the machine's downloads.
// A module cache of its own keeps this made-up version out of the machine's.
func (r release) testGoInstall(t *testing.T) {
	bin := t.TempDir()
	r.in(t.TempDir()).with(
		"GOBIN="+bin, "GOMODCACHE="+t.TempDir(), "GOPRIVATE="+module, "GOSUMDB=off",
		"GOPROXY=file://"+r.source.run(t, "go env GOMODCACHE")+"/cache/download",
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+r.source.dir+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+module,
		"GOFLAGS=-modcacherw -trimpath -gcflags=all=-dwarf=false", // The release's flags, to share its build cache.
	).run(t, `go install `+module+`@"$VERSION"`)
	r.checkMainJob(t, bin)
}

// checkMainJob runs the program in dir, without access to any variable of the test.
func (r release) checkMainJob(t *testing.T, dir string) {
	t.Helper()
	s := startServices(t, service.PodAccess{})
	user := shell{dir, []string{"PATH=" + dir}}
	require.Contains(t, strings.Fields(user.run(t, "relayfleet version")), r.source.version)
	s.createTable(t, user)
	relay := user.command(t, "exec relayfleet relay --config relay.yaml --listen 127.0.0.1:0 --metrics-listen=")
	relay.Stderr = t.Output()
	require.NoError(t, relay.Start())
	t.Cleanup(func() { _ = relay.Wait() }) // The test's context has killed it.
	s.checkDelivery(t)
}

type services struct {
	database *pgserver.Server
	broker   *kafka.Cluster
}

func startServices(t *testing.T, pods service.PodAccess) services {
	t.Helper()
	s := services{pgserver.StartForTest(t, pgserver.Options{Pods: pods}), kafka.StartForTest(t, kafka.Options{Pods: pods})}
	require.NoError(t, s.database.CreateRole(t.Context(), "relay"))
	require.NoError(t, s.database.CreateDatabase(t.Context(), "shop", "postgres"))
	require.NoError(t, s.broker.Admin().CreateTopic(t.Context(), admin.Topic{Name: topic, Partitions: 3, Replicas: 1}))
	return s
}

// createTable leaves relay.yaml in the user's folder.
func (s services) createTable(t *testing.T, user shell) {
	t.Helper()
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(user.dir, name), []byte(text), 0o600))
	}
	write("uri", s.database.URL("shop", "relay"))
	write("owner-uri", s.database.URL("shop", "postgres"))
	write("relay.yaml", fmt.Sprintf(`version: 2
table: {schema: public, name: outbox}
topic: %s
mapping: {preset: Queue}
delivery: ExactlyOnce
database: {uriFile: %s/uri, tls: {mode: VerifyFull, caFile: %s}}
kafka: {bootstrapServers: [%q]}
`, topic, user.dir, s.database.CAFile(), s.broker.Addresses()[0]))
	user.run(t, "./relayfleet schema apply --config relay.yaml --uri-file owner-uri --role relay")
}

func (s services) checkDelivery(t *testing.T) {
	t.Helper()
	const events = 100
	owner, err := s.database.Connect(t.Context(), "shop")
	require.NoError(t, err)
	defer owner.Close(t.Context())
	_, err = owner.Exec(t.Context(), `INSERT INTO outbox (event_id, key, payload)
		SELECT gen_random_uuid(), 'order-' || n, '{"total": 12}' FROM generate_series(1, $1::int) n`, events)
	require.NoError(t, err)

	consumer, err := kgo.NewClient(kgo.SeedBrokers(s.broker.Addresses()...), kgo.ConsumeTopics(topic))
	require.NoError(t, err)
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	for keys := map[string]bool{}; len(keys) < events; {
		fetches := consumer.PollFetches(ctx)
		require.NoError(t, fetches.Err())
		for _, record := range fetches.Records() {
			require.JSONEq(t, `{"total": 12}`, string(record.Value))
			keys[string(record.Key)] = true
		}
	}
	t.Logf("%d events inserted, and all read from the topic %s", events, topic)
}
