package integration

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/relayfleet/relayfleet/relay/settings"
)

func wakeUpOfTheChecklist(t *testing.T) settings.WakeUp {
	t.Helper()
	var checklist struct{ WakeUp settings.WakeUp }
	require.NoError(t, yaml.Unmarshal([]byte(guideBlock(t, "checklist/spec")), &checklist))
	return checklist.WakeUp
}

func TestTableOfTheChecklistHasNoTrigger(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"print", "apply", "provision", "drop"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			l, dir := newLaptop(t), t.TempDir()
			role := l.addRole("relay")
			save := func(name, text string) string {
				file := filepath.Join(dir, name)
				require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
				return file
			}
			owner := save("owner-uri", l.url)
			config := save("relay.yaml", fmt.Sprintf(`version: 2
fleet: {namespace: shop, name: orders}
table: {schema: public, name: outbox}
delivery: ExactlyOnce
wakeUp: {mode: %s}
topic: %s
database: {uriFile: %q, tls: {caFile: %q}}
kafka: {bootstrapServers: [%q]}
`, wakeUpOfTheChecklist(t).Mode, l.topic, save("uri", l.urlOf(role)), database.CAFile(), broker.Addresses()[0]))
			run := func(args ...string) string {
				p := l.start(nil, append([]string{binary}, args...)...)
				p.requireExit(0)
				return p.log()
			}

			switch way {
			case "print":
				l.exec(run("schema", "print", "--config", config, "--role", role))
			case "apply":
				run("schema", "apply", "--config", config, "--uri-file", owner, "--role", role)
			case "provision":
				run("provision", "--config", config, "--create-table", "--owner-uri-file", owner)
			case "drop":
				l.exec(run("schema", "print", "--preset", "Queue", "--delivery", "ExactlyOnce", "--role", role))
				l.exec(guideBlock(t, "tables/drop-trigger"))
			}

			require.Equal(t, "0", l.value("SELECT count(*) FROM pg_trigger WHERE tgrelid = 'outbox'::regclass"))
			require.Equal(t, "1", l.value("SELECT has_sequence_privilege('"+role+"', 'outbox_id_seq', 'SELECT')::int"), "relays may peek")
			report := run("schema", "check", "--config", config)
			require.Contains(t, report, "nothing is wrong")
			require.NotContains(t, report, "RelaysPoll")
		})
	}
}

func TestRelayOfTheChecklistPeeks(t *testing.T) {
	t.Parallel()
	f := newFleet(t).deliveringExactlyOnce()
	f.Settings.WakeUp = wakeUpOfTheChecklist(t)
	f.exec(guideBlock(t, "tables/drop-trigger"))
	f.requirePeeks(f.startCountingLooks())
	f.requireOnceInOrder()
}
