package session

import (
	"bytes"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// A scan of at most localScanRows rows in at most localScanRanges ranges merges buffered writes in the gateway, which takes a
	// request or two for each range.
	localScanRows   = 256
	localScanRanges = 4
	// writeBytesPerRow bounds the writes that are sent for each row that a scan is expected to read. It keeps a scan that stops
	// early from sending all writes of a large transaction.
	writeBytesPerRow = 4 << 10
	// minWriteBudget is the least budget of a scan that does not prefer the gateway.
	minWriteBudget = localScanRows * writeBytesPerRow
)

// writesToSend returns the transaction's buffered writes in ranges, in key order, for the stores to merge into their
// scans. ok is false if the gateway has to merge them, because they exceed budget bytes, cannot be read, or the optimization is
// disabled. Later changes to the buffer do not affect the result.
func (r reader) writesToSend(txn *kvclient.Txn, ranges []kvclient.KeyRange, budget int) (writes []dag.Write, ok bool) {
	if !r.e.expr.Enabled(optimization.OwnWritesPushdown) {
		budget = 0
	}
	size := 0
	for _, kr := range ranges {
		for key, val := range txn.Writes(kr) {
			if size += len(key) + len(val); size > budget || len(writes) == dag.MaxWrites {
				return nil, false
			}
			writes = append(writes, dag.Write{Key: key, Value: val})
		}
	}
	if len(writes) > 0 {
		optimization.OwnWritesPushdown.Applied()
	}
	return writes, txn.Err() == nil
}

// correctedWrites is writesToSend with the corrections of an index, which replace the writes of the same keys.
func (r reader) correctedWrites(
	txn *kvclient.Txn, req *planner.ReadRequest, corrections map[string][]byte,
) (writes []dag.Write, ok bool) {
	budget := r.writeBudget(req)
	for key, val := range corrections {
		budget -= len(key) + len(val)
	}
	if budget < 0 || !r.e.expr.Enabled(optimization.OwnWritesPushdown) {
		return nil, false
	}
	if writes, ok = r.writesToSend(txn, req.Ranges, budget); !ok || len(writes)+len(corrections) > dag.MaxWrites {
		return nil, false
	}
	writes = slices.DeleteFunc(writes, func(w dag.Write) bool {
		_, replaced := corrections[string(w.Key)]
		return replaced
	})
	for key, val := range corrections {
		writes = append(writes, dag.Write{Key: []byte(key), Value: val})
	}
	slices.SortFunc(writes, func(a, b dag.Write) int { return bytes.Compare(a.Key, b.Key) })
	return writes, true
}

// limitsGroups reports whether a plan needs only the first rows of each group of keys. Only the stores seek past the others.
func limitsGroups(plan *tipb.DAGRequest) bool {
	return len(plan.Executors) > 1 && len(plan.Executors[1].GetLimit().GetPartitionBy()) > 0
}

// writeBudget returns how many bytes of writes are worth sending with req.
func (r reader) writeBudget(req *planner.ReadRequest) int {
	switch {
	case !r.e.expr.Enabled(optimization.SizeThresholds) || len(req.Ranges) > localScanRanges:
		return dag.MaxWriteBytes
	case req.Scanned <= localScanRows && !filtersBelowLimit(req.DAG) && !limitsGroups(req.DAG):
		return 0
	}
	return int(min(max(req.Scanned*writeBytesPerRow, minWriteBudget), dag.MaxWriteBytes))
}

// filtersBelowLimit reports whether a plan scans until enough rows have passed a filter, which may take many more than estimated.
func filtersBelowLimit(plan *tipb.DAGRequest) bool {
	return plan.Executors[len(plan.Executors)-1].Limit != nil &&
		slices.ContainsFunc(plan.Executors, func(e *tipb.Executor) bool { return e.Selection != nil })
}
