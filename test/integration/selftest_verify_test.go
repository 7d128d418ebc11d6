//go:build verify

//verify:check exactly_once/selftest

package integration

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestSelftestRefusesBeforeItMakesAnything(t *testing.T) {
	t.Parallel()
	f := newTestedFleet(t)
	f.exec(`CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'DDL was sent'; END$$;
		CREATE EVENT TRIGGER no_ddl ON ddl_command_start WHEN TAG IN ('CREATE SCHEMA') EXECUTE FUNCTION refuse()`)
	refuses := func(want string, flags ...string) {
		t.Helper()
		run := f.runSelftestInTime(flags...).requireExit(1, want)
		require.NotContains(t, run.stderr.String(), "DDL was sent")
		require.Empty(t, run.stdout.String())
	}
	refusesWith := func(want string, change func(*settings.Settings)) {
		t.Helper()
		defer func(unchanged settings.Settings) { f.Settings = unchanged }(f.Settings)
		change(&f.Settings)
		refuses(want)
	}
	refuses("--scratch-topic is required", "--scratch-topic=")
	refuses("neither text nor json", "-o", "yaml")
	refuses("--kills must be", "--kills=-1")
	refuses("may contain only letters", "--scratch-topic=a/b")
	refuses("may contain only letters", "--scratch-topic="+f.uri())
	refuses(`"absent" does not exist`, "--scratch-topic=absent")

	const named = "the settings name topic"
	refuses(named, "--scratch-topic="+f.Name)
	refuses(named, "--topic="+f.scratch)
	refusesWith(named, func(s *settings.Settings) { s.TopicFrom.Template = "scratch-{key}" })
	refusesWith(named, func(s *settings.Settings) { s.Destination.Replaces.Topic = f.scratch })
	refusesWith("needs a session", func(s *settings.Settings) {
		s.Mapping.Preset, s.Delivery, s.Database.Pooling = settings.PresetRelayfleet, settings.AtLeastOnce, settings.PoolingTransaction
		s.Ordering.Mode = settings.OrderNone
	})

	refuses(`role "`+f.Role+`" lacks CREATE on database "`+f.Name+`"`, "--owner-uri-file=")
	refusesWith("lacks Write on topic", func(*settings.Settings) { refuseBatches(f.proxyBroker(), kerr.TopicAuthorizationFailed) })
	refusesWith("AuthenticationFailed", func(*settings.Settings) { f.logInWith(secretPrefix + "Wrong") })
	f.secrets = append(f.secrets, secretPrefix+"Typed")
	wrong := f.rotatedURI(secretPrefix + "Typed")
	f.write("wrong-uri", wrong)
	refuses("the fleet's login", "--database-url", wrong)
	refuses("the owner's login", "--owner-uri-file=wrong-uri")
	refuses("the owner's login", "--owner-uri-file=wrong-uri", "--database-url", f.uri())
	refuses("the owner's login", "--owner-uri-file", wrong)
	f.write("other-uri", f.changedURI(func(u *url.URL) { u.Path = "postgres" }))
	refuses("another database", "--owner-uri-file=other-uri")
	require.Zero(t, f.scratchRecords())

	f.runSelftestInTime().requireExit(1, "DDL was sent")
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.Addresses()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, err)
	defer producer.Close()
	require.NoError(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: f.scratch, Partition: partitions - 1}).FirstErr())
	refuses("has records")
	f.connectThroughPooler("transaction")
	refuses("a pooler in transaction mode")
}
