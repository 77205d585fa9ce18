package coprocessor

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage/mvcc"
)

// errLookUpWithWrites rejects a plan that reads records outside the request's ranges, for which the request has no writes.
var errLookUpWithWrites = errors.New("IndexLookUp is not supported in a request with writes")

// DecodePlan decodes the plan of a DAG request, with or without writes.
func DecodePlan(req *coprocessor.Request) (*tipb.DAGRequest, error) {
	plan, _, err := dag.SplitWrites(req.Tp, req.Data)
	if err != nil {
		return nil, err
	}
	return DecodeDAG(plan)
}

// replacePlan returns the data of req with another plan and the same writes.
func replacePlan(req *coprocessor.Request, plan *tipb.DAGRequest) ([]byte, error) {
	_, writes, err := dag.SplitWrites(req.Tp, req.Data)
	if err != nil {
		return nil, err
	}
	data, err := plan.Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode DAG: %w", err)
	}
	return dag.JoinWrites(req.Tp, data, writes), nil
}

// decodeWrites returns the uncommitted writes that a request carries, in key order. All must lie in its ranges.
func decodeWrites(req *coprocessor.Request) ([]mvcc.Mutation, error) {
	_, data, err := dag.SplitWrites(req.Tp, req.Data)
	if err != nil {
		return nil, err
	}
	writes, err := dag.DecodeWrites[mvcc.Mutation](data)
	if err != nil {
		return nil, err
	}
	for i, w := range writes {
		if !covers(req.Ranges, w.Key) {
			return nil, fmt.Errorf("write %d is outside the request's key ranges", i)
		}
	}
	return writes, nil
}

// hasWrites reports whether the request's type allows writes.
func (r *dagRun) hasWrites() bool { return r.req.Tp == dag.RequestSelectWithWrites }

// searchWrites returns the index of the first write at or after key, and whether that write is to key.
func searchWrites(writes []mvcc.Mutation, key []byte) (int, bool) {
	return slices.BinarySearchFunc(writes, key, func(w mvcc.Mutation, key []byte) int { return bytes.Compare(w.Key, key) })
}

// writesWithin returns the writes in a range.
func writesWithin(writes []mvcc.Mutation, kr *coprocessor.KeyRange) []mvcc.Mutation {
	from, _ := searchWrites(writes, kr.Start)
	if writes = writes[from:]; len(kr.End) == 0 {
		return writes
	}
	to, _ := searchWrites(writes, kr.End)
	return writes[:to]
}

// writeMerger merges a transaction's writes into the scan of one range. It reads the scanner in batches, and is inactive once it
// has returned all writes and all pairs that it read ahead. The rest of the range is then read from the scanner directly.
type writeMerger struct {
	writes []mvcc.Mutation // not merged yet, ascending
	desc   bool
	ahead  kvbatch.Pairs // read from the scanner
	at     int           // index of the next pair in ahead
	ended  bool          // the scanner has no more pairs
}

// reset starts the merge of another range.
func (m *writeMerger) reset(writes []mvcc.Mutation, desc bool) {
	m.ahead.Reset()
	m.writes, m.desc, m.at, m.ended = writes, desc, 0, false
}

func (m *writeMerger) active() bool { return len(m.writes) > 0 || m.at < m.ahead.Len() || m.ended }

// next returns the next pair, valid until the following call. It reads at most readAhead pairs from scan at a time.
func (m *writeMerger) next(scan *mvcc.Scanner, readAhead int) (key, val []byte, ok bool, err error) {
	for {
		if m.at == m.ahead.Len() && !m.ended {
			m.ahead.Reset()
			more, err := scan.NextBatch(&m.ahead, readAhead)
			if err != nil {
				return nil, nil, false, err
			}
			m.at, m.ended = 0, !more
		}
		stored := m.at < m.ahead.Len()
		if !stored && len(m.writes) == 0 {
			return nil, nil, false, nil
		}
		order := 1
		if stored {
			order = m.compareToWrite(m.ahead.Keys.At(m.at))
		}
		if order <= 0 {
			m.at++
		}
		if order < 0 {
			return m.ahead.Keys.At(m.at - 1), m.ahead.Values.At(m.at - 1), true, nil
		}
		if w := m.pop(); w.Value != nil {
			return w.Key, w.Value, true, nil
		}
	}
}

// nextBatch is like mvcc.Scanner.NextBatch.
func (m *writeMerger) nextBatch(scan *mvcc.Scanner, b *kvbatch.Pairs, rows int) (more bool, err error) {
	for b.Len() < rows && !b.Full() {
		key, val, ok, err := m.next(scan, rows-b.Len())
		if err != nil || !ok {
			return false, err
		}
		b.Append(key, val)
	}
	return true, nil
}

// compareToWrite compares key with the next write in scan order. It is negative if key comes first or no write is left.
func (m *writeMerger) compareToWrite(key []byte) int {
	switch {
	case len(m.writes) == 0:
		return -1
	case m.desc:
		return bytes.Compare(m.writes[len(m.writes)-1].Key, key)
	}
	return bytes.Compare(key, m.writes[0].Key)
}

// pop removes and returns the next write in scan order.
func (m *writeMerger) pop() (w mvcc.Mutation) {
	if last := len(m.writes) - 1; m.desc {
		w, m.writes = m.writes[last], m.writes[:last]
	} else {
		w, m.writes = m.writes[0], m.writes[1:]
	}
	return w
}
