package export

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/bitutil"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/codec/column"
)

const (
	// pageBytes is the size that pages aim at, before compression.
	pageBytes = 1 << 20
	// boundBytes is the length of the longest strings in statistics.
	boundBytes = 256
)

// chunkWriter encodes the pages of a column in one row group. It keeps its buffers for the next column.
type chunkWriter struct {
	piece       *Piece
	leaf        *parquetLeaf
	compression Compression

	words        []uint64
	strings      byteStrings
	dictionary   dictionary
	levels       []uint32
	page, packed []byte
}

// plainValues appends the values from one index to another in the encoding PLAIN.
type plainValues func(dst []byte, from, to int) []byte

func (w *chunkWriter) write(p *Piece, leaf *parquetLeaf, a arrow.Array, c Compression) (err error) {
	*p = Piece{Data: p.Data[:0], column: columnChunk{statistics: format.Statistics{NullCount: int64(a.NullN())}}}
	w.piece, w.leaf, w.compression = p, leaf, c
	defer func() { w.piece = nil }()
	var plain plainValues
	var size int
	switch {
	case leaf.Type.Tp == column.TypeMySQLVector:
		return w.writeVectors(a.(*array.Binary))
	case leaf.physical >= format.ByteArray:
		s, err := leaf.strings(&w.strings, a)
		if err != nil {
			return err
		}
		plain, size = w.prepareStrings(s), len(s.data)+4*s.len()
	default:
		if w.words, err = leaf.appendWords(w.words[:0], a); err != nil {
			return err
		}
		plain, size = w.prepareWords(w.words), leaf.width*len(w.words)
	}
	encoding := format.Plain
	if d := &w.dictionary; len(d.entries) > 0 {
		if err := w.writeDictionary(plain); err != nil {
			return err
		}
		width := max(bits.Len(uint(len(d.entries)-1)), 1)
		encoding, size, plain = format.RLEDictionary, len(d.indexes)*width/8, func(dst []byte, from, to int) []byte {
			return appendBitPacked(append(dst, byte(width)), d.indexes[from:to], width)
		}
	}
	return w.writeValues(a, size, encoding, plain)
}

// prepareWords builds the dictionary and the statistics of numbers.
func (w *chunkWriter) prepareWords(words []uint64) plainValues {
	plain := func(dst []byte, from, to int) []byte {
		if w.leaf.width == 8 {
			return append(dst, arrow.Uint64Traits.CastToBytes(words[from:to])...)
		}
		for _, word := range words[from:to] {
			dst = binary.LittleEndian.AppendUint32(dst, uint32(word))
		}
		return dst
	}
	if w.dictionary.reset(); len(words) == 0 {
		return plain
	}
	var least, most uint64
	span, bounded := uint64(math.MaxUint64), true
	if w.leaf.physical == format.Float || w.leaf.physical == format.Double {
		least, most, bounded = floatBounds(words, w.leaf.width)
	} else {
		least, most = integerBounds(words, w.leaf.unsigned)
		span = most - least
	}
	if s := &w.piece.column.statistics; bounded {
		s.MinValue = binary.LittleEndian.AppendUint64(nil, least)[:w.leaf.width]
		s.MaxValue = binary.LittleEndian.AppendUint64(nil, most)[:w.leaf.width]
	}
	w.dictionary.ofWords(words, least, span)
	return plain
}

func integerBounds(words []uint64, unsigned bool) (least, most uint64) {
	sign := uint64(1 << 63)
	if unsigned {
		sign = 0
	}
	least = math.MaxUint64
	for _, word := range words {
		least, most = min(least, word^sign), max(most, word^sign)
	}
	return least ^ sign, most ^ sign
}

// floatBounds returns the bits of the extremes. As the format prescribes, a zero has the sign that includes both zeros.
func floatBounds(words []uint64, width int) (least, most uint64, ok bool) {
	low, high := math.Inf(1), math.Inf(-1)
	for _, word := range words {
		f := math.Float64frombits(word)
		if width == 4 {
			f = float64(math.Float32frombits(uint32(word)))
		}
		low, high = min(low, f), max(high, f)
	}
	if low == 0 {
		low = math.Copysign(0, -1)
	}
	if high == 0 {
		high = 0
	}
	if width == 4 {
		return uint64(math.Float32bits(float32(low))), uint64(math.Float32bits(float32(high))), !math.IsNaN(low)
	}
	return math.Float64bits(low), math.Float64bits(high), !math.IsNaN(low)
}

// prepareStrings builds the dictionary and the statistics of strings or long decimals.
func (w *chunkWriter) prepareStrings(s byteStrings) plainValues {
	fixed := w.leaf.width > 0
	plain := func(dst []byte, from, to int) []byte {
		if fixed {
			return append(dst, s.data[s.ends[from]:s.ends[to]]...)
		}
		for i := from; i < to; i++ {
			v := s.at(i)
			dst = append(binary.LittleEndian.AppendUint32(dst, uint32(len(v))), v...)
		}
		return dst
	}
	if w.dictionary.reset(); s.len() == 0 {
		return plain
	}
	w.dictionary.ofStrings(s)
	least, most := s.at(0), s.at(0)
	include := func(v []byte) {
		if precedes(v, least, fixed) {
			least = v
		} else if precedes(most, v, fixed) {
			most = v
		}
	}
	for _, i := range w.dictionary.entries {
		include(s.at(int(i)))
	}
	for i := 0; len(w.dictionary.entries) == 0 && i < s.len(); i++ {
		include(s.at(i))
	}
	if stats := &w.piece.column.statistics; max(len(least), len(most)) <= boundBytes {
		stats.MinValue, stats.MaxValue = append([]byte{}, least...), append([]byte{}, most...)
	}
	return plain
}

// precedes reports whether a < b, as bytes or as signed big-endian integers of equal length.
func precedes(a, b []byte, signed bool) bool {
	if len(a) > 0 && len(b) > 0 && a[0] != b[0] {
		return a[0] < b[0] != (signed && (a[0]^b[0]) >= 0x80)
	}
	return bytes.Compare(a, b) < 0
}

func (w *chunkWriter) writeDictionary(plain plainValues) error {
	w.page = w.page[:0]
	for _, i := range w.dictionary.entries {
		w.page = plain(w.page, int(i), int(i)+1)
	}
	header := format.DictionaryPageHeader{NumValues: int32(len(w.dictionary.entries)), Encoding: format.Plain}
	err := w.writePage(format.PageHeader{Type: format.DictionaryPage, DictionaryPageHeader: thrift.New(header)})
	w.piece.column.dictionary = int64(len(w.piece.Data))
	return err
}

// writeValues writes the data pages of a column whose values take about size bytes. Pages begin at whole bytes of the bitmap of
// NULLs, which is the bit-packed form of the definition levels.
func (w *chunkWriter) writeValues(a arrow.Array, size int, encoding format.Encoding, values plainValues) error {
	pageRows, nulls := (a.Len()/(size/pageBytes+1)+8)&^7, column.NullBits(a)
	for row, next := 0, 0; row < a.Len(); row += pageRows {
		rows := min(pageRows, a.Len()-row)
		present := rows
		if w.page = append(w.page[:0], 0, 0, 0, 0); nulls == nil {
			w.page = append(binary.AppendUvarint(w.page, uint64(rows)<<1), 1)
		} else {
			bitmap := nulls[row/8:][:(rows+7)/8]
			w.page = append(binary.AppendUvarint(w.page, uint64(len(bitmap))<<1|1), bitmap...)
			present = bitutil.CountSetBits(nulls, row, rows)
		}
		binary.LittleEndian.PutUint32(w.page, uint32(len(w.page)-4))
		w.page, next = values(w.page, next, next+present), next+present
		if err := w.writeDataPage(rows, rows-present, encoding); err != nil {
			return err
		}
	}
	return nil
}

// writeVectors writes lists of floats.
func (w *chunkWriter) writeVectors(a *array.Binary) error {
	const null, empty, present = 0, 1, 2 // definition levels
	w.piece.column.statistics.NullCount = 0
	for row := 0; row < a.Len(); {
		repetitions, definitions, elements, absent := w.levels[:0], w.dictionary.indexes[:0], w.strings.data[:0], 0
		for ; row < a.Len() && len(definitions) < pageBytes/4; row++ {
			switch v := a.Value(row); {
			case a.IsNull(row):
				repetitions, definitions, absent = append(repetitions, 0), append(definitions, null), absent+1
			case len(v)%4 != 0:
				return &ValueError{w.leaf.Name, "a vector that does not consist of floats", "CAST it AS BINARY"}
			case len(v) == 0:
				repetitions, definitions, absent = append(repetitions, 0), append(definitions, empty), absent+1
			default:
				for k := range len(v) / 4 {
					repetitions, definitions = append(repetitions, uint32(min(k, 1))), append(definitions, present)
				}
				elements = append(elements, v...)
			}
		}
		w.levels, w.dictionary.indexes, w.strings.data = repetitions, definitions, elements
		w.page = append(appendLevels(appendLevels(w.page[:0], repetitions, 1), definitions, 2), elements...)
		w.piece.column.statistics.NullCount += int64(absent)
		if err := w.writeDataPage(len(definitions), absent, format.Plain); err != nil {
			return err
		}
	}
	return nil
}

func appendLevels(dst []byte, levels []uint32, width int) []byte {
	begin := len(dst)
	dst = appendBitPacked(append(dst, 0, 0, 0, 0), levels, width)
	binary.LittleEndian.PutUint32(dst[begin:], uint32(len(dst)-begin-4))
	return dst
}

// appendBitPacked appends one run of the hybrid encoding, which is padded to a multiple of eight numbers.
func appendBitPacked(dst []byte, numbers []uint32, width int) []byte {
	groups := (len(numbers) + 7) / 8
	if groups == 0 {
		return dst
	}
	dst = binary.AppendUvarint(dst, uint64(groups)<<1|1)
	end := len(dst) + groups*width
	word, used := uint64(0), 0
	for _, n := range numbers {
		word |= uint64(n) << (used & 63)
		if used += width; used >= 32 {
			dst, word, used = binary.LittleEndian.AppendUint32(dst, uint32(word)), word>>32, used-32
		}
	}
	for dst = binary.LittleEndian.AppendUint32(dst, uint32(word)); len(dst) < end; {
		dst = append(dst, 0)
	}
	return dst[:end]
}

func (w *chunkWriter) writeDataPage(entries, nulls int, encoding format.Encoding) error {
	w.piece.column.entries += int64(entries)
	return w.writePage(format.PageHeader{Type: format.DataPage, DataPageHeader: thrift.New(format.DataPageHeader{
		NumValues: int32(entries), Encoding: encoding, DefinitionLevelEncoding: format.RLE, RepetitionLevelEncoding: format.RLE,
		Statistics: format.Statistics{NullCount: int64(nulls)},
	})})
}

// writePage compresses w.page, and adds it to the piece.
func (w *chunkWriter) writePage(h format.PageHeader) (err error) {
	if w.packed, err = w.compression.compress(w.packed[:0], w.page); err != nil {
		return err
	}
	if max(len(w.page), len(w.packed)) > math.MaxInt32 {
		return w.leaf.tooLarge()
	}
	h.UncompressedPageSize, h.CompressedPageSize = int32(len(w.page)), int32(len(w.packed))
	header, err := thrift.Marshal(new(thrift.CompactProtocol), &h)
	w.piece.Data = append(append(w.piece.Data, header...), w.packed...)
	w.piece.column.uncompressed += int64(len(header) + len(w.page))
	return err
}
