package distsql

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/kvclient"
)

// writesRefusal is the other_error of a store that predates dag.RequestSelectWithWrites.
const writesRefusal = "request type 903 has no batches"

var errWritesRefused = errors.New("the store does not accept a transaction's writes")

// withWrites wraps call so that each attempt carries the writes in its ranges, which shrink when an interrupted task resumes.
func (s *selector) withWrites(call kvclient.Call) kvclient.Call {
	if len(s.req.Writes) == 0 {
		return call
	}
	return func(ctx context.Context, st kvclient.Store, req *coprocessor.Request) (*coprocessor.Response, bool, error) {
		// Each write lies in one of the scan's ranges, and a task has all of those between its first key and its last.
		writes := writesWithin(s.req.Writes, req.Ranges[0].Start, req.Ranges[len(req.Ranges)-1].End)
		if len(writes) == 0 {
			return call(ctx, st, req)
		}
		wrapped := *req
		wrapped.Tp, wrapped.Data = dag.RequestSelectWithWrites, dag.EncodeWithWrites(req.Data, writes)
		resp, delivered, err := call(ctx, st, &wrapped)
		if err == nil && resp.OtherError == writesRefusal {
			return nil, false, kvclient.Permanent(errWritesRefused)
		}
		return resp, delivered, err
	}
}

// writesWithin returns the writes in [start, end). An empty end is unbounded.
func writesWithin(writes []dag.Write, start, end []byte) []dag.Write {
	compare := func(w dag.Write, key []byte) int { return bytes.Compare(w.Key, key) }
	from, _ := slices.BinarySearchFunc(writes, start, compare)
	if writes = writes[from:]; len(end) == 0 {
		return writes
	}
	to, _ := slices.BinarySearchFunc(writes, end, compare)
	return writes[:to]
}

// mergeLocally runs the plan over ranges in the gateway, after a store has refused the writes.
func (s *selector) mergeLocally(ranges []*coprocessor.KeyRange, out *stream) error {
	x := s.taskExpr()
	return s.runLocally(s.req.DAG.Executors, x, out, func(scan *tipb.Executor) (executor.Operator, error) {
		pairs := &mergedScan{s: s, ranges: ranges, desc: scan.GetTblScan().GetDesc() || scan.GetIdxScan().GetDesc()}
		switch {
		case scan.TblScan != nil:
			return executor.NewTableScan(scan.TblScan, pairs, x)
		case scan.IdxScan != nil:
			return executor.NewIndexScan(scan.IdxScan, pairs, x)
		}
		return nil, fmt.Errorf("executor %s is not supported over a transaction's own writes", scan.Tp)
	})
}

// mergedScan iterates over ranges of the snapshot with the request's writes applied. Unlike kvclient.Txn.Scan, it does not touch
// the transaction's buffer, which belongs to another goroutine.
type mergedScan struct {
	s      *selector
	ranges []*coprocessor.KeyRange // not opened yet, ascending
	desc   bool

	stored   kvclient.Iterator // of the open range; nil after its last pair
	key, val []byte            // the next stored pair; key is nil if it has not been read
	writes   []dag.Write       // of the open range, ascending
}

// Next implements executor.KVIterator.
func (m *mergedScan) Next() (key, val []byte, ok bool, err error) {
	for {
		if err := m.peek(); err != nil {
			return nil, nil, false, err
		}
		switch {
		case len(m.writes) > 0 && !m.storedIsNext():
			w := pop(&m.writes, m.desc)
			if bytes.Equal(w.Key, m.key) {
				m.key = nil
			}
			if w.Value != nil {
				return w.Key, w.Value, true, nil
			}
		case m.key != nil:
			key, m.key = m.key, nil
			return key, m.val, true, nil
		case len(m.ranges) == 0:
			return nil, nil, false, nil
		default:
			kr := pop(&m.ranges, m.desc)
			m.stored = m.s.snap.Scan(m.s.ctx, kvclient.KeyRange{Start: kr.Start, End: kr.End}, m.desc)
			m.writes = writesWithin(m.s.req.Writes, kr.Start, kr.End)
		}
	}
}

// peek reads the next stored pair of the open range, unless it has been read.
func (m *mergedScan) peek() error {
	if m.key != nil || m.stored == nil {
		return nil
	}
	key, val, ok, err := m.stored.Next()
	if ok {
		m.key, m.val = key, val
	} else {
		m.stored.Close()
		m.stored = nil
	}
	return err
}

// storedIsNext reports whether a stored pair precedes the next write in scan order.
func (m *mergedScan) storedIsNext() bool {
	switch {
	case m.key == nil:
		return false
	case m.desc:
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
