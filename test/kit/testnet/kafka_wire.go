package testnet

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxFrameBytes is more than a relay or a broker sends.
const maxFrameBytes = 64 << 20

var decodedKeys = []kmsg.Key{kmsg.Produce, kmsg.Metadata, kmsg.SASLHandshake, kmsg.SASLAuthenticate}

var errMalformed = errors.New("malformed Kafka message")

// KafkaRequest is a client's request.
type KafkaRequest struct {
	// Raw is the encoded request without its length prefix.
	Raw []byte
	// Body is decoded only for the decodedKeys.
	Body     kmsg.Request
	key      kmsg.Key
	clientID string
}

// EncodeResponse encodes a response to r without its length prefix.
func (r KafkaRequest) EncodeResponse(response kmsg.Response) []byte {
	return response.AppendTo(r.responseHeader())
}

// ChangeProduceResponse lets the broker handle a produce request, and returns its response with
// change applied to the answer of each partition.
func (r KafkaRequest) ChangeProduceResponse(
	forward func() ([]byte, error), change func(*kmsg.ProduceResponseTopicPartition),
) ([]byte, error) {
	raw, err := forward()
	if err != nil {
		return nil, err
	}
	response := r.Body.ResponseKind().(*kmsg.ProduceResponse)
	if err := response.ReadFrom(raw[len(r.responseHeader()):]); err != nil {
		return nil, err
	}
	for _, topic := range response.Topics {
		for i := range topic.Partitions {
			change(&topic.Partitions[i])
		}
	}
	return r.EncodeResponse(response), nil
}

func (r KafkaRequest) responseHeader() []byte {
	correlationID := slices.Clone(r.Raw[4:8])
	if r.Body.IsFlexible() {
		return append(correlationID, 0) // No tagged fields.
	}
	return correlationID
}

func readKafkaRequest(client io.Reader) (r KafkaRequest, err error) {
	r.Raw, err = readFrame(client)
	if err != nil {
		return r, err
	}
	reader := kbin.Reader{Src: r.Raw}
	r.key = kmsg.Key(reader.Int16())
	version := reader.Int16()
	reader.Int32() // correlation id
	if id := reader.NullableString(); id != nil {
		r.clientID = *id
	}
	if !slices.Contains(decodedKeys, r.key) {
		return r, nil
	}
	r.Body = r.key.Request()
	r.Body.SetVersion(version)
	if r.Body.IsFlexible() {
		kmsg.SkipTags(&reader)
	}
	return r, errors.Join(reader.Complete(), r.Body.ReadFrom(reader.Src))
}

// Frame adds the length prefix to a Kafka message.
func Frame(message []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...)
}

// WriteFrame sends a Kafka message with its length prefix.
func WriteFrame(to net.Conn, message []byte) error {
	_, err := to.Write(Frame(message))
	return err
}

func readFrame(from io.Reader) ([]byte, error) {
	var length uint32
	if err := binary.Read(from, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	if length > maxFrameBytes {
		return nil, errMalformed
	}
	message := make([]byte, length)
	_, err := io.ReadFull(from, message)
	return message, err
}
