package filescan

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/files/parquet"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// flatColumn reads a column that is not nested, a run of rows at a time. Its kernel converts the values of a run, or those of the
// dictionary once. Only a run with a value that the kernel refuses passes through cells.
type flatColumn struct {
	scan    *groupScan
	builder *column.Builder
	node    *parquet.Node
	cells   *tabular.ParquetCells
	kernel  tabular.Kernel

	cursor parquet.Flat
	next   int64 // row of the group, or -1 before the cursor is opened
	held   int

	// The dictionary is converted at its first use.
	converted, refused bool
	words              []uint64
	wide               []decimal128.Num
	lengths, slots     []byte // for column.Coded; empty if the strings are too many or too long

	codes        []byte
	picks, nulls []int32
}

func (c *flatColumn) open() { c.next, c.held, c.converted = -1, 0, false }

func (c *flatColumn) load(sel []int32, encoded bool) (arrow.Array, error) {
	s, b := c.scan, c.builder
	if c.next < 0 {
		chunk := s.group.Chunks[c.node.First]
		if chunk.Entries != s.group.Rows {
			return nil, fmt.Errorf("%w: column %q does not have as many rows as its row group", parquet.ErrDamaged, c.node.Name)
		}
		c.cursor.Open(&s.pages, c.node, chunk, s.source(chunk))
		c.next = 0
	}
	if err := c.cursor.Skip(int(s.first - c.next)); err != nil {
		return nil, err
	}
	c.next = s.first + int64(s.rows)
	for b.Reset(); b.Len() < s.rows; {
		run, err := c.cursor.Next(s.rows - b.Len())
		if err == nil && run.Codes != nil && !c.converted {
			err = c.convertDictionary(run.Values)
		}
		if err != nil {
			return nil, err
		}
		if encoded && len(run.Codes) == s.rows && len(c.lengths) > 0 {
			return c.coded(run.Codes), nil
		}
		if err := c.appendRun(run, sel); err != nil {
			return nil, err
		}
	}
	return b.Array(), nil
}

func (c *flatColumn) convertDictionary(v *parquet.Values) error {
	c.converted, c.refused, c.lengths = true, true, c.lengths[:0]
	switch k := c.kernel; {
	case k.Words != nil:
		c.words = slices.Grow(c.words[:0], v.Len)[:v.Len]
		c.refused = !k.Words(c.words, v)
	case k.Wide != nil:
		c.wide = slices.Grow(c.wide[:0], v.Len)[:v.Len]
		c.refused = !k.Wide(c.wide, v)
	case k.Strings != nil:
		longest, ends := 0, make([]int32, 2)
		for i := range v.Len {
			entry := v.At(i)
			if ends[1], longest = int32(len(entry)), max(longest, len(entry)); !k.Strings(entry, ends) {
				return nil
			}
		}
		if c.refused = false; v.Len <= column.EntriesMax && longest <= column.SlotBytes {
			c.slots = make([]byte, v.Len*column.SlotBytes)
			for i := range v.Len {
				c.lengths = append(c.lengths, byte(copy(c.slots[i*column.SlotBytes:], v.At(i))))
			}
		}
	}
	return c.scan.pages.Hold(8*len(c.words) + 16*len(c.wide))
}

func (c *flatColumn) coded(codes []int32) arrow.Array {
	own, size := slices.Grow(c.codes[:0], len(codes))[:len(codes)], 0
	lengths := c.lengths
	for i, code := range codes {
		own[i], size = byte(code), size+int(lengths[code])
	}
	c.codes = own
	return column.NewCoded(own, c.lengths, c.slots, size, nil, 0)
}

func (c *flatColumn) appendRun(run *parquet.Run, sel []int32) (err error) {
	b, done, few := c.builder, false, c.fewRows(run, sel)
	switch k := c.kernel; {
	case run.Codes != nil && c.refused, run.Values.Len == 0:
	case k.Words != nil && b.Kind == column.Uint64:
		done = appendFixed(&b.U64, run, func(dst []uint64) bool { return convert(dst, run, few, c.words, k.Words) })
	case k.Words != nil && b.Kind == column.Float64:
		done = appendFixed(&b.F64, run, func(dst []float64) bool {
			return convert(arrow.Uint64Traits.CastFromBytes(arrow.Float64Traits.CastToBytes(dst)), run, few, c.words, k.Words)
		})
	case k.Words != nil:
		done = appendFixed(&b.I64, run, func(dst []int64) bool {
			return convert(arrow.Uint64Traits.CastFromBytes(arrow.Int64Traits.CastToBytes(dst)), run, few, c.words, k.Words)
		})
	case k.Wide != nil:
		done = appendFixed(&b.D128, run, func(dst []decimal128.Num) bool { return convert(dst, run, few, c.wide, k.Wide) })
	case k.Strings != nil:
		if done, err = c.appendStrings(run, sel); err != nil {
			return err
		}
	}
	if !done {
		return c.appendCells(run, sel)
	}
	c.nulls = c.nulls[:0]
	for i, present := range run.Present {
		if present == 0 {
			c.nulls = append(c.nulls, int32(b.Len()+i))
		}
	}
	b.Appended(run.Rows)
	b.MakeNull(c.nulls)
	return nil
}

// fewRows returns sel if that is a small part of a run that is the whole batch and has no NULL. Otherwise it returns nil.
func (c *flatColumn) fewRows(run *parquet.Run, sel []int32) []int32 {
	if run.Present != nil || run.Rows != c.scan.rows || len(sel) > run.Rows/4 {
		return nil
	}
	return sel
}

// convert fills dst with the values of a run. If few is not nil, the other rows of a dictionary's column are zero.
func convert[T any](dst []T, run *parquet.Run, few []int32, dictionary []T, kernel func([]T, *parquet.Values) bool) bool {
	if run.Codes == nil {
		return kernel(dst, run.Values)
	}
	if dst = dst[:len(run.Codes)]; few != nil {
		clear(dst)
		for _, row := range few {
			dst[row] = dictionary[run.Codes[row]]
		}
		return true
	}
	for i, code := range run.Codes {
		dst[i] = dictionary[code]
	}
	return true
}

// appendFixed appends the rows of a run, unless fill refuses their values.
func appendFixed[T any](vector *[]T, run *parquet.Run, fill func(values []T) bool) bool {
	n := run.Values.Len
	if run.Codes != nil {
		n = len(run.Codes)
	}
	grown := slices.Grow(*vector, run.Rows)
	rows := grown[len(grown):][:run.Rows]
	if !fill(rows[:n]) {
		return false
	}
	for i := len(run.Present) - 1; i >= n; i-- { // n values are left for the rows up to i
		var v T
		if run.Present[i] != 0 {
			n--
			v = rows[n]
		}
		rows[i] = v
	}
	*vector = grown[:len(grown)+run.Rows]
	return true
}

// pick returns for each row of a run the index of its value, or -1 if it is NULL or not selected.
func (c *flatColumn) pick(run *parquet.Run, sel []int32) []int32 {
	if sel == nil && run.Present == nil && run.Codes != nil {
		return run.Codes
	}
	picks := slices.Grow(c.picks[:0], run.Rows)[:run.Rows]
	c.picks = picks
	n := int32(0)
	for i := range picks {
		if picks[i] = -1; run.Present == nil || run.Present[i] != 0 {
			if picks[i] = n; run.Codes != nil {
				picks[i] = run.Codes[n]
			}
			n++
		}
	}
	if sel == nil {
		return picks
	}
	first, from := int32(c.builder.Len()), 0
	at, _ := slices.BinarySearch(sel, first)
	for _, row := range sel[at:] {
		if row -= first; int(row) >= len(picks) {
			break
		}
		for ; from < int(row); from++ {
			picks[from] = -1
		}
		from++
	}
	for ; from < len(picks); from++ {
		picks[from] = -1
	}
	return picks
}

func (c *flatColumn) appendStrings(run *parquet.Run, sel []int32) (done bool, _ error) {
	const slot = 32 // shorter strings are copied without a call
	b, v, picks := c.builder, run.Values, c.pick(run, sel)
	ends := slices.Grow(b.Ends, len(picks))[:len(b.Ends)+len(picks)]
	own, size := ends[len(b.Ends):], len(b.Data)
	for i, k := range picks {
		if k >= 0 && v.Width > 0 {
			size += v.Width
		} else if k >= 0 {
			size += int(v.Ends[k] - v.Starts[k])
		}
		own[i] = int32(size)
	}
	if err := c.scan.hold(&c.held, size); err != nil {
		return false, err
	}
	data, at, source := slices.Grow(b.Data, size+slot-len(b.Data))[:size+slot], len(b.Data), v.Data
	for i, k := range picks {
		if k < 0 {
			continue
		}
		from, end := int(k)*v.Width, int(own[i])
		if v.Width == 0 {
			from = int(v.Starts[k])
		}
		if end-at <= slot && from+slot <= len(source) {
			moved := [slot]byte(source[from:])
			*(*[slot]byte)(data[at:]) = moved
		} else {
			copy(data[at:end], source[from:])
		}
		at = end
	}
	if run.Codes == nil && !c.kernel.Strings(data, ends[len(b.Ends)-1:]) {
		return false, nil
	}
	b.Data, b.Ends = data[:size], ends
	return true, nil
}

func (c *flatColumn) appendCells(run *parquet.Run, sel []int32) error {
	b := c.builder
	for i, k := range c.pick(run, sel) {
		switch row := b.Len(); {
		case run.Present != nil && run.Present[i] == 0:
			b.AppendNull()
		case k < 0:
			b.AppendZero()
		default:
			if err := c.cells.AppendValue(b, run.Values.At(int(k))); err != nil {
				return c.scan.atRow(row, err)
			}
			if err := c.scan.hold(&c.held, len(b.Data)); err != nil {
				return err
			}
		}
	}
	return nil
}
