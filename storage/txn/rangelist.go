package txn

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage"
)

// A response to storage.OpListRanges ends with the lock that reaches one of these bounds. Commands wait while it is collected.
const listedRangesMax, listedBytesMax = 1024, 1 << 20

// listRanges serves storage.OpListRanges.
func (m *Manager) listRanges(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest, ranges []storage.ReadRange,
) (*kvrpcpb.PessimisticLockResponse, error) {
	at, err := m.leadershipOver(ctx, RegionOf(req.Context), ranges)
	if err != nil {
		return nil, err
	}
	held, err := m.rangeLocks.list(at, ranges[0], req.StartVersion, req.PrimaryLock)
	if err != nil {
		return nil, err
	}
	resp := &kvrpcpb.PessimisticLockResponse{}
	for _, h := range held {
		resp.Errors = append(resp.Errors, &kvrpcpb.KeyError{Locked: h.Info()})
	}
	return resp, nil
}

// list returns a page of the locks within r, ordered by transaction and key. It begins at fromKey of the transaction fromTxn.
func (t *rangeTable) list(
	at leadership, r storage.ReadRange, fromTxn uint64, fromKey []byte,
) (page []storage.HeldRange, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	region, stale := t.of(at)
	if stale {
		return nil, staleCommand(at.region)
	}
	size := 0
	hasRoom := func() bool { return len(page) < listedRangesMax && size < listedBytesMax }
	byTxn := func(a, b *rangeHolder) int { return cmp.Compare(a.txn, b.txn) }
	for _, h := range slices.SortedFunc(slices.Values(region.all()), byTxn) {
		from := r.Start
		if h.txn == fromTxn {
			from = storage.MaxKey(from, fromKey)
		}
		if h.txn < fromTxn || bytes.Compare(from, r.End) >= 0 || !hasRoom() {
			continue
		}
		h.tree.Enumerate(from, r.End, func(start, end []byte, s rangeState) bool {
			page = append(page, storage.HeldRange{Txn: h.txn, Start: bytes.Clone(start), End: bytes.Clone(end), Mode: s.mode})
			size += len(start) + len(end)
			return hasRoom()
		})
	}
	return page, nil
}
