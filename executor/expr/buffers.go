package expr

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/charge"
)

// Buffers charges the long strings that the expressions of one statement compute. Its workers share it. The zero value and nil
// charge nothing.
//
// A node keeps the buffer of its result for the next batch, and is dropped without notice. So the charge is the most that
// the buffers have had at one time, until Release. Subqueries and loops replace their nodes by compiling new ones. Compile
// therefore begins a new count, which the older nodes join when they are evaluated again.
type Buffers struct {
	// count identifies the current count among those of all Buffers. It is 0 while that has nothing.
	count atomic.Uint64

	rows RowAccount // takes the place of CoverRows, or is nil

	mu      sync.Mutex
	counted int
	// constants have been folded into the plan; see KeepConstants. rowsMax is that of ChargeRows.
	constants, rowsMax int
	keepsConstants     bool
	held               charge.Held
}

var counts atomic.Uint64

// bufferCharge is the part of a node in a count.
type bufferCharge struct {
	count uint64
	bytes int
}

// Init readies a zero or released Buffers. The caller must call Release.
func (b *Buffers) Init(a charge.Account) { b.held.Account = a }

// Release gives the charge back. Nothing is charged afterwards.
func (b *Buffers) Release() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.held.Release()
	b.held.Account, b.counted, b.constants, b.rowsMax, b.keepsConstants = nil, 0, 0, 0, false
	b.count.Store(0)
}

// KeepConstants says whether the results of FoldConst go into a plan, and so stay charged. No worker may be running.
func (b *Buffers) KeepConstants(keeps bool) { b.keepsConstants = keeps }

// noteConstant follows the folding of e into a value with a buffer of so many bytes, which replaces the arguments of e.
func (b *Buffers) noteConstant(e *tipb.Expr, bytes int) {
	if b == nil || !b.keepsConstants {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, a := range e.Children {
		b.constants = max(b.constants-len(a.Val), 0)
	}
	b.constants, b.counted = b.constants+bytes, 0
	b.count.Store(0)
}

// WideRow is the size of a row from which CoverRows is called.
const WideRow = 1 << 20

// ChargeRows makes CoverRows charge, but never more than so many bytes. That lets a statement read any row that has been stored. No
// worker may be running.
func (b *Buffers) ChargeRows(most int64) { b.rowsMax = int(most) }

// RowAccount is charged for batches of wide rows.
type RowAccount interface{ CoverRows(bytes int) error }

// ChargeRowsTo is ChargeRows for rows that another account takes.
func (b *Buffers) ChargeRowsTo(a RowAccount) { b.rows = a }

// CoverRows charges for a batch of wide rows, with the copies that it has on its way from a store to the client. The
// results of expressions are among those copies.
func (b *Buffers) CoverRows(bytes int) error {
	const copies = 4
	if b == nil {
		return nil
	} else if b.rows != nil {
		return b.rows.CoverRows(bytes)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.held.Cover(min(copies*bytes, b.rowsMax))
}

// recount begins a new count.
func (b *Buffers) recount() {
	if b == nil || b.count.Load() == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.counted = 0
	b.count.Store(0)
}

// cover raises the part of c to n bytes.
func (b *Buffers) cover(c *bufferCharge, n int) error {
	if n <= charge.Free || b == nil {
		return nil
	}
	return b.add(c, n)
}

func (b *Buffers) add(c *bufferCharge, n int) error {
	if n <= c.bytes && c.count == b.count.Load() {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.count.Load() == 0 {
		b.count.Store(counts.Add(1))
	}
	if count := b.count.Load(); c.count != count {
		*c = bufferCharge{count: count}
	}
	more := max(n-c.bytes, 0)
	if err := b.held.Cover(b.constants + b.counted + more); err != nil {
		return err
	}
	b.counted, c.bytes = b.counted+more, c.bytes+more
	return nil
}

// cover charges the result v for n bytes of strings, or for its buffer if that is larger.
func (c *Context) cover(v *vec, n int) error { return c.Buffers.cover(&v.charged, max(n, cap(v.data))) }

// reserve charges and allocates room for n more bytes in the result v.
func (c *Context) reserve(v *vec, n int) error {
	need := len(v.data) + n
	if need <= charge.Free {
		return nil
	} else if need <= cap(v.data) {
		return c.cover(v, need)
	}
	if len(v.data) > 0 { // more rows may follow
		need = max(need, min(cap(v.data)+cap(v.data)/2, maxBatchBytes))
	}
	if err := c.cover(v, need); err != nil {
		return err
	}
	v.data = append(slices.Grow([]byte(nil), need), v.data...)
	return nil
}

// bytesAt returns the length of the strings of v at some rows. A constant counts once.
func (v *vec) bytesAt(rows rowset) int {
	if v.kind != column.Bytes {
		return 0
	} else if len(v.data) <= charge.Free || v.isConst() || rows.sel == nil {
		return len(v.data)
	}
	n := 0
	for _, i := range rows.sel {
		n += int(v.offs[i+1] - v.offs[i])
	}
	return n
}

// coverResult charges a call for strings that are as long as its arguments, unless its type is too short for that. A function
// whose result may be much longer calls frame.reserve.
func (c *callNode) coverResult(rows rowset) error {
	n := 0
	for _, a := range c.a {
		n += a.bytesAt(rows)
	}
	if length := int(c.ft.Flen); n > charge.Free && length > 0 && c.ft.Tp != column.TypeJSON {
		const bytesPerChar = 4
		n = min(n, bytesPerChar*length*rows.len())
	}
	return c.ctx.cover(&c.res, n)
}

// reserve is called before a row function appends n bytes to its result.
func (f *frame) reserve(n int) error { return f.ctx.reserve(f.out, n) }
