package kvclient

import (
	"bytes"
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// memorySource is the mutationSource of a transaction that is all in its buffer. Only such a transaction may commit in one phase or
// by async commit. Beside the buffer, it needs four bytes for each key, and the requests in flight.
type memorySource struct{ buf *buffer }

func (m memorySource) prewrite(ctx context.Context, cm *committer) error {
	cm.chunk.init(m.buf)
	cm.keys, cm.locks, cm.life = len(cm.items), cm.countLocks(), lockTTL(m.buf.bytes)
	if cm.primary == nil {
		cm.primary = m.buf.entries[cm.items[max(cm.firstLock(cm.items), 0)]].key
	}
	keyBytes, shared := 0, false
	for _, i := range cm.items {
		e := &m.buf.entries[i]
		keyBytes += len(e.key)
		shared = shared || e.mutation() == kvrpcpb.Op_SharedLock
	}
	// The holders of a shared lock need distinct commit timestamps.
	cm.onePC = !cm.validates() && !shared && !cm.opts.alwaysPrepares()
	// Readers decide an async commit by its locks, so they would commit it although a check has failed or is still running.
	cm.checksKeys = cm.locks < cm.keys
	cm.async = cm.onePC && !cm.checksKeys && cm.keys <= asyncKeysMax && keyBytes <= asyncBytesMax
	bo := cm.c.newBackoff(cm.c.opts.WriteBudget)
	batches, err := cm.c.cut(ctx, bo, cm.buf, cm.items)
	if err == nil {
		err = cm.probe(ctx, bo, batches)
	}
	if err == nil {
		err = cm.chooseFloor(ctx, batches)
	}
	regions := make([]*Region, 0, 16)
	if err == nil {
		regions, err = cm.regionsForOnePhase(ctx, bo, batches, regions)
	}
	if err != nil {
		return err
	}
	cm.reportRegions(regions, batches)
	cm.storeValidates = !cm.onePC && haveOneLeader(regions)
	return cm.prewriteBatches(ctx, bo, cm.items, batches)
}

func (memorySource) commitLocks(ctx context.Context, cm *committer, commitTS uint64) error {
	priority, committed := kvrpcpb.CommandPri_Normal, cm.primary
	if cm.keys >= hugeTxn {
		priority = kvrpcpb.CommandPri_Low
	}
	if cm.async {
		committed = nil
	}
	return cm.eachLock(ctx, cm.c, committed, backgroundCommitRequest(cm.startTS, commitTS, priority))
}

func (memorySource) mayHoldLocks(cm *committer) bool {
	return cm.forUpdateTS != 0 || len(cm.written) > 0 || cm.prepared
}

// rollbackLocks leaves out the keys that an optimistic transaction cannot have locked, because each would get a rollback record.
// The primary gets one, so that readers can resolve the locks that this fails to remove.
func (m memorySource) rollbackLocks(ctx context.Context, cm *committer) error {
	locked := chunk{buf: m.buf, items: cm.items}
	if cm.forUpdateTS == 0 {
		written := make([]bool, len(m.buf.entries))
		for _, item := range slices.Concat(cm.written...) {
			written[item] = true
		}
		locked.items = slices.DeleteFunc(slices.Clone(cm.items), func(item int32) bool {
			return !written[item] && !bytes.Equal(m.buf.entries[item].key, cm.primary)
		})
	}
	return locked.eachLock(ctx, cm.c, nil, rollbackRequest(cm.startTS))
}

func (memorySource) inBackground(cm *committer, f func(context.Context) error) {
	cm.c.cleanUp(cm.startTS, cm.keys, f)
}
