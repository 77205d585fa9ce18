package coprocessor

import (
	"context"
	"sync"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/charge"
)

const (
	// wideRowCopies are a row's block, its pair, its column, and the batches on their way to the gateway.
	wideRowCopies = 6
	// wideRowShare is the part of the process's memory for values, 1/3, that the rows of one transaction are charged at most.
	wideRowShare = 3
)

// wideRows charges for scans of very wide rows. The requests of a transaction share one charge, which has a bound. So a statement
// can read any stored rows, from any number of regions, unless others hold the memory.
type wideRows struct {
	mu   sync.Mutex
	byTS map[uint64]*wideRowCharge
}

type wideRowCharge struct {
	values   *executor.Values
	requests int // guarded by wideRows.mu

	mu   sync.Mutex // held while a request waits for room
	held charge.Held
}

// find returns the charge of the requests at ts. joined is false for the first call of a request, which must then call leave.
func (w *wideRows) find(process *executor.Memory, ts uint64, joined bool) *wideRowCharge {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.byTS[ts]
	if c == nil {
		if w.byTS == nil {
			w.byTS = map[uint64]*wideRowCharge{}
		}
		c = &wideRowCharge{values: process.Query(0).Values()}
		w.byTS[ts] = c
	}
	if !joined {
		c.requests++
	}
	return c
}

// cover charges for a batch through an account of c.values.
func (c *wideRowCharge) cover(through charge.Account, bytes int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.held.Account = through
	return c.held.Cover(min(wideRowCopies*bytes, int(c.values.Ceiling()/wideRowShare)))
}

// heldByOthers returns the sum of the charges at other timestamps.
func (w *wideRows) heldByOthers(ts uint64) (bytes int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for at, c := range w.byTS {
		if at != ts {
			bytes += c.values.Used()
		}
	}
	return bytes
}

func (w *wideRows) leave(ts uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.byTS[ts]
	if c.requests--; c.requests == 0 {
		c.held.Release()
		delete(w.byTS, ts)
	}
}

// runValues is the charge.Account with which a request charges some values. It waits for room once the request has sent rows.
type runValues struct {
	*executor.Values
	ctx context.Context
	r   *dagRun
}

// Grow implements charge.Account.
func (v *runValues) Grow(n int64) error {
	err := v.Values.Grow(n)
	if err == nil || !v.r.hasSent.Load() {
		return err
	}
	defer v.r.e.opts.Scheduler.AddSlot()() // the holders of the memory need slots to finish
	return v.GrowPatiently(v.ctx, n)
}

// CoverRows implements expr.RowAccount.
func (v *runValues) CoverRows(bytes int) error {
	r := v.r
	c := r.e.wideRows.find(r.e.opts.Memory, r.view.opts.TS, r.hasWideRows.Swap(true))
	return c.cover(&runValues{c.values, v.ctx, r}, bytes)
}

// releaseValues gives back the charges for the values of a run.
func (r *dagRun) releaseValues() {
	r.env.Expr.Buffers.Release()
	if r.hasWideRows.Swap(false) {
		r.e.wideRows.leave(r.view.opts.TS)
	}
}
