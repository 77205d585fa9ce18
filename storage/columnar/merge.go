package columnar

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/compress"
	"github.com/scree-db/scree/codec/kvbatch"
)

// MergeOptions are the options of Build.Merge.
type MergeOptions struct {
	// Keep, if not nil, limits the columns of the result. Otherwise it has those that all merged segments have.
	Keep []ColumnKey
	// DropInputs drops the merged segments instead of retiring them. Older snapshots then read the row store.
	DropInputs bool
	Pacer      Pacer
}

// Merge replaces the attached segments that tile the build's range by segments with new bases, without reading the row store. It
// splits a large result. Locks, and the versions that may be newer than their commits, move to the new deltas. It fails with
// ErrBusy if locks prevent all progress.
func (b *Build) Merge(ctx context.Context, o MergeOptions) error {
	b.retire = !o.DropInputs
	m := merger{Build: b, ctx: ctx, pacer: o.Pacer}
	if err := m.openInputs(o.Keep); err != nil {
		return err
	}
	blocks, err := m.plan()
	if err != nil {
		return err
	}
	m.blocks = blocks
	if err := m.write(blocks); err != nil {
		return err
	}
	var rows int64
	for _, g := range m.outputs {
		if err := errors.Join(m.carryOver(g), m.carryIndexes(g, rows)); err != nil {
			return err
		}
		rows += g.blocks.total
	}
	if err := b.install(&b.s.stats.Merged, m.outputs...); err != nil {
		return err
	}
	b.s.flushIngested()
	b.s.mu.Lock()
	defer b.s.mu.Unlock()
	b.s.stats.MergedBytes += uint64(b.reserved)
	return nil
}

// merger is the state of one call of Build.Merge.
type merger struct {
	*Build
	ctx    context.Context
	pacer  Pacer
	schema *schema
	baseTS uint64 // of the outputs
	// collectedTS is the highest of the inputs, and used the latest use.
	collectedTS, used uint64
	smallRows         int

	blocks      []*Block // all rows of the outputs
	outputs     []*segment
	w           *fileWriter // of the current output
	outputStart []byte
	remaining   int64 // rows that are not written yet
	block       blockBuilder
	buffers     []Buffer
	copied      []readBuffer // scratch memory of copyBlock, keys first
	keyBuffer   column.Buffer
	// cached lists the columns, keys first, that had blocks in the cache. Their new blocks are cached, so that scans stay fast.
	cached []bool
}

// openInputs pins the segments, captures their deltas and chooses the timestamp of the new bases.
func (m *merger) openInputs(keep []ColumnKey) (err error) {
	columns, err := m.pinInputs(keep)
	if err != nil {
		return err
	}
	if m.schema, err = m.s.newSchema(m.start, columns); err != nil {
		return err
	}
	m.baseTS = m.ts
	for _, v := range m.views {
		if err := m.s.withDelta(v.g, func(d *delta) error { v.state = d.state(columns); return nil }); err != nil {
			return errors.Join(ErrBusy, err)
		}
		ts, err := v.state.resolvedTS(m.ts)
		if err != nil {
			return err
		}
		m.baseTS = min(m.baseTS, max(ts, v.g.ts))
	}
	if slices.ContainsFunc(m.views, func(v *view) bool { return v.g.ts > m.baseTS }) || !m.makesProgress() {
		return ErrBusy
	}
	return nil
}

func (m *merger) pinInputs(keep []ColumnKey) (columns []ColumnKey, err error) {
	m.s.mu.Lock()
	defer m.s.mu.Unlock()
	inputs, at := m.s.between(m.lower, m.upper), m.start
	for _, g := range inputs {
		if g.delta == nil || !bytes.Equal(g.start, at) {
			return nil, ErrBusy
		}
		at, m.collectedTS, m.used = g.end, max(m.collectedTS, g.collectedTS), max(m.used, g.used)
	}
	if !bytes.Equal(at, m.end) {
		return nil, ErrBusy
	}
	columns = slices.DeleteFunc(slices.Clone(inputs[0].order), func(c ColumnKey) bool {
		return keep != nil && !slices.Contains(keep, c) ||
			slices.ContainsFunc(inputs, func(g *segment) bool { return g.columns[c] == nil })
	})
	m.cached, m.smallRows = make([]bool, 1+len(columns)), inputs[0].smallRows
	for _, g := range inputs {
		v := m.s.newView(g, columns)
		m.views = append(m.views, v)
		for i, c := range v.allColumns() {
			m.cached[i] = m.cached[i] || c.isCached()
		}
	}
	return columns, nil
}

// makesProgress reports whether the merge has any effect. It has none if all entries would stay in the delta.
func (m *merger) makesProgress() bool {
	held := false
	for _, v := range m.views {
		for _, r := range v.state.runs {
			if slices.ContainsFunc(r.entries, func(e entry) bool { return !e.isLock() && e.ts <= m.baseTS }) {
				return true
			}
			held = held || len(r.entries) > 0
		}
	}
	return !held
}

// allColumns returns the key column followed by the view's columns.
func (v *view) allColumns() []*storedColumn { return append([]*storedColumn{v.g.keys}, v.columns...) }

// plan returns the blocks of the snapshot at the new timestamp.
func (m *merger) plan() (blocks []*Block, err error) {
	for _, v := range m.views {
		p := patcher{g: v.g, cache: m.s.cache, state: v.state, opts: committedAt(m.baseTS), withKeys: true}
		patches, err := p.patches(v.start, v.end)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, v.blocks(patches)...)
	}
	for _, b := range blocks {
		m.remaining += int64(b.Rows())
	}
	if m.remaining > int64(m.smallRows*m.s.opts.SegmentBlocks) {
		m.smallRows = 0
	}
	return blocks, nil
}

// write writes the outputs. Unchanged blocks are copied in their stored form. Consecutive other blocks are divided evenly into as
// few blocks as possible.
func (m *merger) write(blocks []*Block) (err error) {
	m.block.columns, m.block.encoder.preferDictionary = m.schema.newBuilders(), m.smallRows > 0
	m.block.models = make([]compress.TextModel, 1+len(m.schema.columns))
	m.buffers, m.copied = make([]Buffer, len(m.schema.columns)), make([]readBuffer, 1+len(m.schema.columns))
	if err := m.beginOutput(m.start); err != nil {
		return err
	}
	blockRows := cmp.Or(m.smallRows, m.schema.blockRows(m.s.opts.BlockRows))
	isCopied := func(b *Block) bool { return b.IsStored() && b.Rows() >= blockRows/2 }
	for len(blocks) > 0 && err == nil {
		n := 1
		if isCopied(blocks[0]) {
			err = m.copyBlock(blocks[0])
		} else {
			for n < len(blocks) && !isCopied(blocks[n]) {
				n++
			}
			err = m.rewrite(blocks[:n], blockRows)
		}
		blocks = blocks[n:]
	}
	if err != nil {
		return err
	}
	return m.finishOutput(m.end)
}

func (m *merger) copyBlock(b *Block) error {
	g, n := b.v.g, b.patch.block
	out := encodedBlock{rows: b.Rows(), prefix: int(g.blocks.Blocks[n].Prefix), marks: g.blocks.marks(n)}
	for i, c := range b.v.allColumns() {
		raw, err := c.readStored(n, &m.copied[i])
		if err != nil {
			m.s.fail(g, err)
			return err
		}
		place := c.blocks[n]
		place.length = int32(len(raw))
		out.columns, out.places = append(out.columns, raw), append(out.places, place)
	}
	return m.add(&out)
}

func (m *merger) rewrite(blocks []*Block, blockRows int) error {
	rows := 0
	for _, b := range blocks {
		rows += b.Rows()
	}
	count := (rows + blockRows - 1) / blockRows
	var keys kvbatch.Strings
	for _, b := range blocks {
		if err := m.loadKeys(b, &keys); err != nil {
			return err
		}
		for from := 0; from < b.Rows(); {
			size := (rows + count - 1) / count
			to := min(b.Rows(), from+size-m.block.keys.Len())
			if err := m.appendRows(b, &keys, from, to); err != nil {
				return err
			}
			if from = to; m.block.keys.Len() < size {
				continue
			}
			rows, count = rows-size, count-1
			if err := m.add(m.block.encode()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *merger) loadKeys(b *Block, keys *kvbatch.Strings) (err error) {
	var stored keyBlock
	if len(b.patch.copies) > 0 {
		if stored, err = b.v.g.keyBlock(m.s.cache, b.patch.block, false, &m.keyBuffer); err != nil {
			m.s.fail(b.v.g, err)
			return err
		}
	}
	keys.Reset()
	b.patch.walk(func(from, to int32) {
		for row := int(from); row < int(to); row++ {
			keys.Data = stored.appendKey(keys.Data, row)
			keys.End()
		}
	}, func(i int) { keys.Append(b.patch.keys[i].in(b.v.state.arena)) })
	return nil
}

// appendRows appends the rows [from, to) of a block to the block under construction.
func (m *merger) appendRows(b *Block, keys *kvbatch.Strings, from, to int) error {
	for row := from; row < to; row++ {
		m.block.keys.Append(keys.At(row))
	}
	var rows []int32
	if to-from < b.Rows() {
		rows = column.Ascending(to)[from:]
	}
	for i, builder := range m.block.columns {
		a, err := b.Column(i, &m.buffers[i])
		if err != nil {
			return err
		}
		builder.AppendRows(column.Plain(a, &m.buffers[i].Buffer, nil), rows)
	}
	err := m.schema.checkBlockSize(m.block.columns)
	if err != nil {
		m.s.fail(b.v.g, errTooLarge) // drop the segment, because its delta is too large to be attached again
	}
	return err
}

// add writes a block. It starts another output first if the current one is full and enough rows remain.
func (m *merger) add(block *encodedBlock) error {
	target := m.s.SegmentRows()
	if m.w.index.total >= target && m.remaining > target/2 || m.w.size >= 3*segmentBytesMax/2 {
		key := bytes.Clone(block.marks.At(0))
		if err := m.finishOutput(key); err != nil {
			return err
		}
		if err := m.beginOutput(key); err != nil {
			return err
		}
	}
	m.remaining -= int64(block.rows)
	if err := m.w.add(block); err != nil {
		return err
	}
	return m.pacer.Yield(m.ctx)
}

func (m *merger) beginOutput(start []byte) (err error) {
	m.outputStart = start
	m.w, err = m.newFileWriter(m.schema, true)
	return err
}

func (m *merger) finishOutput(end []byte) error {
	if err := m.w.finish(); err != nil {
		return err
	}
	for i, c := range m.w.file.columns {
		if !m.cached[i] {
			continue
		}
		if err := c.preload(m.s.cache); err != nil {
			return err
		}
	}
	g := &segment{
		keyRange: newKeyRange(m.outputStart, end), base: base{ts: m.baseTS, blocks: m.w.index, smallRows: m.smallRows},
		collectedTS: m.collectedTS, used: m.used,
	}
	g.addFile(m.w.file)
	m.outputs = append(m.outputs, g)
	return nil
}

// carryOver creates the delta of an output from the entries that its base does not include.
func (m *merger) carryOver(g *segment) (err error) {
	if g.delta, err = m.s.newDelta(g, m.schema); err != nil {
		return err
	}
	d := g.delta
	var changes []change
	for _, v := range m.views {
		var rows []int32
		for _, r := range v.state.runs {
			if r.locks == 0 && r.newest <= m.baseTS {
				continue
			}
			arena := v.state.arena
			for _, e := range r.entries[entriesBefore(r.entries, arena, g.start):entriesBefore(r.entries, arena, g.end)] {
				c := change{key: e.key.in(arena), kind: changeCommit, commitTS: e.ts, row: deleted}
				if e.isLock() {
					c.kind, c.startTS, c.commitTS, c.lock = changeLock, e.ts, 0, d.storeLock(e.lock.in(arena))
				} else if e.ts <= m.baseTS {
					continue
				}
				if e.row != deleted {
					c.row, rows = d.rows, append(rows, e.row)
					d.rows++
				}
				changes = append(changes, c)
			}
		}
		for i := 0; len(rows) > 0 && i < len(d.values); i++ {
			d.values[i].AppendRows(v.state.values[i], rows)
		}
	}
	return d.apply(changes)
}
