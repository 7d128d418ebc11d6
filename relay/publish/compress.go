package publish

import (
	"bytes"
	"io"
	"sync"

	"github.com/IBM/sarama"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// compressor keeps the tables and buffers of one codec between batches.
type compressor struct {
	writer interface {
		io.WriteCloser
		Reset(io.Writer)
	}
	input  []byte
	output bytes.Buffer
}

// compressors use the fastest level, which also needs the least memory. LZ4 and zstd leave out their checksums, because
// the batch has one. The options are constants, and cannot fail.
var compressors = map[sarama.CompressionCodec]*sync.Pool{
	sarama.CompressionLZ4: {New: func() any {
		w := lz4.NewWriter(nil)
		_ = w.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false))
		return &compressor{writer: w}
	}},
	sarama.CompressionZSTD: {New: func() any {
		w, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
			zstd.WithWindowSize(defaultMessageBytes), zstd.WithEncoderCRC(false))
		return &compressor{writer: w}
	}},
	sarama.CompressionGZIP: {New: func() any {
		w, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed)
		return &compressor{writer: w}
	}},
}

// compress returns what appendInput appends, compressed. size is an upper bound of that input.
func compress(codec sarama.CompressionCodec, size int, appendInput func([]byte) []byte) ([]byte, error) {
	if codec == sarama.CompressionNone {
		return appendInput(make([]byte, 0, size)), nil
	}
	pool := compressors[codec]
	c := pool.Get().(*compressor)
	if cap(c.input) < size {
		c.input = make([]byte, 0, size+size/8) // The next batch may be a little larger.
	}
	c.output.Reset()
	c.writer.Reset(&c.output)
	if _, err := c.writer.Write(appendInput(c.input)); err != nil {
		return nil, err
	}
	if err := c.writer.Close(); err != nil {
		return nil, err
	}
	if size > roundBytes { // Buffers of this size are not worth keeping.
		return c.output.Bytes(), nil
	}
	defer pool.Put(c)
	return bytes.Clone(c.output.Bytes()), nil
}
