package raftstore_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// On a full disk writes fail with DiskFull until there is space again; what was written stays readable, and deletions
// work.
func TestDiskFull(t *testing.T) {
	fs := vfs.NewMem()
	free := func(bytes uint64) {
		fs.TestingSetDiskUsage(vfs.DiskUsage{TotalBytes: 100 << 30, AvailBytes: bytes, UsedBytes: 100<<30 - bytes})
	}
	free(50 << 30)
	m := bootSingle(t, fs)
	defer m.stop()
	ctx, at := context.Background(), storage.Region{ID: 1}
	write := func(mods ...storage.Modify) error { return m.store.Write(ctx, at, mods, storage.WriteOptions{}) }
	require.NoError(t, write(put("a", "1"), put("b", "1")))
	free(100 << 20)
	require.Eventually(t, func() bool {
		var region *storage.RegionError
		err := write(put("c", "1"))
		return errors.As(err, &region) && region.Pb.GetDiskFull() != nil && region.Pb.DiskFull.StoreId[0] == 1
	}, time.Minute, time.Millisecond)
	require.Equal(t, "1", get(t, m.store, 1, "a"))
	require.NoError(t, write(storage.Modify{Op: storage.OpDelete, CF: storage.CFWrite, Key: []byte("b")}))
	require.NoError(t, write(storage.Modify{Op: storage.OpPut, CF: storage.CFCommitMap}), "a large transaction can end")
	// Each step of the reserve refuses one more of these writes.
	long, short := storage.Modify{Op: storage.OpPut, CF: storage.CFDefault, Key: []byte("d")}, put("d", "1")
	short.CF = storage.CFWrite
	accepts := func(mod storage.Modify, opt kvrpcpb.DiskFullOpt) bool {
		return m.store.Write(ctx, at, []storage.Modify{mod}, storage.WriteOptions{DiskFullOpt: opt}) == nil
	}
	for bytes, want := range map[uint64][4]bool{
		950 << 20: {false, true, true, true}, 600 << 20: {false, false, true, true}, 100 << 20: {false, false, false, true},
	} {
		free(bytes)
		require.Eventually(t, func() bool { // the store has noticed
			return want == [4]bool{
				accepts(short, kvrpcpb.DiskFullOpt_NotAllowedOnFull), accepts(long, kvrpcpb.DiskFullOpt_AllowedOnAlmostFull),
				accepts(short, kvrpcpb.DiskFullOpt_AllowedOnAlmostFull), accepts(long, kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull),
			}
		}, time.Minute, time.Millisecond, "%d MiB", bytes>>20)
	}
	free(50 << 30)
	require.Eventually(t, func() bool { return write(put("c", "2")) == nil }, time.Minute, time.Millisecond)
	require.Empty(t, get(t, m.store, 1, "b"))
	require.Equal(t, "2", get(t, m.store, 1, "c"))
}

// A leader with space refuses new data while a majority of the replicas has none: nobody would acknowledge it for long. One full
// disk is no reason.
func TestFollowersDisksAreFull(t *testing.T) {
	c := replicated(t, raftstore.Config{})
	c.write(1, put("a", "1"), put("b", "1"))
	leader := c.awaitLeader(1)
	fill := func(id uint64, free uint64) {
		c.fs[id].(slowDisk).TestingSetDiskUsage(vfs.DiskUsage{TotalBytes: 100 << 30, AvailBytes: free, UsedBytes: 100<<30 - free})
	}
	var full []uint64
	for id, m := range c.live {
		if m != leader {
			full = append(full, id)
		}
	}
	write := func(mods ...storage.Modify) error {
		return leader.store.Write(context.Background(), storage.Region{ID: 1}, mods, storage.WriteOptions{})
	}
	fill(full[0], 100<<20)
	c.eventually("a full follower is known", func() bool { return raftstore.KnowsFull(leader.store, full[0]) })
	require.NoError(t, write(put("a", "2")))
	fill(full[1], 100<<20)
	c.eventually("two full followers are known", func() bool { return raftstore.KnowsFull(leader.store, full[1]) })
	refused := raftstore.RefusalOf(write(put("a", "3"))).GetDiskFull()
	require.ElementsMatch(t, full, refused.GetStoreId())
	require.NoError(t, write(storage.Modify{Op: storage.OpDelete, CF: storage.CFWrite, Key: []byte("b")}))
	fill(full[0], 50<<30)
	c.eventually("there is space again", func() bool { return write(put("a", "4")) == nil })
}

// A follower whose disk is already full gets no entries while the others are a majority. It refuses a snapshot that does not fit,
// and takes that of the emptied region, which frees its space.
func TestFullFollowerIsEmptied(t *testing.T) {
	c := replicated(t, raftstore.Config{LogBytesMax: 64 << 10, ElectionTicks: 10_000}) // no follower seems to be gone
	c.write(1, put("old", "1"))
	c.peersAgree(1, "old", "1")
	leader := c.awaitLeader(1)
	full := leader.id()%3 + 1
	c.fs[full].(slowDisk).TestingSetDiskUsage(vfs.DiskUsage{TotalBytes: 100 << 30, AvailBytes: 1 << 20})
	c.eventually("the full follower is known", func() bool { return raftstore.KnowsFull(leader.store, full) })
	for i := range 16 {
		c.write(1, put(fmt.Sprint("large", i), string(make([]byte, 512<<10))))
	}
	deleteRange := func(from, to string) {
		c.write(1, storage.Modify{Op: storage.OpDeleteRange, CF: storage.CFWrite, Key: []byte(from), EndKey: []byte(to)})
	}
	deleteRange("a", "b")
	c.eventually("a snapshot is refused", func() bool { return c.net.refusedSnapshots.Load() > 0 })
	value, err := c.live[full].data.Get(storage.CFWrite, []byte("large0"))
	require.NoError(t, err)
	require.Zero(t, len(value))
	deleteRange("a", "z")
	c.peersAgree(1, "old", "")
}
