package event

import "time"

// Record is a record of a Kafka topic, as a consumer gets it. A nil key or value is null.
type Record struct {
	Topic      string
	Partition  int32
	Offset     int64
	Time       time.Time
	Key, Value []byte
	Headers    []Header
}

// AnyPartition is the partition of a record that has no key and has not been sent.
const AnyPartition = -1
