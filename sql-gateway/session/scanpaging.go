package session

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

// A scan whose rows pass through its DAG one by one may be abandoned after any of them. Its ranges are therefore read in pages, in
// scan order, each of which has more of the transaction's writes than the one before. The writes that are sent are so in proportion
// to the rows that are read, whatever was estimated. To the operators above, a page is like a region.

const (
	// The first page has up to firstPageBytes of writes, and each further one pageGrowth times as much, up to pageBytesMax. A
	// write counts as at least pageBytesPerWrite.
	firstPageBytes    = 32 << 10
	pageGrowth        = 4
	pageBytesMax      = dag.MaxWriteBytes / 2
	pageBytesPerWrite = 256
)

// needsPaging reports whether the ranges of req have more writes than a first page, and can be read in several.
func (r reader) needsPaging(txn *kvclient.Txn, req *planner.ReadRequest) bool {
	if txn.Len() == 0 || !r.e.expr.Enabled(optimization.OwnWritesPushdown) || !r.e.expr.Enabled(optimization.OwnWritesPaging) ||
		!passesRows(req.DAG) {
		return false
	}
	_, rest := cutAfterWrites(txn, req.Ranges, r.firstPageBytes(), scansBackward(req.DAG))
	return len(rest) > 0
}

func (r reader) firstPageBytes() int { return expr.Threshold(&r.e.expr, firstPageBytes, 1) }

// passesRows reports whether a DAG returns the rows of its scan as it reads them.
func passesRows(plan *tipb.DAGRequest) bool {
	return len(plan.Executors) > 0 && !slices.ContainsFunc(plan.Executors, func(e *tipb.Executor) bool {
		return e.TblScan == nil && e.IdxScan == nil && e.Selection == nil && e.Projection == nil && e.Limit == nil
	})
}

func scansBackward(plan *tipb.DAGRequest) bool {
	return plan.Executors[0].GetTblScan().GetDesc() || plan.Executors[0].GetIdxScan().GetDesc()
}

// cutAfterWrites divides ascending ranges into those that a scan reads first and the rest. The former have size bytes of writes at
// most, or a single write.
func cutAfterWrites(txn *kvclient.Txn, ranges []kvclient.KeyRange, size int, desc bool) (first, rest []kvclient.KeyRange) {
	var last []byte // the last write that fits
	for i := range ranges {
		if desc {
			i = len(ranges) - 1 - i
		}
		writes := txn.Writes
		if desc {
			writes = txn.WritesBackward
		}
		for key, val := range writes(ranges[i]) {
			switch size -= max(len(key)+len(val), pageBytesPerWrite); {
			case size >= 0 || last == nil:
				last = key
			case desc:
				rest, first = cutRanges(ranges, last)
				return first, rest
			default:
				return cutRanges(ranges, key)
			}
		}
	}
	return ranges, nil
}

// cutRanges divides ascending ranges into the keys below key, which lies in one of them, and the others.
func cutRanges(ranges []kvclient.KeyRange, key []byte) (below, from []kvclient.KeyRange) {
	at, found := slices.BinarySearchFunc(ranges, key, func(r kvclient.KeyRange, key []byte) int { return bytes.Compare(r.Start, key) })
	if found {
		return ranges[:at:at], ranges[at:]
	}
	below, from = slices.Clone(ranges[:at]), slices.Clone(ranges[at-1:])
	below[at-1].End, from[0].Start = key, key
	return below, from
}

// pageReader is the operator of a scan that is read in pages. Like a scan in the gateway, it uses the transaction's buffer while
// it is read.
type pageReader struct {
	r        reader
	ctx      context.Context // of the whole scan
	txn      *kvclient.Txn
	req      *planner.ReadRequest
	template distsql.Request
	rest     []kvclient.KeyRange
	size     int               // of the next page
	page     executor.Operator // nil: closed
}

func (r reader) readPages(ctx context.Context, txn *kvclient.Txn, req *planner.ReadRequest) (executor.Operator, error) {
	optimization.OwnWritesPaging.Applied()
	p := &pageReader{r: r, ctx: ctx, txn: txn, req: req, rest: req.Ranges, size: r.firstPageBytes()}
	p.template = *r.governedRequest(txn, req)
	if err := p.openNext(); err != nil {
		return nil, err
	}
	return p, nil
}

func (p *pageReader) openNext() (err error) {
	dreq := p.template
	dreq.Ranges, p.rest = cutAfterWrites(p.txn, p.rest, p.size, scansBackward(p.req.DAG))
	p.size = min(max(p.size, pageBytesPerWrite)*pageGrowth, pageBytesMax)
	var ok bool
	if dreq.Writes, ok = p.r.writesToSend(p.txn, dreq.Ranges, dag.MaxWriteBytes); ok {
		p.page, err = p.r.pushDown(p.ctx, &dreq, p.req.Stats)
	} else {
		p.page, err = p.r.readMerged(p.ctx, p.txn, p.req, dreq.Ranges)
	}
	return err
}

func (p *pageReader) Fields() []*tipb.FieldType { return p.req.Fields }

func (p *pageReader) Next(ctx context.Context) (executor.Batch, error) {
	for p.page != nil {
		b, err := p.page.Next(ctx)
		if !errors.Is(err, io.EOF) || len(p.rest) == 0 {
			return b, err
		}
		if err := p.Close(); err != nil {
			return executor.Batch{}, err
		}
		if err := p.openNext(); err != nil {
			return executor.Batch{}, err
		}
	}
	return executor.Batch{}, io.EOF
}

func (p *pageReader) Close() error {
	page := p.page
	if p.page = nil; page == nil {
		return nil
	}
	return page.Close()
}
