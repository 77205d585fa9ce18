package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	writer "github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pierrec/lz4/v4"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/charge"
)

// row has a column for each encoding.
type row struct {
	Flag   bool    `parquet:"flag"`
	Plain  *int64  `parquet:"plain,optional,plain"`
	Delta  int64   `parquet:"delta,delta"`
	Small  int32   `parquet:"small,delta"`
	Split  float64 `parquet:"split,split"`
	Length string  `parquet:"length"`
	Prefix string  `parquet:"prefix,delta"`
	Coded  string  `parquet:"coded,dict"`
}

// values returns the row as its columns return it.
func (r row) values() [][]byte {
	long := func(n uint64) []byte { return binary.LittleEndian.AppendUint64(nil, n) }
	flag, plain := booleans.At(0), []byte(nil)
	if r.Flag {
		flag = booleans.At(1)
	}
	if r.Plain != nil {
		plain = long(uint64(*r.Plain))
	}
	return [][]byte{
		flag, plain, long(uint64(r.Delta)), long(uint64(r.Small))[:4], long(math.Float64bits(r.Split)),
		[]byte(r.Length), []byte(r.Prefix), []byte(r.Coded),
	}
}

func randomRows(n int) []row {
	random, rows := rand.New(rand.NewPCG(1, 2)), make([]row, n)
	for i := range rows {
		rows[i] = row{
			random.IntN(2) == 0, nil, int64(random.Uint64()) >> (i % 64), int32(random.Uint32()), random.NormFloat64(),
			strings.Repeat("x", random.IntN(9)), fmt.Sprint("prefix", i), fmt.Sprint(i / 20 % 7),
		}
		if i%50 < 30 {
			rows[i].Plain = new(random.Int64())
		}
	}
	return rows
}

func write(t testing.TB, rows []row, codec compress.Codec, version int) []byte {
	var out bytes.Buffer
	require.NoError(t, writer.Write(&out, rows,
		writer.Compression(codec), writer.DataPageVersion(version), writer.PageBufferSize(2000), writer.MaxRowsPerRowGroup(700)))
	return out.Bytes()
}

var errEnough = errors.New("enough rows")

// read returns the first entry of each column for up to 10,000 rows.
func read(data []byte) (rows [][][]byte, err error) {
	f, err := Open(bytes.NewReader(data), int64(len(data)), new(charge.Held))
	if err != nil {
		return nil, err
	}
	err = f.Rows(nil, func(columns []*Column) error {
		var values [][]byte
		for _, c := range columns {
			values = append(values, bytes.Clone(c.Value))
			if err := c.Next(); err != nil {
				return err
			}
		}
		if rows = append(rows, values); len(rows) == 10_000 {
			return errEnough
		}
		return nil
	})
	return rows, err
}

var codecs = []compress.Codec{&writer.Uncompressed, &writer.Snappy, &writer.Gzip, &writer.Brotli, &writer.Zstd, &writer.Lz4Raw}

func TestEncodingsAndCodecs(t *testing.T) {
	want := randomRows(1000)
	for _, codec := range codecs {
		for version := 1; version <= 2; version++ {
			rows, err := read(write(t, want, codec, version))
			require.NoError(t, err, codec)
			require.Len(t, rows, len(want))
			for i, r := range want {
				require.True(t, slices.EqualFunc(r.values(), rows[i], bytes.Equal), "%v, version %d, row %d", codec, version, i)
			}
		}
	}
}

func TestLZ4Framings(t *testing.T) {
	want := bytes.Repeat([]byte("scree"), 20)
	block := make([]byte, lz4.CompressBlockBound(len(want)))
	n, err := lz4.CompressBlock(want, block, nil)
	require.NoError(t, err)
	frame := append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(len(want))), uint32(n)), block[:n]...)
	for data, times := range map[string]int{string(block[:n]): 1, string(frame): 1, string(frame) + string(frame): 2} {
		got, err := new(decompressor).decompress(format.Lz4, []byte(data), make([]byte, times*len(want)))
		require.NoError(t, err)
		require.Equal(t, bytes.Repeat(want, times), got)
	}
}

func TestDamage(t *testing.T) {
	data := write(t, randomRows(100), &writer.Uncompressed, 2)
	_, err := read(data[:len(data)-1])
	require.ErrorContains(t, err, "truncated")
	data[bytes.Index(data, []byte(strings.Repeat("x", 20)))] = 'y'
	_, err = read(data)
	require.ErrorIs(t, err, ErrDamaged)
	require.ErrorContains(t, err, "checksum")
}

// No damaged bit of the metadata makes a file lose rows without an error.
func TestDamagedMetadataLosesNoRows(t *testing.T) {
	data := write(t, randomRows(3), &writer.Uncompressed, 2)
	end := len(data) - 8
	for bit := 8 * (end - int(binary.LittleEndian.Uint32(data[end:]))); bit < 8*end; bit++ {
		data[bit/8] ^= 1 << (bit % 8)
		if rows, err := read(data); err == nil {
			require.Len(t, rows, 3, "bit %d of %x", bit%8, data[bit/8-8:bit/8+8])
		}
		data[bit/8] ^= 1 << (bit % 8)
	}
}

func TestMetadataIsBounded(t *testing.T) {
	for _, footer := range []string{"\x29\xfc\xff\xff\xff\xff\x07", "\x29\x1c\x48\xff\xff\xff\xff\x07", strings.Repeat("\xfc", 1000)} {
		_, err := read(append(binary.LittleEndian.AppendUint32([]byte(Magic+footer), uint32(len(footer))), Magic...))
		require.ErrorContains(t, err, errBounds.Error())
	}
}

// Reading returns rows or an error for any input.
func FuzzFile(f *testing.F) {
	for i, codec := range codecs {
		f.Add(write(f, randomRows(5), codec, 1+i%2))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		rows, _ := read(data)
		for _, r := range rows {
			require.Len(t, r, len(rows[0]))
		}
	})
}

// Decoders return values of the type's size or an error for any page. FuzzFile rarely reaches them, because of the checksums.
func FuzzValues(f *testing.F) {
	for e := range format.ByteStreamSplit + 1 {
		f.Add([]byte("\x80\x01\x04\x05\x02\x02\x01\x00\x00\x00\x12\x34\x56\x78\x00\x00"), uint8(e), uint8(e))
	}
	f.Fuzz(func(t *testing.T, data []byte, encoding, physical uint8) {
		n := &Node{SchemaElement: new(format.SchemaElement)}
		n.Type.V, n.TypeLength.V = format.Type(physical%8), 4
		c := Column{node: n, dictionary: Values{1, n.width(), make([]byte, n.width()), []int32{0}, []int32{0}}}
		next := c.decodeValues(data, format.Encoding(encoding))
		for i := 0; i < 1000 && c.err == nil; i++ {
			if value := next(); c.err == nil && n.width() > 0 {
				require.Len(t, value, n.width())
			}
		}
		decodeHadoopLZ4(make([]byte, physical), data)
	})
}

func TestConcatenatedFilesAreRefused(t *testing.T) {
	one := write(t, randomRows(3), &writer.Uncompressed, 2)
	two := bytes.Repeat(one, 2)
	_, err := Open(bytes.NewReader(two), int64(len(two)), new(charge.Held))
	require.ErrorIs(t, err, errConcatenated)
}

// Reading and skipping in runs agrees with reading one value at a time.
func FuzzHybrid(f *testing.F) {
	f.Add(append([]byte{0x06, 0x05, 0x41}, bytes.Repeat([]byte("scree"), 40)...), uint8(5), uint8(3), uint8(77))
	f.Add([]byte{0x03, 0x10, 0x02}, uint8(0), uint8(0), uint8(9))
	f.Fuzz(func(t *testing.T, data []byte, width, skipped, step uint8) {
		var single, bulk decoder
		next, h := single.hybridIntegers(data, int(width%33)), hybrid{decoder: &bulk, data: data, width: int(width % 33)}
		for range 4 {
			want, got := make([]int32, int(skipped)+int(step)), make([]int32, step)
			for i := range want {
				want[i] = int32(next())
			}
			h.skip(int(skipped))
			if h.read(got); single.err != nil {
				return
			}
			require.NoError(t, bulk.err)
			require.Equal(t, want[skipped:], got)
		}
	})
}
