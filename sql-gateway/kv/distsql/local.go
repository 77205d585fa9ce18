package distsql

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/storage/kvclient"
)

// SelectLocally runs the DAG of req in the gateway, as a store would. Its scan reads pairs, which must be in the order that
// ScansBackward reports, and are closed with the result. It uses DAG, Prepared, Given, Fields, Env, Tally, LookedUp and Paced.
func SelectLocally(req *Request, pairs kvclient.Iterator) (executor.Operator, error) {
	if !req.LookedUp {
		pairs = &examinedPairs{pairs, req.Tally}
	}
	if req.Paced {
		pairs = newPacedPairs(pairs, req.DAG)
	}
	op, err := openLocally(req, pairs)
	if err != nil {
		pairs.Close()
		return nil, err
	}
	op.pairs = pairs
	return op, nil
}

// openLocally builds the operators of the DAG over pairs, or resets those of an earlier request.
func openLocally(req *Request, pairs kvclient.Iterator) (*localOperator, error) {
	p, x := req.prepared(), req.Env.Expr
	if p == nil {
		p = &Prepared{dag: req.DAG}
	}
	return buildLocally(req, p, func(scan *tipb.Executor) (executor.Operator, error) { return p.pool.Scan(scan, pairs, x, newScan) })
}

// ScansBackward reports whether the scan of a DAG reads its keys in descending order.
func ScansBackward(plan *tipb.DAGRequest) bool {
	return slices.ContainsFunc(plan.Executors, func(e *tipb.Executor) bool { return e.TblScan.GetDesc() || e.IdxScan.GetDesc() })
}

// buildLocally builds the executors of plan, whose list ends like that of req. leaf builds the scan.
func buildLocally(
	req *Request, plan *Prepared, leaf func(*tipb.Executor) (executor.Operator, error),
) (_ *localOperator, err error) {
	root := plan.root
	if root == nil {
		if root, err = executor.Tree(plan.dag.Executors); err != nil {
			return nil, err
		}
	}
	op := &localOperator{env: *req.Env, offsets: req.DAG.OutputOffsets, fields: req.Fields}
	op.env.Sorted = nil   // a TopN here stands for that of a store, and is repeated above
	op.env.Partial = true // the parent operators expect partial aggregates, as from a store
	if op.Operator, err = plan.pool.Build(root, op.offsets, executor.WithGiven(req.Given, leaf), &op.env); err != nil {
		return nil, err
	}
	return op, nil
}

// newScan builds the table scan or index scan at the leaf of a DAG.
func newScan(scan *tipb.Executor, pairs executor.KVIterator, x *expr.Context) (executor.ResumableScan, error) {
	switch {
	case scan.TblScan != nil:
		return executor.NewTableScan(scan.TblScan, pairs, x)
	case scan.IdxScan != nil:
		return executor.NewIndexScan(scan.IdxScan, pairs, x)
	}
	return nil, fmt.Errorf("executor %s cannot run in the gateway", scan.Tp)
}

// localOperator returns the columns at a DAG's output offsets.
type localOperator struct {
	executor.Operator
	pairs   kvclient.Iterator // nil if the leaf is not a scan
	env     executor.Env
	offsets []uint32
	fields  []*tipb.FieldType
	cols    []arrow.Array
}

func (o *localOperator) Fields() []*tipb.FieldType { return o.fields }

func (o *localOperator) Next(ctx context.Context) (executor.Batch, error) {
	b, err := o.Operator.Next(ctx)
	if err != nil {
		return b, err
	}
	o.cols = o.cols[:0]
	for _, at := range o.offsets {
		o.cols = append(o.cols, b.Cols[at])
	}
	b.Cols = o.cols
	return b, nil
}

func (o *localOperator) Close() error {
	err := o.Operator.Close()
	if o.pairs != nil {
		o.pairs.Close()
	}
	return err
}

// examinedPairs counts the pairs of a scan as examined rows.
type examinedPairs struct {
	kvclient.Iterator
	tally *Tally
}

func (p *examinedPairs) Next() (key, val []byte, ok bool, err error) {
	if key, val, ok, err = p.Iterator.Next(); ok {
		p.tally.Examine(1)
	}
	return key, val, ok, err
}

// pacedPairs gives a scan no more pairs than its limit needs, as long as all of them pass. After that it reads ahead by a fraction
// of what has been read.
type pacedPairs struct {
	kvclient.Iterator
	limit, read uint64
}

// readAheadShare is that fraction, 1/8.
const readAheadShare = 8

func newPacedPairs(pairs kvclient.Iterator, plan *tipb.DAGRequest) *pacedPairs {
	p := &pacedPairs{Iterator: pairs}
	if i := slices.IndexFunc(plan.Executors, func(e *tipb.Executor) bool { return e.Limit != nil }); i >= 0 {
		p.limit = plan.Executors[i].Limit.Limit
	}
	return p
}

// NextBatch implements executor.BatchIterator.
func (p *pacedPairs) NextBatch(b *kvbatch.Pairs, rows int) (more bool, err error) {
	n := p.limit - p.read
	if p.read >= p.limit {
		n = max(1, (p.read-p.limit)/readAheadShare)
	}
	for ; n > 0 && b.Len() < rows && !b.Full(); n, p.read = n-1, p.read+1 {
		key, val, ok, err := p.Next()
		if err != nil || !ok {
			return false, err
		}
		b.Append(key, val)
	}
	return true, nil
}

// Scanner is a snapshot or a transaction.
type Scanner interface {
	Scan(ctx context.Context, r kvclient.KeyRange, reverse bool) kvclient.Iterator
}

// ScanRanges iterates over ascending ranges, or backward from the end of the last one. It opens each range when it gets there.
func ScanRanges(ctx context.Context, from Scanner, ranges []kvclient.KeyRange, desc bool) kvclient.Iterator {
	return &rangeIterator{ctx: ctx, from: from, ranges: ranges, desc: desc}
}

type rangeIterator struct {
	ctx    context.Context
	from   Scanner
	ranges []kvclient.KeyRange // not opened yet
	desc   bool
	open   kvclient.Iterator // nil between ranges
}

func (it *rangeIterator) Next() (key, val []byte, ok bool, err error) {
	for {
		if it.open == nil {
			if len(it.ranges) == 0 {
				return nil, nil, false, nil
			}
			it.open = it.from.Scan(it.ctx, pop(&it.ranges, it.desc), it.desc)
		}
		if key, val, ok, err = it.open.Next(); ok || err != nil {
			return key, val, ok, err
		}
		it.Close()
	}
}

func (it *rangeIterator) Close() {
	if it.open != nil {
		it.open.Close()
		it.open = nil
	}
}

// Merge returns the pairs of stored with ascending writes applied, as a store applies Request.Writes. desc is the order of stored.
func Merge(stored kvclient.Iterator, writes []dag.Write, desc bool) kvclient.Iterator {
	if len(writes) == 0 {
		return stored
	}
	return &mergeIterator{Iterator: stored, writes: writes, desc: desc}
}

type mergeIterator struct {
	kvclient.Iterator
	writes []dag.Write // not applied yet
	desc   bool

	key, val      []byte // the next stored pair, if peeked
	peeked, ended bool
}

func (m *mergeIterator) Next() (key, val []byte, ok bool, err error) {
	for {
		if !m.peeked && !m.ended {
			if m.key, m.val, m.peeked, err = m.Iterator.Next(); err != nil {
				return nil, nil, false, err
			}
			m.ended = !m.peeked
		}
		if len(m.writes) == 0 || m.peeked && m.storedIsNext() {
			ok, m.peeked = m.peeked, false
			return m.key, m.val, ok, nil
		}
		w := pop(&m.writes, m.desc)
		m.peeked = m.peeked && !bytes.Equal(m.key, w.Key)
		if w.Value != nil {
			return w.Key, w.Value, true, nil
		}
	}
}

// storedIsNext reports whether the peeked pair precedes the next write in scan order.
func (m *mergeIterator) storedIsNext() bool {
	if m.desc {
		return bytes.Compare(m.key, m.writes[len(m.writes)-1].Key) > 0
	}
	return bytes.Compare(m.key, m.writes[0].Key) < 0
}

// pop removes and returns the first element of a list, or the last one.
func pop[T any](list *[]T, last bool) T {
	s := *list
	if last {
		*list = s[:len(s)-1]
		return s[len(s)-1]
	}
	*list = s[1:]
	return s[0]
}
