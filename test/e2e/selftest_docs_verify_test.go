//go:build verify

//verify:check exactly_once/selftest

package e2e

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/test/kit/kafka/admin"
	"github.com/relayfleet/relayfleet/test/kit/secrecy"
)

// TestSelftestJob runs the guide's Job beside the fleet of the manual setup, whose role may create
// no schema and whose pods have a read-only root file system.
func TestSelftestJob(t *testing.T) {
	needCluster(t)
	const name, topic = "selftest", "selftest.scratch"
	s := newDocsShell(t)
	s.prepareQuickstart(name)
	s.finishQuickstart()
	s.replace("relayfleet-selftest", topic)
	ownerURI := testStack.Database().PodURL(name, name)
	s.write("owner-uri", ownerURI)
	_ = testStack.Admin().DeleteTopic(t.Context(), topic) // An earlier run on this cluster leaves it behind.
	require.NoError(t, testStack.Admin().CreateTopic(t.Context(), admin.Topic{Name: topic, Partitions: 3, Replicas: 1}))

	output := s.run("selftest/job")
	t.Log(output)
	require.Contains(t, output, "after 15 kills")
	require.Contains(t, output, "\nPassed: ")
	require.Empty(t, secrecy.Found(output, password(t, ownerURI), "it's a s3cret"))
	s.bash("kubectl -n "+name+" wait job/selftest --for=condition=Complete --timeout=1m", "")
	require.Equal(t, "0", s.sql("SELECT count(*) FROM pg_namespace WHERE nspname ~ 'relayfleet_selftest'"))

	s.sql(insertEvent)
	s.awaitStatuses("SENT")
	s.run("selftest/remove", "remove/fleets")
}
