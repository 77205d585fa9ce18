package read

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

// needsPaging reports whether the ranges have more buffered writes than a first page, and can be read in several.
func (s *scan) needsPaging() bool {
	if s.budget <= 0 || s.overlay.txn.Len() == 0 || !s.r.enabled(optimization.OwnWritesPaging) || !passesRows(s.req.DAG) {
		return false
	}
	_, rest := cutAfterWrites(s.overlay.txn, s.req.Ranges, s.firstPageBytes(), distsql.ScansBackward(s.req.DAG))
	return len(rest) > 0
}

func (s *scan) firstPageBytes() int { return expr.Threshold(s.r.Exec.Expr, firstPageBytes, 1) }

// cutAfterWrites divides ascending ranges into those that a scan reads first and the rest. The former have size bytes of writes at
// most, or a single write.
func cutAfterWrites(txn *kvclient.Txn, ranges []kvclient.KeyRange, size int, desc bool) (first, rest []kvclient.KeyRange) {
	var last []byte // the last write that fits
	for i := range ranges {
		if desc {
			i = len(ranges) - 1 - i
		}
		writes := txn.Internal().Writes
		if desc {
			writes = txn.Internal().WritesBackward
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
	scan
	ctx  context.Context // of the whole scan
	rest []kvclient.KeyRange
	size int               // of the next page
	page executor.Operator // nil: closed
}

func readPages(ctx context.Context, s scan) (executor.Operator, error) {
	optimization.OwnWritesPaging.Applied()
	s.budget = dag.MaxWriteBytes // the size of a page takes its place
	p := &pageReader{scan: s, ctx: ctx, rest: s.req.Ranges, size: s.firstPageBytes()}
	if err := p.openNext(); err != nil {
		return nil, err
	}
	return p, nil
}

func (p *pageReader) openNext() (err error) {
	var ranges []kvclient.KeyRange
	ranges, p.rest = cutAfterWrites(p.overlay.txn, p.rest, p.size, distsql.ScansBackward(p.req.DAG))
	p.size = min(max(p.size, pageBytesPerWrite)*pageGrowth, pageBytesMax)
	p.page, err = p.open(p.ctx, ranges)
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
