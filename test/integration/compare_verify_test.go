//go:build verify

//verify:check publishing/relays

package integration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/relayfleet/relayfleet/relay/settings"
)

func TestCompareNamesDifferencesAndTheMatchingEncoding(t *testing.T) {
	t.Parallel()
	r := newRouted(t)
	for _, aggregateType := range []string{"json", "avro", "other"} {
		r.route(aggregateType, partitions)
	}
	for _, key := range []string{"a", "b", "c", "d", "e", "f"} {
		quoted, framed := r.insert("json", key), r.insert("avro", key)
		quoted.Key, quoted.Value = []byte(`"`+key+`"`), fmt.Appendf(nil, "%q", privatePayload)
		quoted.Headers = append(quoted.Headers, kgo.RecordHeader{Key: "type", Value: []byte("Placed")})
		framed.Key, framed.Value = []byte("\x00\x00\x00\x00\x01\x02"+key), fmt.Appendf(nil, "\x00\x00\x00\x00\x01%c%s", 2*len(privatePayload), privatePayload)
		r.send(r.producer, quoted, framed)
	}
	onlyJSON, onlyAvro, onlyOther := "--for-topic="+r.Name+".json", "--for-topic="+r.Name+".avro", "--for-topic="+r.Name+".other"

	topics, passed := r.compare()
	require.False(t, passed)
	require.Subset(t, differencesOf(topics["json"]), []string{"key 6 encoding.key: JSON", "value 6 encoding.value: JSONString", "header type 6"})
	require.Contains(t, strings.Join(differencesOf(topics["json"]), "\n"), "partition")
	require.Contains(t, topics["avro"].Differences[0].Detail, "schema 1 of a registry")
	output, _ := r.runCommand("compare")
	require.Contains(t, output, "    would match: encoding.key: JSON\n")
	require.NotRegexp(t, "DE02|Placed", output)
	output, _ = r.runCommand("compare", "--payload", onlyJSON)
	require.Contains(t, output, "    from relay:  "+privatePayload+"\n")

	unspaced, emptied, moved, misplaced := r.insert("other", "a"), r.insert("other", "b"), r.insert("other", "c"), r.insert("other", "d")
	unspaced.Value, emptied.Value = []byte(strings.Replace(privatePayload, ": ", ":", 1)), []byte{}
	moved.Headers[0].Value = fmt.Appendf(nil, "%q", moved.Headers[0].Value)
	r.exec("UPDATE outboxevent SET payload = NULL WHERE aggregateid = 'b' AND aggregatetype = 'other'; " +
		"UPDATE outboxevent SET aggregatetype = 'json' WHERE aggregateid = 'c' AND aggregatetype = 'other'")
	r.send(r.producer, unspaced, emptied, moved, misplaced)
	r.send(r.newProducer(kgo.RecordPartitioner(kgo.ManualPartitioner())), &kgo.Record{
		Topic: misplaced.Topic, Partition: (misplaced.Partition + 1) % partitions, Key: misplaced.Key, Value: misplaced.Value, Headers: misplaced.Headers,
	})
	topics, _ = r.compare(onlyOther)
	require.ElementsMatch(t, []string{"value 1", "value 1", "topic 1", "header id 1", "partition 1"}, differencesOf(topics["other"]))
	require.Equal(t, [4]int{5, 4, 0, 0}, countsOf(topics["other"]))

	fake, _ := r.useRegistry()
	fake.SeedSchema(r.Name+".avro-key", 1, 1, sr.Schema{Schema: `"string"`})
	fake.SeedSchema(r.Name+".avro-value", 1, 1, sr.Schema{Schema: `"string"`})
	topics, _ = r.compare(onlyAvro)
	require.Equal(t, []string{"event 6 encoding.key: Avro, encoding.value: AvroString"}, differencesOf(topics["avro"]))
	r.Settings.Encoding = settings.Encoding{Key: settings.KeyAvro, Value: settings.ValueAvroString}
	topics, passed = r.compare(onlyAvro)
	require.True(t, passed, topics)

	r.Settings.Encoding = settings.Encoding{Key: settings.KeyJSON, Value: settings.ValueJSONString}
	r.Settings.Mapping.Headers = []settings.HeaderColumn{{Name: "type", Column: "type"}}
	topics, passed = r.compare(onlyJSON)
	require.True(t, passed, topics)
}

func TestCompareTellsWhatConsumersWouldNotice(t *testing.T) {
	t.Parallel()
	r := newRouted(t)
	r.Settings.Mapping.Columns.Key = new("order_id")
	r.Settings.Mapping.Headers = []settings.HeaderColumn{{Name: "trace", Column: "trace"}}
	output, err := r.runCommand("compare")
	require.Error(t, err)
	require.Contains(t, output, "order_id (mapping.columns.key), trace (mapping.headers)")

	r.Settings.Mapping.Columns.Key = nil
	r.exec("ALTER TABLE outboxevent ADD trace text")
	// send commits a row with the assignment, and sends its record with this value and header.
	send := func(aggregateType, assignment, value string, trace []byte) {
		record := r.insert(aggregateType, "k")
		r.change(record, assignment)
		record.Value, record.Headers = []byte(value), append(record.Headers, kgo.RecordHeader{Key: "trace", Value: trace})
		r.send(r.producer, record)
	}
	const stored = `payload = '{"total": 19.90, "coupon": null, "lines": []}'`
	for _, aggregateType := range []string{"null", "same", "other"} {
		r.route(aggregateType, 1)
	}
	send("null", "trace = NULL", privatePayload, nil)
	send("same", stored, `{"total":19.9}`, nil)
	send("other", stored, `{"total":19.99}`, nil)
	send("other", stored, `{"total":19.9}`, []byte{})
	send("other", "trace = ''", privatePayload, nil)

	output, err = r.runCommand("compare", "--for-topic="+r.Name+".null")
	require.NoError(t, err, output)
	output, err = r.runCommand("compare", "--for-topic="+r.Name+".same")
	require.Error(t, err)
	require.Contains(t, output, "1 record of 1 differs, but only in how the same JSON document is written")
	output, _ = r.runCommand("compare")
	require.Contains(t, output, "4 of 5 records differ")
	require.NotContains(t, output, "but only")
	topics, _ := r.compare()
	require.Equal(t, []int{1, 0}, []int{topics["same"].SameDocument, topics["other"].SameDocument})
	require.ElementsMatch(t, []string{"value 1", "value 1", "header trace 1", "header trace 1"}, differencesOf(topics["other"]))
}
