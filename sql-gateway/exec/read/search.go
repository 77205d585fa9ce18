package read

import (
	"bytes"
	"context"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// A statement with range locks adds each read to its transaction.Search, before the read begins. Stores do not say how far a scan
// has come, so one that may stop early runs in the gateway.

// trackedRowsMax is the estimated number of rows up to which a scan runs in the gateway for that reason. A longer one locks all of
// its ranges.
const trackedRowsMax = 1 << 17

// LocksRanges implements exec.RangeLocker.
func (r *Reader) LocksRanges(t *schema.Table, role logical.Role) bool {
	return r.Search().Reference(t, role) != nil
}

// collect adds a read to the statement's search. If it returns a search, the read has to run in the gateway, through its Scan.
func (r *Reader) collect(ctx context.Context, req *exec.ReadRequest, mayTrack bool) (*transaction.TableSearch, error) {
	if r.isConsistentRead(req) {
		return nil, nil
	}
	if r.Search().ValidatesSource(req.Table, req.Role) {
		if err := r.Search().ValidateLater(ctx, req.Ranges...); err != nil {
			return nil, err
		}
	}
	search := r.Search().Reference(req.Table, req.Role)
	switch {
	case search == nil:
	case len(req.Records) > 0:
		for _, key := range req.Records {
			search.AddRow(key)
		}
	case req.LookedUp:
		for _, kr := range req.Ranges { // adjacent records share a range
			for key := kr.Start; bytes.Compare(key, kr.End) < 0; key = tablekey.PrefixNext(key) {
				search.AddRow(key)
			}
		}
	case search.PassesLocked() && (req.Index == nil || req.Index.Clustered):
	case mayTrack && req.Scanned <= trackedRowsMax && (search.KeepsRows() || req.StopsEarly && passesRows(req.DAG)) &&
		!limitsGroups(req.DAG):
		return search, nil
	case req.Scanned > largeReadRows || search.IsContended():
		return nil, search.LockFirst(ctx, req.Ranges)
	default:
		return nil, search.AddRanges(ctx, req.Ranges...)
	}
	return nil, nil
}
