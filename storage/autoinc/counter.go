package autoinc

import (
	"slices"
	"time"

	"github.com/scree-db/scree/internal/invariants"
)

const (
	// SpareMax bounds the spare values of a table.
	SpareMax = 1000
	// BulkSpareMax replaces SpareMax while successive requests each advance the counter by bulkStep or more, as those of a load do.
	BulkSpareMax = 30_000
	bulkStep     = 256
	// demandWindow is the period over which demand is measured. A table has as many spare values as it has used in one.
	demandWindow = 5 * time.Second
)

// counter is an Owner's state for one table. Owner.mu guards it.
//
// Invariant: next <= end, and end is at most the stored counter, even if a write with an unknown outcome takes effect later.
type counter struct {
	table     int64
	next, end uint64 // the spare values
	// stored is the value of the Owner's last write. It is 0 before the first one, and once another writer has been noticed.
	stored uint64
	// schema is the version of the last request that a transaction has served. Requests with that version need no other.
	schema int64

	calls   []*call // in the order of their arrival, until they are answered
	working bool    // Owner.work is running
	// addsSpares is set if the last transaction that the worker has planned leaves spare values.
	addsSpares bool

	spareMax         uint64 // of the last request
	used, usedBefore uint64 // values in the current demandWindow, and in the previous one
	bulkSteps        int    // successive requests that have advanced the counter by bulkStep or more
}

// call is a request that waits for a transaction.
type call struct {
	Request
	abandoned bool
	done      chan struct{} // closed when first and err are set
	first     uint64
	err       error
}

// covers reports whether r can be served from memory.
func (c *counter) covers(r Request) bool {
	_, after, _ := r.apply(c.next)
	return c.stored != 0 && c.schema == r.Schema && after <= c.end
}

// serve applies a request that the spare values suffice for.
func (c *counter) serve(r Request) (uint64, error) {
	first, after, ok := r.apply(c.next)
	if !ok {
		return 0, ErrExhausted
	}
	if invariants.Enabled && after > c.end {
		invariants.Failf("table %d: values up to %d are served, but only those below %d are reserved", c.table, after, c.end)
	}
	if step := after - c.next; step > 0 {
		if c.bulkSteps++; step < bulkStep {
			c.bulkSteps = 0
		}
		c.next, c.used = after, c.used+min(step, BulkSpareMax)
	}
	return first, nil
}

// answer ends the first n calls, with err if that is not nil.
func (c *counter) answer(n int, err error) {
	for _, call := range c.calls[:n] {
		if call.err = err; err == nil && !call.abandoned {
			call.first, call.err = c.serve(call.Request)
		}
		close(call.done)
	}
	c.calls = slices.Delete(c.calls, 0, n)
}

// spareLimit returns how many spare values the counter may have.
func (c *counter) spareLimit() uint64 {
	switch {
	case c.used == 0 && c.usedBefore == 0:
		return 0
	case c.bulkSteps > 1:
		return min(c.spareMax, BulkSpareMax)
	}
	return min(c.spareMax, SpareMax)
}

// endAfter returns the end that the spare values should have once the counter is at next, with at most limit of them. It is the
// present end unless they are too many, or fewer than half of the demand.
func (c *counter) endAfter(next, limit uint64) uint64 {
	spare := min(max(c.used, c.usedBefore), limit, Limit-next)
	if next+spare/2 <= c.end && c.end <= next+limit {
		return c.end
	}
	return next + spare
}
