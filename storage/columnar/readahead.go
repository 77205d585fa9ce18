package columnar

import "sync/atomic"

// readAhead overlaps the disk reads of a scan with its computation. When the scan reads a column from a file, the operating system
// is asked for the same column of the next blocks, also in other segments. Its own read-ahead cannot do that, because a file
// interleaves the columns.
//
// The window grows with the number of blocks that have been read, so a scan that stops early reads little in vain. A column that
// the scan needs in few blocks, because predicates reject the others, is not read ahead.
type readAhead struct {
	blocks  []*Block
	columns []columnProgress
}

// columnProgress is shared by the goroutines of a scan.
type columnProgress struct {
	loads     atomic.Int32
	requested atomic.Int32 // no block before this position is requested again
}

const (
	// The window has readAheadGrowth blocks for each that was loaded, up to readAheadBlocksMax.
	readAheadGrowth    = 8
	readAheadBlocksMax = 128
	// A column is sparse if fewer than 1/sparseLoads of the blocks so far have loaded it.
	sparseLoads = 4
)

// ReadAhead declares that a scan reads blocks in about the given order. They must have the same columns, and none may have been
// read.
func ReadAhead(blocks []*Block) {
	if len(blocks) < 2 {
		return
	}
	r := &readAhead{blocks: blocks, columns: make([]columnProgress, len(blocks[0].v.columns))}
	for i, b := range blocks {
		b.ahead, b.position = r, int32(i)
	}
}

// noteLoad is called before b loads a column of its base.
func (r *readAhead) noteLoad(b *Block, col int) {
	if r == nil {
		return
	}
	p := &r.columns[col]
	loads := p.loads.Add(1)
	if loads*sparseLoads < b.position || b.isCached(col) {
		return
	}
	window, requested := min(loads*readAheadGrowth, readAheadBlocksMax), p.requested.Load()
	from, to := max(requested, b.position), min(b.position+window, int32(len(r.blocks)))
	if from < to && from-b.position <= window/2 && p.requested.CompareAndSwap(requested, to) {
		prefetch(r.blocks[from:to], col)
	}
}

func (b *Block) isCached(col int) bool {
	c := b.v.columns[col]
	return c.extents[c.blocks[b.patch.block].extent].slot.Load() != nil
}

// prefetch requests a column of those blocks that read it from a file. Adjacent blocks of an extent share a request.
func prefetch(blocks []*Block, col int) {
	var (
		pending    *extent
		file       *segmentFile
		start, end int64
	)
	request := func() {
		if pending != nil {
			_ = file.file.Prefetch(start, end-start) // only a hint: the read itself reports a failure
		}
	}
	for _, b := range blocks {
		if len(b.patch.copies) == 0 && !b.IsStored() || b.isCached(col) {
			continue
		}
		c := b.v.columns[col]
		at := &c.blocks[b.patch.block]
		if e := &c.extents[at.extent]; e != pending || at.offset != end {
			request()
			pending, file, start = e, c.file, at.offset
		}
		end = at.offset + int64(at.length)
	}
	request()
}
