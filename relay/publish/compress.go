package publish

import (
	"bytes"
	"errors"
	"io"
	"sync"

	"github.com/IBM/sarama"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// compressor keeps the tables and buffers of one codec between batches.
type compressor struct {
	appendCompressed func(output, input []byte) ([]byte, error)
	input, output    []byte
}

// compressors use the fastest level, which also needs the least memory. LZ4 and zstd leave out their checksums, because
// the batch has one. The options are constants, and cannot fail.
var compressors = map[sarama.CompressionCodec]*sync.Pool{
	sarama.CompressionLZ4: {New: func() any {
		w := lz4.NewWriter(nil)
		_ = w.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false))
		return streamCompressor(w, w.Reset)
	}},
	sarama.CompressionGZIP: {New: func() any {
		w, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed)
		return streamCompressor(w, w.Reset)
	}},
	sarama.CompressionZSTD: {New: func() any {
		w, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
			zstd.WithWindowSize(defaultMessageBytes), zstd.WithEncoderCRC(false))
		// Unlike a stream, EncodeAll states the decompressed size. Without it, kafka-python 2 reads at most 1 MiB.
		return &compressor{appendCompressed: func(output, input []byte) ([]byte, error) { return w.EncodeAll(input, output), nil }}
	}},
}

func streamCompressor(w io.WriteCloser, reset func(io.Writer)) *compressor {
	return &compressor{appendCompressed: func(output, input []byte) ([]byte, error) {
		buffer := bytes.NewBuffer(output)
		reset(buffer)
		_, err := w.Write(input)
		err = errors.Join(err, w.Close())
		return buffer.Bytes(), err
	}}
}

// compress returns what appendInput appends, compressed. size is an upper bound of that input.
func compress(codec sarama.CompressionCodec, size int, appendInput func([]byte) []byte) (_ []byte, err error) {
	if codec == sarama.CompressionNone {
		return appendInput(make([]byte, 0, size)), nil
	}
	pool := compressors[codec]
	c := pool.Get().(*compressor)
	if cap(c.input) < size {
		c.input = make([]byte, 0, size+size/8) // The next batch may be a little larger.
	}
	c.output, err = c.appendCompressed(c.output[:0], appendInput(c.input))
	if err != nil || size > roundBytes { // Larger buffers are not worth keeping.
		return c.output, err
	}
	defer pool.Put(c)
	return bytes.Clone(c.output), nil
}
