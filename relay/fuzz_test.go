package relay

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/relayfleet/relayfleet/relay/settings"
)

// Settings that cannot work must be refused when the file is parsed, not later.
func FuzzAcceptedSettingsMakeARelay(f *testing.F) {
	const minimal = "version: 2\nfleet: {namespace: shop, name: orders}\ntable: {schema: public, name: outbox}\ntopic: orders.events\n" +
		"database: {uriFile: /uri}\nkafka: {bootstrapServers: ['kafka:9092']}\n"
	for _, more := range []string{
		"", "ordering: {mode: Table}", "retention: {policy: Keep}", "topicFrom: {template: 'a.{b}'}", "topicFrom: {column: b}",
		"wakeUp: {mode: Notify, channel: c}", "mapping: {preset: Relayfleet}\npriority: {enabled: true}",
		"mapping: {preset: Token}\nordering: {mode: None}", "mapping: {preset: Debezium}\nordering: {mode: Key}",
		"mapping: {preset: Lab, columns: {attempts: tries}}\nordering: {mode: None}",
		"mapping: {preset: Relayfleet, columns: {sequence: id, failedAt: ''}, statuses: {failed: ''}}\nordering: {mode: Key}",
		"retention: {policy: Delete, statuses: ['4']}\nmapping: {preset: StatusCodes}\nordering: {mode: None}",
	} {
		f.Add([]byte(minimal + more))
	}
	for _, name := range []string{"everything", "scram", "oauth", "mutual-tls"} {
		golden, err := os.ReadFile(filepath.Join("..", "controllers", "resources", "testdata", name+".yaml"))
		require.NoError(f, err)
		f.Add(golden)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := settings.Parse(data)
		if err != nil {
			return
		}
		opened, err := Open(s, Options{})
		require.NoError(t, err)
		opened.Close()
		require.NoError(t, s.TableMapping().Validate())
	})
}
