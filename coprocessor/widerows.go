package coprocessor

import (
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
	held     charge.Held
	requests int
}

// cover charges for a batch of a request at ts. joined is false for its first one, and the request must then call leave.
func (w *wideRows) cover(process *executor.Memory, ts uint64, joined bool, bytes int) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.byTS[ts]
	if c == nil {
		if w.byTS == nil {
			w.byTS = map[uint64]*wideRowCharge{}
		}
		c = &wideRowCharge{held: charge.Held{Account: process.Query(0).Values()}}
		w.byTS[ts] = c
	}
	if !joined {
		c.requests++
	}
	return c.held.Cover(min(wideRowCopies*bytes, int(process.Values().Ceiling()/wideRowShare)))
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

// CoverRows implements expr.RowAccount.
func (r *dagRun) CoverRows(bytes int) error {
	return r.e.wideRows.cover(r.e.opts.Memory, r.view.opts.TS, r.hasWideRows.Swap(true), bytes)
}

// releaseValues gives back the charges for the values of a run.
func (r *dagRun) releaseValues() {
	r.env.Expr.Buffers.Release()
	if r.hasWideRows.Swap(false) {
		r.e.wideRows.leave(r.view.opts.TS)
	}
}
