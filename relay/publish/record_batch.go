package publish

import (
	"fmt"
	"reflect"

	"github.com/IBM/sarama"
)

// encode gives the chunk's batch its records, once: a retry must send the same bytes.
func (c *chunk) encode(records []record) error {
	if c.batch.Records != nil {
		return nil
	}
	if c.size > int(sarama.MaxRequestSize) {
		return sarama.PacketEncodingError{Info: fmt.Sprintf("invalid request size (%d)", c.size)}
	}
	encoded, err := compress(c.batch.Codec, c.size, func(b []byte) []byte {
		for offsetDelta, i := range c.events {
			b = records[i].appendTo(b, offsetDelta)
		}
		return b
	})
	if err != nil {
		return fmt.Errorf("compress a batch: %w", err)
	}
	setEncodedRecords(c.batch, encoded, len(c.events))
	return nil
}

// setEncodedRecords fills the private field in which sarama caches a batch's encoded records. sarama then uses Records
// only for their count. It has no public way to take encoded records; see decision 0016.
func setEncodedRecords(batch *sarama.RecordBatch, encoded []byte, count int) {
	field := reflect.ValueOf(batch).Elem().FieldByName("compressedRecords")
	reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem().SetBytes(encoded)
	batch.Records = make([]*sarama.Record, count)
}
