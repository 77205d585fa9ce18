package raftstore_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// The leader's data is in a damaged table: reads are told to try again, another replica leads, the store reports the region, and a
// new replica on the same store has all of the data.
func TestDamagedReplica(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds")
	}
	c := replicated(t, raftstore.Config{})
	rng := rand.New(rand.NewPCG(1, 2))
	value := make([]byte, 1000)
	for i := range 200 {
		for j := range value {
			value[j] = byte('a' + rng.IntN(26))
		}
		c.write(1, put(fmt.Sprintf("key%03d", i), string(value)))
	}
	damaged := c.awaitLeader(1)
	id := damaged.id()
	require.NoError(t, damaged.data.Flush())
	damageTables(t, c.fs[id])

	for i := range 200 {
		require.Len(t, c.read(1, fmt.Sprintf("key%03d", i)), 1000)
	}
	c.eventually("another store leads", func() bool { l := c.leader(1); return l != nil && l != damaged })
	require.Equal(t, []uint64{1}, damaged.store.Health().Damaged)

	own, _ := damaged.store.Region(1)
	c.removePeer(1, &metapb.Peer{Id: own.PeerID, StoreId: id})
	c.eventually("the replica is gone", func() bool { _, there := damaged.store.Region(1); return !there })
	c.addVoter(1, id)
	c.peersAgree(1, "key123", c.read(1, "key123"))
	require.Empty(t, damaged.store.Health().Damaged)
	var v string
	for i := range 200 {
		c.eventually("the new replica serves reads", func() bool {
			return readOn(damaged, storage.Region{ID: 1}, storage.ReadOptions{ReplicaRead: true}, fmt.Sprintf("key%03d", i), &v) == nil
		})
		require.Len(t, v, 1000)
	}
}

// damageTables overwrites a part of each table of the data.
func damageTables(t *testing.T, fs vfs.FS) {
	t.Helper()
	names, err := fs.List("data")
	require.NoError(t, err)
	for _, name := range names {
		if !strings.HasSuffix(name, ".sst") {
			continue
		}
		path := fs.PathJoin("data", name)
		info, err := fs.Stat(path)
		if errors.Is(err, os.ErrNotExist) { // compacted since
			continue
		}
		require.NoError(t, err)
		f, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
		require.NoError(t, err)
		_, err = f.WriteAt(make([]byte, info.Size()/4), info.Size()/4)
		require.NoError(t, errors.Join(err, f.Close()))
	}
}
