package executor

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/executor/lifetime"
	"github.com/scree-db/scree/internal/invariants"
)

// checkLifetimes enforces the lifetime rule of column.Batch for op and its consumer, if invariants are enabled. Otherwise it
// returns op.
func checkLifetimes(op Operator) Operator {
	guard := lifetime.NewGuard()
	if guard == nil {
		return op
	}
	c := lifetimeCheck{decorator: decorator{op}, guard: guard}
	if scan, ok := op.(Scan); ok {
		return &scanLifetimeCheck{lifetimeCheck: c, scan: scan}
	}
	return &c
}

// lifetimeCheck gives the consumer a copy of each batch, and overwrites it at the next call. A copy would hide a producer that
// changes its batch early, so that is checked too.
type lifetimeCheck struct {
	decorator
	guard           *lifetime.Guard
	originals, lent []arrow.Array // the columns of the current batch; nil if it is lasting
}

func (c *lifetimeCheck) Next(ctx context.Context) (Batch, error) {
	c.expire()
	b, err := c.Operator.Next(ctx)
	if err != nil || c.Lasting() {
		return b, err
	}
	return c.lend(b), nil
}

func (c *lifetimeCheck) lend(b Batch) Batch {
	c.originals, c.lent = slices.Clone(b.Cols), make([]arrow.Array, len(b.Cols))
	for i, a := range b.Cols {
		c.lent[i] = c.guard.Lend(a)
	}
	return Batch{Cols: c.lent, Sel: c.guard.LendRows(b.Sel), Rows: b.Rows}
}

func (c *lifetimeCheck) expire() {
	for i, a := range c.originals {
		if !lifetime.Unchanged(a, c.lent[i]) {
			invariants.Failf("column %d of a batch of %T has changed during its lifetime", i, undecorated(c.Operator))
		}
	}
	c.release()
}

func (c *lifetimeCheck) release() {
	c.guard.Expire()
	clear(c.lent)
	c.originals, c.lent = nil, nil
}

func (c *lifetimeCheck) Close() error {
	c.release()
	return c.Operator.Close()
}

// scanLifetimeCheck is a lifetimeCheck that also lends the columns that are loaded later.
type scanLifetimeCheck struct {
	lifetimeCheck
	scan Scan
	cols []arrow.Array // of the scan's batch, in which it sets what it loads
}

func (c *scanLifetimeCheck) NextRows(ctx context.Context) (Batch, error) {
	c.expire()
	b, err := c.scan.NextRows(ctx)
	if err != nil {
		return b, err
	}
	c.cols = b.Cols
	return c.lend(b), nil
}

func (c *scanLifetimeCheck) Load(col int, sel []int32) error {
	return c.loaded(col, c.scan.Load(col, sel))
}

func (c *scanLifetimeCheck) LoadEncoded(col int, sel []int32) error {
	return c.loaded(col, c.scan.LoadEncoded(col, sel))
}

// loaded lends a column that a load has set, unless that has failed.
func (c *scanLifetimeCheck) loaded(col int, err error) error {
	if err == nil {
		c.originals[col], c.lent[col] = c.cols[col], c.guard.Lend(c.cols[col])
	}
	return err
}
