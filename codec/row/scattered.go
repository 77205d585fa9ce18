package row

import (
	"encoding/binary"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// scattered decodes a column whose offset varies from row to row, as it does in tables where some values are NULL.
type scattered struct {
	data  []byte
	cells []cellSpan
	nulls []int32 // rows in which the column is NULL
}

// cellSpan is the byte range of one row's value within the data of all rows.
type cellSpan struct{ row, from, to int32 }

// find locates output column k in the rows of sel. It returns false if a row is corrupt or needs the general decoder.
func (s *scattered) find(b *rowBatch, k int, sel []int32) bool {
	s.data, s.cells, s.nulls = b.Values.Data, s.cells[:0], s.nulls[:0]
	ends := b.Values.Ends
	if len(s.data) > 1<<30 {
		return false
	}
	for j := range count(sel, b.Len()) {
		i := at(sel, j)
		l := b.layouts[i]
		if l == nil || l.big {
			return false
		}
		place := int(l.places[k])
		if place < 0 {
			if place != placeNull {
				return false
			}
			s.nulls = append(s.nulls, int32(i))
			continue
		}
		start, end := ends[i], ends[i+1]
		offset := s.data[start+l.offsetsAt+2*place-2:]
		hasBefore := uint16(int64(-place) >> 63) // all ones, or 0 for the first value
		from := start + l.dataAt + int(binary.LittleEndian.Uint16(offset)&hasBefore)
		to := start + l.dataAt + int(binary.LittleEndian.Uint16(offset[2:]))
		if from > to || to > end {
			return false
		}
		s.cells = append(s.cells, cellSpan{int32(i), int32(from), int32(to)})
	}
	return true
}

// load appends the located values to b as a column of the given number of rows. ok is false if a value is corrupt or needs the
// general decoder. The caller must then discard the contents of b.
func (s *scattered) load(c *cellDecoder, rows int, b *column.Builder) (ok bool) {
	switch c.form {
	case formInt, formUint:
		ok = s.loadIntegers(c.form == formInt, b.ExtendInts(rows))
	case formDecimal64:
		ok = s.loadDecimals(c.scale, b.ExtendInts(rows))
	case formBytes:
		ok = true
		s.loadBytes(rows, b)
	}
	if ok {
		b.MakeNull(s.nulls)
	}
	return ok
}

func (s *scattered) loadIntegers(signed bool, dst []int64) bool {
	for _, c := range s.cells {
		size := int(c.to - c.from)
		if !isIntegerWidth(size) {
			return false
		}
		bits := binary.LittleEndian.Uint64(s.data[c.to-8:]) // for a short value, the load starts earlier in the row
		if signed {
			dst[c.row] = int64(bits) >> (64 - 8*size)
		} else {
			dst[c.row] = int64(bits >> (64 - 8*size))
		}
	}
	return true
}

func (s *scattered) loadDecimals(scale int, dst []int64) bool {
	for _, c := range s.cells {
		v, n, ok := value.DecodeDecimalInt64(s.data[c.from:c.to], scale)
		if !ok || n != int(c.to-c.from) {
			return false
		}
		dst[c.row] = v
	}
	return true
}

func (s *scattered) loadBytes(rows int, b *column.Builder) {
	for _, c := range s.cells {
		b.SkipTo(int(c.row))
		b.Data = append(b.Data, s.data[c.from:c.to]...)
		b.Ends = append(b.Ends, int32(len(b.Data)))
	}
	b.SkipTo(rows)
	b.Appended(rows)
}
