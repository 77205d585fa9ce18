package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pierrec/lz4/v4"
)

// decompressor decompresses pages. The zero value is ready for use.
type decompressor struct {
	zstd *zstd.Decoder
	gzip gzip.Reader
}

func (d *decompressor) close() {
	if d.zstd != nil {
		d.zstd.Close()
	}
}

var errSize = errors.New("the size differs from the page header's")

// decompress returns the contents of a page, which must fill out.
func (d *decompressor) decompress(codec format.CompressionCodec, data, out []byte) (_ []byte, err error) {
	size := len(out)
	if codec == format.Uncompressed {
		return data, nil
	} else if size == 0 {
		return nil, nil
	}
	switch codec {
	case format.Snappy:
		var n int
		if n, err = snappy.DecodedLen(data); err == nil && n != size {
			err = errSize
		} else if err == nil {
			out, err = snappy.Decode(out, data)
		}
	case format.Gzip:
		if err = d.gzip.Reset(bytes.NewReader(data)); err == nil {
			err = readAll(&d.gzip, out)
		}
	case format.Brotli:
		err = readAll(brotli.NewReader(bytes.NewReader(data)), out)
	case format.Zstd:
		if d.zstd == nil {
			if d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true)); err != nil {
				return nil, err
			}
		}
		if out, err = d.zstd.DecodeAll(data, out[:0:size]); err == nil && len(out) != size {
			err = errSize
		}
	case format.Lz4: // Hadoop's framing, but some writers left it out
		if !decodeHadoopLZ4(out, data) {
			err = decodeLZ4(out, data)
		}
	case format.Lz4Raw:
		err = decodeLZ4(out, data)
	default:
		return nil, fmt.Errorf("the Parquet compression %v is not supported", codec)
	}
	if err != nil {
		return nil, damaged("%v page: %v", codec, err)
	}
	return out, nil
}

// readAll fills out and checks that r ends there, which also verifies its checksum.
func readAll(r io.Reader, out []byte) error {
	if _, err := io.ReadFull(r, out); err != nil {
		return err
	}
	if n, err := io.Copy(io.Discard, io.LimitReader(r, 1)); err != nil || n == 0 {
		return err
	}
	return errSize
}

func decodeLZ4(out, block []byte) error {
	n, err := lz4.UncompressBlock(block, out)
	if err == nil && n != len(out) {
		err = errSize
	}
	return err
}

// decodeHadoopLZ4 decodes frames that each have a decompressed size and then blocks with their compressed sizes. It reports whether
// they fill out exactly.
func decodeHadoopLZ4(out, data []byte) bool {
	size := func(most int) (int, bool) {
		if len(data) < 4 {
			return 0, false
		}
		n := int64(binary.BigEndian.Uint32(data))
		data = data[4:]
		return int(n), n <= int64(most)
	}
	for len(data) > 0 {
		frame, ok := size(len(out))
		for ok && frame > 0 {
			var block int
			if block, ok = size(len(data) - 4); ok {
				n, err := lz4.UncompressBlock(data[:block], out[:frame])
				if err != nil {
					return false
				}
				data, out, frame = data[block:], out[n:], frame-n
			}
		}
		if !ok {
			return false
		}
	}
	return len(out) == 0
}
