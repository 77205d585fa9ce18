package kvclient

import (
	"context"
	"math"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// probe looks for locks in the way of a huge impatient transaction before its prewrite, and fails like that. One locked key would
// otherwise cost the prewrite and the rollback of all others, and the next attempt would wait for that rollback.
func (cm *committer) probe(ctx context.Context, bo *Backoff, batches []itemBatch) error {
	if !cm.impatient || cm.forUpdateTS != 0 || cm.keys < hugeTxn {
		return nil
	}
	return cm.c.sendBatches(ctx, bo, batches, cm.probeBatch)
}

// probeBatch examines only the first locks in the span of a batch, and does not wait for a write that is in progress there, which
// may be of other keys. The prewrite finds any locks that it misses.
func (cm *committer) probeBatch(ctx context.Context, bo *Backoff, b itemBatch) error {
	var span KeyRange
	span.extend(cm.buf.entries[b.items[0]].key, cm.buf.entries[b.items[len(b.items)-1]].key)
	for since := cm.c.opts.Now(); ; {
		found, _, err := cm.c.scanLocks(ctx, cm.c.newBackoff(0), math.MaxUint64, span)
		locks := slices.DeleteFunc(eachHolder(found), func(l *kvrpcpb.LockInfo) bool {
			return l.LockVersion == cm.startTS || cm.buf.get(l.Key) == nil
		})
		if err != nil || len(locks) == 0 {
			return ctx.Err() // the prewrite retries or reports other errors
		}
		if err := cm.c.resolveForWrite(ctx, bo, locks, since, cm.blockedMax); err != nil {
			return err
		}
	}
}
