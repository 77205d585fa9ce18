package columnar

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
)

// Block is up to column.BatchSize consecutive rows of a snapshot. Columns are numbered as in Scan.Columns. It is not safe for
// concurrent use, but different blocks of a plan may be read concurrently.
type Block struct {
	v     *view
	patch *patch
	zones []Zone // of a patched block, computed on demand
}

// view is the part of a segment that one plan or merge reads.
type view struct {
	s          *Store
	g          *segment
	start, end []byte
	columns    []*storedColumn
	state      deltaState
	retired    bool
	fillCache  bool
	searched   *searchedIndex // set by NewSearch
}

func (v *view) blocks(patches []*patch) []*Block {
	all, list := make([]Block, len(patches)), make([]*Block, len(patches))
	for i, p := range patches {
		all[i] = Block{v: v, patch: p}
		list[i] = &all[i]
	}
	return list
}

// Rows returns the number of rows.
func (b *Block) Rows() int { return int(b.patch.rows) }

// DeltaRows returns how many of the rows come from the delta.
func (b *Block) DeltaRows() int { return len(b.patch.added) }

// Size returns the bytes of the base block's columns when they are decompressed. Decoding can make them larger.
func (b *Block) Size() (n int64) {
	if len(b.patch.copies) == 0 {
		return 0
	}
	for _, c := range b.v.columns {
		if c != nil { // NoColumn
			n += int64(c.blocks[b.patch.block].size)
		}
	}
	return n
}

// Bounds returns the keys between which the block has all rows. They must not be modified.
func (b *Block) Bounds() (start, end []byte) { return b.patch.start, b.patch.end }

// keys returns the keys of ascending rows, for a scan with NoColumn. They must not be modified.
func (b *Block) keys(rows []int32) (keys [][]byte, err error) {
	v, copies := b.v, b.patch.copies
	var stored keyBlock
	if len(copies) > 0 && len(rows) > 0 {
		if stored, err = v.g.keyBlock(v.s.cache, b.patch.block, v.fillCache, new(column.Buffer)); err != nil {
			v.s.fail(v.g, err)
			return nil, err
		}
	}
	for _, row := range rows {
		if i, added := slices.BinarySearch(b.patch.at, row); added {
			keys = append(keys, b.patch.keys[i].in(v.state.arena))
			continue
		}
		for row >= copies[0].to+copies[0].rows {
			copies = copies[1:]
		}
		keys = append(keys, stored.appendKey(nil, int(copies[0].from+row-copies[0].to)))
	}
	return keys, nil
}

// IsStored reports whether the block is exactly a block of the base. Only then are the bounds of its zones values of its rows.
func (b *Block) IsStored() bool {
	p := b.patch
	return len(p.added) == 0 && p.rows == b.v.g.blocks.Blocks[p.block].Rows
}

// Zone describes a superset of the values of a column: those of the base block and those that the delta adds.
func (b *Block) Zone(col int) Zone {
	if len(b.patch.added) == 0 {
		return b.baseZone(col)
	}
	if b.zones == nil {
		b.zones = make([]Zone, len(b.v.columns))
	}
	z := &b.zones[col]
	if z.Rows == 0 {
		if *z = zoneOf(b.v.columns[col].kind, column.Gather(b.v.state.values[col], b.patch.added)); len(b.patch.copies) > 0 {
			*z = unionZone(*z, b.baseZone(col))
		}
	}
	return *z
}

func (b *Block) baseZone(col int) Zone {
	c := b.v.columns[col]
	z := c.blocks[b.patch.block].zone.public(c.kind)
	z.Rows = int(b.v.g.blocks.Blocks[b.patch.block].Rows)
	return z
}

// Column returns a column, which may be encoded and must not be modified. It is valid until buf is used for another block or
// column; buf is nil for an array that owns its memory. An error is ErrDamaged.
func (b *Block) Column(col int, buf *Buffer) (arrow.Array, error) { return b.Selected(col, nil, buf) }

// Selected is Column for a caller that reads only the ascending rows in sel, or all if sel is nil.
func (b *Block) Selected(col int, sel []int32, buf *Buffer) (arrow.Array, error) {
	if buf == nil {
		buf = new(Buffer)
	}
	if buf.block == b && buf.column == col && !buf.partial {
		return buf.array, nil
	}
	buf.block = nil // buf.array may alias buf.raw
	if x := b.v.searched; x != nil && x.col == col && sel != nil && len(sel)*sparseStrings < b.Rows() {
		return b.gatherVectors(col, sel, buf)
	}
	if b.IsStored() {
		return b.baseColumn(col, &buf.raw, &buf.Buffer)
	}
	var base, values arrow.Array
	if len(b.patch.copies) > 0 {
		var err error
		if base, err = b.baseColumn(col, &buf.raw, &buf.base); err != nil {
			return nil, err
		}
	}
	if len(b.patch.added) > 0 {
		values = b.v.state.values[col]
	}
	buf.block, buf.column, buf.array = b, col, b.patch.splice(b.v.columns[col].kind, base, values, sel, buf)
	return buf.array, nil
}

func (b *Block) baseColumn(col int, scratch *readBuffer, buf *column.Buffer) (a arrow.Array, err error) {
	v, c := b.v, b.v.columns[col]
	raw, err := c.load(v.s.cache, b.patch.block, v.fillCache, scratch)
	if err == nil {
		a, err = c.decode(raw, c.kind, v.g.blocks.Blocks[b.patch.block].Rows, buf)
	}
	if err != nil {
		v.s.fail(v.g, err)
	}
	return a, err
}
