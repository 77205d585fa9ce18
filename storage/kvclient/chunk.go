package kvclient

import (
	"bytes"
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// chunk is the mutations of a buffer in key order: all of a small transaction, a part of a spilled one, or one generation of a bulk
// write. The buffer does not change any more.
type chunk struct {
	buf   *buffer
	items []int32  // entry numbers
	item  [1]int32 // room for one
}

func (ch *chunk) init(buf *buffer) {
	ch.buf, ch.items = buf, slices.Grow(ch.item[:0], len(buf.entries))
	for _, i := range buf.order() {
		if buf.entries[i].mutation() != absent {
			ch.items = append(ch.items, i)
		}
	}
}

// leavesLock reports whether the prewrite of an item writes a lock.
func (ch *chunk) leavesLock(item int32) bool {
	return ch.buf.entries[item].op != kvrpcpb.Op_CheckNotExists
}

// firstLock returns the position of the first of items that leaves a lock, or -1.
func (ch *chunk) firstLock(items []int32) int { return slices.IndexFunc(items, ch.leavesLock) }

func (ch *chunk) countLocks() (n int) {
	for _, i := range ch.items {
		if ch.leavesLock(i) {
			n++
		}
	}
	return n
}

// lockedKeys returns the keys of those items that leave a lock, without except, which may be nil.
func (ch *chunk) lockedKeys(items []int32, except []byte) [][]byte {
	keys := make([][]byte, 0, len(items))
	for _, i := range items {
		if key := ch.buf.entries[i].key; ch.leavesLock(i) && (except == nil || !bytes.Equal(key, except)) {
			keys = append(keys, key)
		}
	}
	return keys
}

// eachLock sends a request, by region, for the lockedKeys of all items.
func (ch *chunk) eachLock(ctx context.Context, c *Client, except []byte, request sendKeys) error {
	const most = 128 * commitKeysMax // at a time, so that memory stays bounded
	limit := commitKeysMax
	if len(ch.items) >= hugeTxn {
		limit = min(max(hugeCommitBytes/(ch.buf.bytes/len(ch.items)+1), limit), hugeCommitKeysMax)
	}
	for items := range slices.Chunk(ch.items, most) {
		if err := c.sendKeysBy(ctx, c.newBackoff(c.opts.WriteBudget), ch.lockedKeys(items, except), limit, request); err != nil {
			return err
		}
	}
	return nil
}
