package txn

import (
	"cmp"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage/mvcc"
)

const defaultDeltaValueMin = 16 << 10

// deltaMin returns the length from which the values of mutations may be stored as deltas, or 0 if none of them may.
func (m *Manager) deltaMin(mutations []*kvrpcpb.Mutation) int {
	least := cmp.Or(m.opts.DeltaValueMin, defaultDeltaValueMin)
	large := slices.ContainsFunc(mutations, func(mu *kvrpcpb.Mutation) bool { return isLargePut(mu, least) })
	if !large {
		return 0
	}
	return least
}

func isLargePut(mu *kvrpcpb.Mutation, least int) bool {
	return mu.GetOp() == kvrpcpb.Op_Put && len(mu.GetValue()) >= least
}

// delta returns the value of a checked mutation as a delta, or nil if it is stored whole. Garbage collection relies on a delta's
// directly following the put whose base it uses. That holds if the transaction has read that put, because it commits above what it
// has read, and its lock keeps others out until then.
func (p *prewrite) delta(c *command, k *prewriteKey) (mvcc.Delta, error) {
	if !isLargePut(k.Mutation, p.deltaMin) || k.held || k.flushed || len(p.locked) > 0 {
		return nil, nil
	}
	v, ok, err := c.reader.NewestData(k.encoded, mvcc.TSMax)
	if !ok || !v.Exists() || v.CommitTS > max(p.req.StartVersion, p.req.ForUpdateTs) {
		return nil, err
	}
	d, err := c.reader.Delta(k.encoded, &v.Write, k.Value)
	if errors.Is(err, mvcc.ErrCorrupt) { // a whole value repairs the key
		return nil, nil
	}
	return d, err
}
