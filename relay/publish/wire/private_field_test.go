package wire

import (
	"testing"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
)

func TestSaramaTakesEncodedRecords(t *testing.T) {
	require.NotNil(t, EncodedRecordsSetter(), "this version of sarama makes relays slower: see decision 0016")
}

func TestChangedFieldIsNotUsed(t *testing.T) {
	require.Nil(t, findSetter("renamed"))
	require.Nil(t, findSetter("recordsLen"), "another type")
	require.False(t, isSent(func(*sarama.RecordBatch, []byte) {}), "sarama ignores the field and reads Records")
	require.False(t, isSent(func(b *sarama.RecordBatch, _ []byte) { b.Records[0] = &sarama.Record{} }), "sarama sends other bytes")
}
