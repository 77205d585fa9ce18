// These tests compress generated sequences and compare what is decoded, and decode arbitrary bytes.

package compress

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	_ "github.com/scree-db/scree/tests/lib/seeded"
)

func oneOf[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

// forEachCase calls check with random sources and lengths.
func forEachCase(t *testing.T, check func(t *rapid.T, rng *rand.Rand, n int)) {
	rapid.Check(t, func(t *rapid.T) {
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		for _, n := range []int{rng.IntN(130), rng.IntN(MaxValues), MaxValues} {
			check(t, rng, n)
		}
	})
}

// randomIntegers returns values in a frame, on which up to depth of the patterns that have schemes are imposed.
func randomIntegers[T Integer](rng *rand.Rand, n, depth int) []T {
	values := make([]T, n)
	if depth == 0 || n == 0 {
		base, factor := T(oneOf(rng, 0, rng.Uint64(), 1<<63-5, math.MaxUint64-5)), T(oneOf[uint64](rng, 1, 1, 100, 1<<rng.IntN(40)))
		width := rng.IntN(oneOf(rng, 6, laneBits[T]()) + 1)
		for i := range values {
			values[i] = base + T(rng.Uint64()>>(64-width))*factor
		}
		return values
	}
	inner, pattern, period := randomIntegers[T](rng, n, rng.IntN(depth)), rng.IntN(4), 1+rng.IntN(200)
	for i := range values {
		switch values[i] = inner[i]; {
		case i == 0:
		case pattern == 0:
			values[i] += values[i-1]
		case pattern == 1 && rng.IntN(period) > 0:
			values[i] = values[i-1]
		case pattern == 2:
			values[i] = inner[rng.IntN(min(period, n))]
		case pattern == 3 && rng.IntN(period) == 0:
			values[i] = T(rng.Uint64())
		}
	}
	return values
}

// roundTrip checks that read consumes exactly what put writes, and returns that.
func roundTrip(t require.TestingT, put func(*Encoder), read func(*Decoder)) []byte {
	var e Encoder
	put(&e)
	var d Decoder
	d.Reset(slices.Clip(e.Data))
	read(&d)
	rest, err := d.Finish()
	require.NoError(t, err)
	require.Empty(t, rest)
	require.Zero(t, e.scratch.used+d.scratch.used)
	return e.Data
}

func checkIntegers[T Integer](t require.TestingT, values []T) []byte {
	got, want := slices.Repeat([]T{0x55}, len(values)), slices.Clone(values)
	data := roundTrip(t, func(e *Encoder) { PutIntegers(e, values) }, func(d *Decoder) { ReadIntegers(d, got) })
	require.True(t, slices.Equal(want, got) && slices.Equal(want, values), "integers differ")
	return data
}

func testIntegers[T Integer](t *testing.T) {
	schemes := map[byte]bool{}
	forEachCase(t, func(t *rapid.T, rng *rand.Rand, n int) {
		for depth := range 4 {
			if data := checkIntegers(t, randomIntegers[T](rng, n, depth)); n > 0 {
				schemes[data[0]] = true
			}
		}
	})
	require.Len(t, schemes, int(intSchemes))
}

func TestIntegersRoundTrip(t *testing.T) {
	t.Run("8", testIntegers[uint8])
	t.Run("16", testIntegers[uint16])
	t.Run("32", testIntegers[uint32])
	t.Run("64", testIntegers[uint64])
}

func TestWideRoundTrip(t *testing.T) {
	forEachCase(t, func(t *rapid.T, rng *rand.Rand, n int) {
		words := oneOf(rng, 2, 4)
		values, got := randomIntegers[uint64](rng, n*words, 1), make([]uint64, n*words)
		roundTrip(t, func(e *Encoder) { PutWide(e, values, words) }, func(d *Decoder) { ReadWide(d, got, words) })
		require.True(t, slices.Equal(values, got))
	})
}

var specialFloats = []float64{math.NaN(), math.Inf(1), math.Inf(-1), math.Copysign(0, -1), math.MaxFloat64, 5e-324, 1 << 53}

func randomFloats(rng *rand.Rand, n int) []uint64 {
	values, scale, special := make([]uint64, n), math.Pow10(rng.IntN(19)), oneOf(rng, 1, 3, 50, 1<<30)
	for i, digits := range randomIntegers[uint32](rng, n, 1) {
		if values[i] = math.Float64bits(float64(int32(digits)) / scale); rng.IntN(special) == 0 {
			values[i] = oneOf(rng, rng.Uint64(), math.Float64bits(oneOf(rng, specialFloats...)))
		}
	}
	return values
}

func checkFloats(t require.TestingT, values []uint64) []byte {
	got := make([]uint64, len(values))
	data := roundTrip(t, func(e *Encoder) { PutFloats(e, values) }, func(d *Decoder) { ReadFloats(d, got) })
	require.True(t, slices.Equal(values, got), "floats differ")
	return data
}

func TestFloatsRoundTrip(t *testing.T) {
	schemes := map[byte]bool{}
	forEachCase(t, func(t *rapid.T, rng *rand.Rand, n int) {
		if data := checkFloats(t, randomFloats(rng, n)); n > 0 {
			schemes[data[0]] = true
		}
	})
	require.Len(t, schemes, 2)
}

var words = strings.Fields(`the quick brown fox jumps over lazy dogs while seventeen careful engineers measure compression ratios of
	columnar segments and compare final deposits with pending requests before Größe 数据库 arrives`)

func sentence(rng *rand.Rand, n int) (s []byte) {
	for range n {
		s = append(append(s, oneOf(rng, words...)...), ' ')
	}
	return s
}

// column has strings in the form of PutStrings.
type column struct {
	lengths []uint32
	data    []byte
}

func newColumn(n int, at func(i int) []byte) (c column) {
	for i := range n {
		s := at(i)
		c.lengths, c.data = append(c.lengths, uint32(len(s))), append(c.data, s...)
	}
	return c
}

func randomStrings(rng *rand.Rand, n int) column {
	size, numbers := rng.IntN(fixedBytesMax+5), randomIntegers[uint64](rng, n, 1)
	noise := func(n int) (s []byte) {
		for range n {
			s = append(s, oneOf(rng, byte(rng.Uint32()), byte(rng.Uint32()), escape, 0))
		}
		return s
	}
	at := oneOf(rng,
		func(int) []byte { return sentence(rng, rng.IntN(5)) },
		func(int) []byte { return append(sentence(rng, 3), noise(rng.IntN(30)/28)...) },
		func(int) []byte { return noise(rng.IntN(10)) },
		func(int) []byte { return bytes.Repeat([]byte{byte(size % 2 * escape)}, rng.IntN(30)) },
		func(i int) []byte { return binary.BigEndian.AppendUint64(make([]byte, size), numbers[i])[8:] },
	)
	if n == 0 || rng.IntN(4) > 0 {
		return newColumn(n, at)
	}
	entries := make([][]byte, 1+rng.IntN(n/2+1))
	for i := range entries {
		entries[i] = at(i)
	}
	return newColumn(n, func(int) []byte { return oneOf(rng, entries...) })
}

func (c column) check(t require.TestingT, model *TextModel) []byte {
	lengths, got := make([]uint32, len(c.lengths)), make([]byte, len(c.data), len(c.data)+Slack)
	data := roundTrip(t,
		func(e *Encoder) { PutStrings(e, c.lengths, c.data, model) }, func(d *Decoder) { ReadStrings(d, lengths, got) })
	require.True(t, slices.Equal(c.lengths, lengths) && bytes.Equal(c.data, got), "strings differ")
	return data
}

// document returns a JSON document. All have the same structure.
func document(rng *rand.Rand) []byte {
	return fmt.Appendf(nil, `{"browser": {"name": "b%d", "version": %d}, "milliseconds since the first request": %d, "cached": %t}`,
		rng.IntN(12), rng.IntN(90), rng.IntN(4000), rng.IntN(2) == 0)
}

func (c column) checkDocuments(t require.TestingT) []byte {
	lengths, got := make([]uint32, len(c.lengths)), make([]byte, len(c.data), len(c.data)+Slack)
	data := roundTrip(t,
		func(e *Encoder) { PutDocuments(e, c.lengths, c.data, new(TextModel)) }, func(d *Decoder) { ReadStrings(d, lengths, got) })
	require.True(t, slices.Equal(c.lengths, lengths) && bytes.Equal(c.data, got), "documents differ")
	return data
}

// Any strings may be documents, and are never larger for it.
func TestDocumentsRoundTrip(t *testing.T) {
	compressed := 0
	forEachCase(t, func(t *rapid.T, rng *rand.Rand, n int) {
		c := randomStrings(rng, n)
		if rng.IntN(2) == 0 {
			c = newColumn(n, func(int) []byte { return document(rng) })
		}
		data := c.checkDocuments(t)
		require.LessOrEqual(t, len(data), len(c.check(t, new(TextModel))))
		if n > 0 && data[0] == stringsZstd {
			compressed++
		}
	})
	require.Positive(t, compressed)
}

// The cases share a model, so that its table often belongs to other text.
func TestStringsRoundTrip(t *testing.T) {
	schemes := map[byte]bool{}
	var model TextModel
	forEachCase(t, func(t *rapid.T, rng *rand.Rand, n int) {
		if data := randomStrings(rng, n).check(t, &model); n > 0 {
			schemes[data[0]] = true
		}
	})
	require.Len(t, schemes, 4)
}

func TestModelIsTrainedWhenTextChanges(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	text := func(int) []byte { return sentence(rng, 6) }
	var model TextModel
	newColumn(MaxValues, text).check(t, &model)
	first := model.table.Load()
	newColumn(MaxValues, text).check(t, &model)
	require.Same(t, first, model.table.Load())
	upper := newColumn(MaxValues, func(i int) []byte { return bytes.ToUpper(text(i)) })
	require.Less(t, len(upper.check(t, &model)), len(upper.data)/3)
}

// example is a full sequence of a kind that tables have. bits bounds the size of a compressed value.
type example struct {
	name string
	bits float64
	put  func(*Encoder)
	read func(*Decoder)
}

func integerExample[T Integer](name string, bits float64, at func(i int) T) example {
	values, got := make([]T, MaxValues), make([]T, MaxValues)
	for i := range values {
		values[i] = at(i)
	}
	return example{name, bits, func(e *Encoder) { PutIntegers(e, values) }, func(d *Decoder) { ReadIntegers(d, got) }}
}

func floatExample(name string, bits float64, at func() float64) example {
	values, got := make([]uint64, MaxValues), make([]uint64, MaxValues)
	for i := range values {
		values[i] = math.Float64bits(at())
	}
	return example{name, bits, func(e *Encoder) { PutFloats(e, values) }, func(d *Decoder) { ReadFloats(d, got) }}
}

func stringExample(name string, bits float64, at func(i int) []byte) example {
	c, model := newColumn(MaxValues, at), new(TextModel)
	lengths, got := make([]uint32, MaxValues), make([]byte, len(c.data), len(c.data)+Slack)
	return example{
		name, bits, func(e *Encoder) { PutStrings(e, c.lengths, c.data, model) }, func(d *Decoder) { ReadStrings(d, lengths, got) },
	}
}

func examples() []example {
	rng := rand.New(rand.NewPCG(1, 2))
	var status uint16
	documents := newColumn(MaxValues, func(int) []byte { return document(rng) })
	lengths, got := make([]uint32, MaxValues), make([]byte, len(documents.data), len(documents.data)+Slack)
	return []example{
		{
			"documents", 64, func(e *Encoder) { PutDocuments(e, documents.lengths, documents.data, new(TextModel)) },
			func(d *Decoder) { ReadStrings(d, lengths, got) },
		},
		integerExample("flag", 2.1, func(int) uint8 { return uint8(rng.IntN(3)) }),
		integerExample("quantity", 6.1, func(int) uint16 { return uint16(100 * rng.IntN(50)) }),
		integerExample("price", 24.1, func(int) uint32 { return rng.Uint32N(10_000_000) }),
		integerExample("counter", 0.1, func(i int) uint16 { return uint16(i) }),
		integerExample("time", 11.1, func(i int) uint64 { return 1<<60 + uint64(i*1000+rng.IntN(1000)) }),
		integerExample("runs", 1, func(int) uint16 {
			if rng.IntN(50) == 0 {
				status = uint16(rng.Uint32())
			}
			return status
		}),
		integerExample("few-hashes", 8.7, func(int) uint64 { return rng.Uint64N(100) * hashFactor }),
		integerExample("outliers", 4.6, func(i int) uint32 { return rng.Uint32N(16) + uint32(i%100/99)*rng.Uint32N(1<<30) }),
		floatExample("decimal-double", 17.5, func() float64 { return float64(rng.IntN(100_000)) / 100 }),
		floatExample("random-double", 57, rng.Float64),
		stringExample("text", 70, func(int) []byte { return sentence(rng, 6) }),
		stringExample("two-part-key", 3.5, func(i int) []byte {
			return binary.BigEndian.AppendUint64([]byte{byte(i >> 10), byte(i >> 2), 3}, 1<<63+uint64(i%4))
		}),
		stringExample("repeated-url", 20, func(int) []byte { return fmt.Appendf(nil, "https://example.com/catalog/%d", rng.IntN(500)) }),
	}
}

func TestExamplesAreSmall(t *testing.T) {
	for _, x := range examples() {
		bits := 8 * float64(len(roundTrip(t, x.put, x.read))) / MaxValues
		if t.Logf("%s: %.2f bits", x.name, bits); bits > x.bits {
			t.Errorf("%s: %.2f bits for each value, want at most %v", x.name, bits, x.bits)
		}
	}
}

func TestTruncatedInputIsCorrupt(t *testing.T) {
	for _, x := range examples() {
		data := roundTrip(t, x.put, x.read)
		for n := 0; n < len(data); n += 1 + n/8 {
			var d Decoder
			d.Reset(data[:n:n])
			x.read(&d)
			_, err := d.Finish()
			require.ErrorIs(t, err, ErrCorrupt, "%s: %d bytes", x.name, n)
		}
	}
}

// fuzzRead decodes arbitrary input, and reports whether it was accepted.
func fuzzRead(t *testing.T, data []byte, read func(*Decoder)) bool {
	var d Decoder
	d.Reset(slices.Clip(data))
	read(&d)
	_, err := d.Finish()
	if err != nil {
		require.ErrorIs(t, err, ErrCorrupt)
	}
	return err == nil
}

const fuzzValues = 200

func fuzzIntegers[T Integer](t *testing.T, data []byte, n int) {
	if values := make([]T, n); fuzzRead(t, data, func(d *Decoder) { ReadIntegers(d, values) }) {
		checkIntegers(t, values)
	}
}

// Any input yields an error, or values that survive a round trip.
func FuzzIntegers(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		f.Add(checkIntegers(f, randomIntegers[uint16](rng, fuzzValues, 3)), uint16(fuzzValues))
	}
	f.Fuzz(func(t *testing.T, data []byte, count uint16) {
		n := min(int(count), MaxValues)
		fuzzIntegers[uint8](t, data, n)
		fuzzIntegers[uint16](t, data, n)
		fuzzIntegers[uint32](t, data, n)
		fuzzIntegers[uint64](t, data, n)
		fuzzRead(t, data, func(d *Decoder) { ReadWide(d, make([]uint64, 2*n), 2) })
	})
}

func FuzzFloats(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 10 {
		f.Add(checkFloats(f, randomFloats(rng, fuzzValues)), uint16(fuzzValues))
	}
	f.Fuzz(func(t *testing.T, data []byte, count uint16) {
		if values := make([]uint64, min(count, MaxValues)); fuzzRead(t, data, func(d *Decoder) { ReadFloats(d, values) }) {
			checkFloats(t, values)
		}
	})
}

func FuzzStrings(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		c := randomStrings(rng, fuzzValues)
		f.Add(c.check(f, new(TextModel)), uint16(fuzzValues), uint16(len(c.data)))
	}
	documents := newColumn(fuzzValues, func(int) []byte { return document(rng) })
	f.Add(documents.checkDocuments(f), uint16(fuzzValues), uint16(len(documents.data)))
	f.Fuzz(func(t *testing.T, data []byte, count, size uint16) {
		c := column{make([]uint32, min(count, MaxValues)), make([]byte, size, int(size)+Slack)}
		if fuzzRead(t, data, func(d *Decoder) { ReadStrings(d, c.lengths, c.data) }) {
			c.check(t, new(TextModel))
		}
	})
}

func BenchmarkPut(b *testing.B) {
	for _, x := range examples() {
		b.Run(x.name, func(b *testing.B) {
			var e Encoder
			for b.Loop() {
				e.Data = e.Data[:0]
				x.put(&e)
			}
		})
	}
}

func BenchmarkRead(b *testing.B) {
	for _, x := range examples() {
		b.Run(x.name, func(b *testing.B) {
			data := roundTrip(b, x.put, x.read)
			var d Decoder
			for b.Loop() {
				d.Reset(data)
				x.read(&d)
			}
		})
	}
}
