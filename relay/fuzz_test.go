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
	const minimal = "version: 1\nfleet: {namespace: shop, name: orders}\ntable: {schema: public, name: outbox}\ntopic: orders.events\n" +
		"database: {uriFile: /uri}\nkafka: {bootstrapServers: ['kafka:9092']}\n"
	for _, more := range []string{
		"", "ordering: {mode: Key}", "priority: {enabled: true}", "retention: {policy: Delete}", "mapping: {preset: Token}", "mapping: {preset: Debezium}",
		"mapping: {preset: Lab, columns: {attempts: tries}}", "topicFrom: {template: 'a.{b}'}", "topicFrom: {column: b}", "wakeUp: {mode: Notify, channel: c}",
		"mapping: {columns: {sequence: id, failedAt: ''}, statuses: {failed: ''}}", "retention: {policy: Delete, statuses: ['4']}\nmapping: {preset: StatusCodes}",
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
