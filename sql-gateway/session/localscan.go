package session

import (
	"context"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

// pairIterator iterates over the key-value pairs that a scan in the gateway reads.
type pairIterator interface {
	executor.KVIterator
	Close()
}

// readLocally runs a pushed-down DAG in the gateway instead of on the stores. open returns the input of the DAG's scan.
func (r reader) readLocally(req *planner.ReadRequest, open func(desc bool) pairIterator) (executor.Operator, error) {
	root := req.DAG.RootExecutor
	if root == nil {
		var err error
		if root, err = executor.Tree(req.DAG.Executors); err != nil {
			return nil, err
		}
	}
	if uncounted := open; !req.LookedUp {
		open = func(desc bool) pairIterator { return &examinedPairs{uncounted(desc), r.e.tallyOf(req.Table)} }
	}
	env := r.e.env
	env.Sorted = nil   // a TopN here stands for that of a store, and is repeated above
	env.Partial = true // the parent operators expect partial aggregates, as from a store
	leaf := executor.WithGiven(req.Given, func(scan *tipb.Executor) (executor.Operator, error) { return r.localScan(scan, open) })
	op, err := executor.BuildOutput(root, req.DAG.OutputOffsets, leaf, &env)
	if err != nil {
		return nil, err
	}
	return selectColumns(op, req.DAG.OutputOffsets, req.Fields), nil
}

// examinedPairs counts the pairs of a scan as examined rows.
type examinedPairs struct {
	pairIterator
	tally *distsql.Tally
}

// Next implements executor.KVIterator.
func (p *examinedPairs) Next() (key, val []byte, ok bool, err error) {
	if key, val, ok, err = p.pairIterator.Next(); ok {
		p.tally.Examine(1)
	}
	return key, val, ok, err
}

// localScan builds the table scan or index scan at the leaf of a DAG.
func (r reader) localScan(scan *tipb.Executor, open func(desc bool) pairIterator) (executor.Operator, error) {
	switch {
	case scan.TblScan != nil:
		kv := open(scan.TblScan.Desc)
		op, err := executor.NewTableScan(scan.TblScan, kv, &r.e.expr)
		return closeWith(op, kv.Close), err
	case scan.IdxScan != nil:
		kv := open(scan.IdxScan.Desc)
		op, err := executor.NewIndexScan(scan.IdxScan, kv, &r.e.expr)
		return closeWith(op, kv.Close), err
	default:
		return nil, errNotSupported("pushed executor %s over a transaction's own writes", scan.Tp)
	}
}

// rangeIterator scans a list of key ranges in sequence, through the transaction's view of the data.
type rangeIterator struct {
	ctx    context.Context
	txn    *kvclient.Txn
	ranges []kvclient.KeyRange
	desc   bool
	cur    kvclient.Iterator
}

// Next implements executor.KVIterator.
func (c *rangeIterator) Next() (key, val []byte, ok bool, err error) {
	for {
		if c.cur == nil {
			if len(c.ranges) == 0 {
				return nil, nil, false, nil
			}
			c.cur = c.txn.Scan(c.ctx, c.pop(), c.desc)
		}
		if key, val, ok, err = c.cur.Next(); ok || err != nil {
			return key, val, ok, err
		}
		c.Close()
	}
}

// pop removes and returns the next range in scan order.
func (c *rangeIterator) pop() (r kvclient.KeyRange) {
	if c.desc {
		last := len(c.ranges) - 1
		r, c.ranges = c.ranges[last], c.ranges[:last]
		return r
	}
	r, c.ranges = c.ranges[0], c.ranges[1:]
	return r
}

// Close closes the scan of the current range.
func (c *rangeIterator) Close() {
	if c.cur != nil {
		c.cur.Close()
		c.cur = nil
	}
}

// closeWith wraps op so that closing it also calls the function also. It returns nil if op is nil.
func closeWith(op executor.Operator, also func()) executor.Operator {
	if op == nil {
		return nil
	}
	return &closeHook{op, also}
}

type closeHook struct {
	executor.Operator
	also func()
}

func (c *closeHook) Close() error {
	c.also()
	return c.Operator.Close()
}

// selectColumns wraps op so that it returns only the columns at a DAG's output offsets.
func selectColumns(op executor.Operator, offsets []uint32, fields []*tipb.FieldType) executor.Operator {
	return &columnSelector{Operator: op, offsets: offsets, fields: fields}
}

type columnSelector struct {
	executor.Operator
	offsets []uint32
	fields  []*tipb.FieldType
	cols    []arrow.Array
}

func (p *columnSelector) Fields() []*tipb.FieldType { return p.fields }

func (p *columnSelector) Next(ctx context.Context) (executor.Batch, error) {
	b, err := p.Operator.Next(ctx)
	if err != nil {
		return b, err
	}
	p.cols = p.cols[:0]
	for _, o := range p.offsets {
		if int(o) >= len(b.Cols) {
			return b, io.ErrUnexpectedEOF
		}
		p.cols = append(p.cols, b.Cols[o])
	}
	b.Cols = p.cols
	return b, nil
}
