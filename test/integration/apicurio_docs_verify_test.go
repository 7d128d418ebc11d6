//go:build verify

//verify:check ecosystem/schema_registry

package integration

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/settings"
	"github.com/relayfleet/relayfleet/test/docs"
	"github.com/relayfleet/relayfleet/test/kit/apicurio"
	"github.com/relayfleet/relayfleet/test/kit/service"
)

const everyAvroType = `{"type": "record", "name": "Everything", "namespace": "shop", "fields": [
	{"name": "order", "type": "OrderPlaced"},
	{"name": "uuid", "type": {"type": "string", "logicalType": "uuid"}},
	{"name": "day", "type": {"type": "int", "logicalType": "date"}},
	{"name": "debt", "type": {"type": "fixed", "name": "Debt", "size": 16, "logicalType": "decimal", "precision": 38, "scale": 9}},
	{"name": "mixed", "type": {"type": "array", "items": ["null", "double", "long", "string", {"type": "map", "values": "bytes"}]}},
	{"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}, "default": "PAID"}]}`

// python returns an interpreter with the libraries of testdata/consumer, whose types it has
// checked.
func python(t *testing.T) string {
	t.Helper()
	source, err := filepath.Abs("testdata/consumer")
	require.NoError(t, err)
	dir, err := service.Cached(t.Context(), "consumer-"+settings.Hash([]byte(read(t, source+"/requirements.txt"))), func(ctx context.Context, dir string) error {
		if err := service.Run(ctx, nil, dir, nil, "python3", "-m", "venv", dir); err != nil {
			return err
		}
		return service.Run(ctx, nil, dir, nil, dir+"/bin/python", "-m", "pip", "install", "-q", "-r", source+"/requirements.txt")
	})
	require.NoError(t, err)
	require.NoError(t, service.Run(t.Context(), nil, t.TempDir(), nil, dir+"/bin/python", "-m", "mypy", "--strict", "--follow-imports=skip", "--ignore-missing-imports", source))
	return dir + "/bin/python"
}

func TestApicurioAndConfluentsDeserializers(t *testing.T) {
	needServers(t)
	blocks, err := docs.NamedBlocks("../..")
	require.NoError(t, err)
	url, interpreter := apicurio.Start(t), python(t)
	client, err := sr.NewClient(sr.URLs(url))
	require.NoError(t, err)
	register := func(subject string, schema sr.Schema) {
		require.NoError(t, client.Do(t.Context(), "POST", "/subjects/"+subject+"/versions", schema, &struct{}{}))
	}
	register("shop.OrderPlaced", sr.Schema{Schema: blocks["registry/schema"].Code})
	register("shop.Everything", sr.Schema{Schema: everyAvroType, References: []sr.SchemaReference{{Name: "shop.OrderPlaced", Subject: "shop.OrderPlaced", Version: 1}}})
	register("shop.Note", sr.Schema{Type: sr.TypeJSON, Schema: `{"type": "object", "properties": {"n": {"type": "integer"}}, "additionalProperties": false}`})
	register("shop.FloatValue", sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; package shop;
		message DoubleValue { double value = 1; } message FloatValue { float value = 1; }`})

	inEachMode(t, allModes, func(t *testing.T, f *fleet) {
		t.Helper()
		byType := settings.ValueSource{Column: "type"}
		f.Settings.SchemaRegistry = &settings.SchemaRegistry{URL: url, SubjectStrategy: settings.SubjectByRecord, RecordNameFrom: &byType}
		f.Settings.CloudEvents = &settings.CloudEvents{Source: "/shop", TypeFrom: byType}
		f.exec("ALTER TABLE outbox ADD type text DEFAULT 'shop.OrderPlaced';" + blocks["registry/insert"].Code + `
			INSERT INTO outbox (key, type, payload) VALUES
			('all', 'shop.Everything', '{"order": {"id": "-1", "total": "-0.01", "placedAt": 1, "note": "é"}, "uuid": "0192f0c1-7b3a-7c4d-8e5f-a1b2c3d4e5f6",
				"day": "1969-12-31", "debt": -12345678901234567890123456789.123456789, "mixed": [null, 5, 5.0, "5", {"k": "AP8="}]}'),
			('json', 'shop.Note', '{"n": 9007199254740993}'), ('proto', 'shop.FloatValue', '\x0d0000c03f'),
			('typo', 'shop.Note', '{"m": 1}'), ('unknown', 'shop.Unknown', '{}')`)
		f.start()
		f.awaitCount(1, `status = 'FAILED' AND last_error LIKE '%field "m" is not in the schema'`)
		f.awaitCount(1, `last_error = 'the schema registry does not have subject "shop.Unknown", or hides it from this login'`)

		output, err := exec.CommandContext(t.Context(), interpreter, "-W", "ignore", "testdata/consumer/read.py", broker.Addresses()[0], url, f.Name, "4").CombinedOutput()
		require.NoError(t, err, "%s", output)
		const utc = "tzinfo=datetime.timezone.utc"
		require.Equal(t, []string{
			"all /shop shop.Everything {'order': {'id': -1, 'total': Decimal('-0.01'), 'placedAt': datetime.datetime(1970, 1, 1, 0, 0, 0, 1, " + utc + "), 'note': 'é'}, " +
				"'uuid': UUID('0192f0c1-7b3a-7c4d-8e5f-a1b2c3d4e5f6'), 'day': datetime.date(1969, 12, 31), 'debt': Decimal('-12345678901234567890123456789.123456789'), " +
				`'mixed': [None, 5, 5.0, '5', {'k': b'\x00\xff'}], 'state': 'PAID'}`,
			"json /shop shop.Note {'n': 9007199254740993}",
			"order-7 /shop shop.OrderPlaced {'id': 9007199254740993, 'total': Decimal('1234.50'), 'placedAt': datetime.datetime(2026, 1, 2, 14, 4, 5, 123456, " + utc + "), 'note': None}",
			"proto /shop shop.FloatValue value: 1.5",
		}, slices.Sorted(strings.SplitSeq(strings.TrimSpace(string(output)), "\n")))
	})
}
