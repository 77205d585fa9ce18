package columnar

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"sort"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/internal/simd"
)

// A vector search reads a few rows from each of many blocks. Gatherer reads a value from the first place that applies:
//
//	the delta        for a changed row
//	the cache        without decoding the rest of the block
//	its location     for an indexed vector: one small read of the file
//	the row store    for a wide column that the cache has no room for
//	its block
const wideBlockBytes = 256 << 10

// Gatherer collects single values of one column. It is not safe for concurrent use.
type Gatherer struct {
	// Get reads a row of the scan's snapshot from the row store. It may be nil.
	Get func(key []byte) ([]byte, error)
	// Values receives the values.
	Values *column.Builder

	scratch readBuffer
	decoded column.Buffer
	schema  *schema // of the column, for Get
	pairs   kvbatch.Pairs
}

// Gather appends the ascending rows of a block to g.Values, at the ascending positions at. It fills the gaps with placeholders.
func (g *Gatherer) Gather(b *Block, col int, rows, at []int32) error {
	v, c, block := b.v, b.v.columns[col], b.patch.block
	var reader valueReader
	for i, position := range rows {
		g.Pad(int(at[i]))
		row, isAdded := b.patch.source(position)
		if isAdded {
			g.Values.AppendFrom(v.state.values[col], int(row))
			continue
		}
		if reader.block == nil && !c.isBlockCached(block) {
			if done, err := g.readAlone(b, col, row); err != nil {
				return err
			} else if done {
				continue
			}
		}
		var err error
		if reader.block == nil {
			err = reader.open(v, c, block, &g.scratch)
		}
		if err == nil {
			err = reader.append(g.Values, int(row))
		}
		if err != nil {
			v.s.fail(v.g, err)
			return err
		}
	}
	return nil
}

// Pad appends placeholders until g.Values has so many rows.
func (g *Gatherer) Pad(rows int) {
	if v := g.Values; v.Kind == column.Bytes {
		v.SkipTo(rows)
		v.Appended(rows - v.Len())
	}
	for g.Values.Len() < rows {
		g.Values.AppendZero()
	}
}

func (c *storedColumn) isBlockCached(block int) bool {
	return c.extents[c.blocks[block].extent].slot.Load() != nil
}

// readAlone appends a row of the base without reading its block, if that is possible and cheaper.
func (g *Gatherer) readAlone(b *Block, col int, row int32) (done bool, err error) {
	v, place := b.v, &b.v.columns[col].blocks[b.patch.block]
	if v.searched != nil && v.searched.col == col {
		if done, err = g.readVector(v, b.patch.block, row); err != nil {
			v.s.fail(v.g, err)
		}
		return done, err
	}
	class := v.columns[col].extents[place.extent].class
	if g.Get == nil || place.size < wideBlockBytes || v.s.cache.hasRoom(class, int64(place.size)) {
		return false, nil
	}
	keys, err := v.g.keyBlock(v.s.cache, b.patch.block, true, &g.decoded)
	if err != nil {
		v.s.fail(v.g, err)
		return false, err
	}
	key := keys.appendKey(nil, int(row))
	value, err := g.Get(key)
	if value == nil || err != nil {
		return false, err
	}
	if g.schema == nil {
		if g.schema, err = v.s.newSchema(key, []ColumnKey{v.columns[col].key}); err != nil {
			return false, err
		}
	}
	g.pairs.Append(key, value)
	return true, g.schema.decode(&g.pairs, []*column.Builder{g.Values})
}

func (g *Gatherer) readVector(v *view, block int, row int32) (done bool, err error) {
	x, c := v.searched, v.columns[v.searched.col]
	location := x.locations[int(x.starts[block]+row)*locationBytes:]
	offset := binary.LittleEndian.Uint32(location)
	switch offset {
	case locationNull:
		g.Values.AppendNull()
		return true, nil
	case locationUnknown:
		return false, nil
	}
	from, size := len(g.Values.Data), 4*x.Dimensions()
	data := column.Grow(g.Values.Data, size)
	vector := data[from : from+size]
	if err := c.file.readAt(vector, c.blocks[block].offset+int64(offset)); err != nil {
		return false, err
	}
	if crc32.Checksum(vector, castagnoli) != binary.LittleEndian.Uint32(location[4:]) {
		return false, c.explain(fmt.Errorf("%w: checksum of a vector does not match", ErrDamaged), &c.blocks[block])
	}
	g.Values.Data = data[:from+size]
	g.Values.AppendBytes(nil) // ends the value
	return true, nil
}

// gatherVectors is Block.Selected for a few rows of a column that is being searched.
func (b *Block) gatherVectors(col int, sel []int32, buf *Buffer) (arrow.Array, error) {
	if buf.gatherer == nil {
		buf.gatherer = &Gatherer{Values: column.NewBuilder(column.VectorType(0), 0)}
	}
	g := buf.gatherer
	g.Values.Reset()
	if err := g.Gather(b, col, sel, sel); err != nil {
		return nil, err
	}
	g.Pad(b.Rows())
	return g.Values.Array(), nil
}

// source returns where a row of the result comes from: a row of the delta's values, or one of the base block.
func (p *patch) source(position int32) (row int32, isAdded bool) {
	if i, found := slices.BinarySearch(p.at, position); found {
		return p.added[i], true
	}
	c := p.copies[sort.Search(len(p.copies), func(i int) bool { return p.copies[i].to > position })-1]
	return c.from + position - c.to, false
}

// position is the inverse of source for a row of the base block. ok is false if the result does not have the row.
func (p *patch) position(row int32) (position int32, ok bool) {
	i := sort.Search(len(p.copies), func(i int) bool { return p.copies[i].from > row }) - 1
	if i < 0 || row >= p.copies[i].from+p.copies[i].rows {
		return 0, false
	}
	position = p.copies[i].to + row - p.copies[i].from
	_, isOverwritten := slices.BinarySearch(p.at, position)
	return position, !isOverwritten
}

// valueReader reads ascending rows of an expanded block.
type valueReader struct {
	header
	block, valid []byte
	body         []byte      // the sections after the validity
	plain        arrow.Array // of encodingPlain
	// The strings before row have offset bytes.
	row, offset int
}

func (r *valueReader) open(v *view, c *storedColumn, block int, scratch *readBuffer) (err error) {
	if r.block, err = c.load(v.s.cache, block, v.fillCache, scratch); err != nil {
		return err
	}
	if r.header, err = parseHeader(r.block); err != nil {
		return err
	}
	if r.kind != c.kind || r.rows != int(v.g.blocks.Blocks[block].Rows) || r.blockBytes() != len(r.block) {
		return c.explain(fmt.Errorf("%w: header %+v", ErrDamaged, r.header), &c.blocks[block])
	}
	if r.body = r.block[headerBytes:]; r.nulls > 0 {
		r.valid, r.body = r.body[:bitmapBytes(r.rows)], r.body[padded(bitmapBytes(r.rows)):]
	}
	if r.encoding == encodingPlain {
		r.plain = column.Primitive(r.kind, r.rows, r.body, nil, 0)
	}
	return nil
}

func (r *valueReader) append(to *column.Builder, row int) error {
	switch {
	case !column.IsValid(r.valid, row):
		to.AppendNull()
	case r.encoding == encodingPlain:
		to.AppendFrom(r.plain, row)
	case r.encoding == encodingDictionary: // verify has checked the codes
		code, lengths := int(r.body[row]), r.body[padded(r.rows):]
		to.AppendBytes(lengths[padded(r.entries)+code*slotBytes:][:lengths[code]])
	case r.encoding == encodingStrings:
		r.row, r.offset = row, r.offset+int(r.sum(r.row, row))
		end := r.offset + int(r.sum(row, row+1))
		if r.offset < 0 || end < r.offset || end > r.data {
			return fmt.Errorf("%w: lengths of strings", ErrDamaged)
		}
		to.AppendBytes(r.body[padded(r.rows*r.width):][r.offset:end])
	case r.kind == column.Uint64:
		to.AppendUint64(r.sum(row, row+1))
	default:
		to.AppendInt64(int64(r.sum(row, row+1)))
	}
	return nil
}

// sum adds the packed values of the rows [from, to).
func (r *valueReader) sum(from, to int) (sum uint64) {
	switch numbers := r.body[from*r.width : to*r.width]; r.width {
	case 1:
		sum = simd.Sum(numbers)
	case 2:
		sum = simd.Sum(arrow.Uint16Traits.CastFromBytes(numbers))
	case 4:
		sum = simd.Sum(arrow.Uint32Traits.CastFromBytes(numbers))
	}
	return r.base*uint64(to-from) + sum<<r.shift
}
