package raftstore

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// A store that loses the race to bootstrap the cluster can remove its initial region, even after a crash. It cannot remove a region
// that it has served.
func TestUnbootstrap(t *testing.T) {
	fs := vfs.NewCrashableMem()
	reopen := func(d disk, s *Store) (disk, *Store) {
		crashed := fs.CrashClone(vfs.CrashCloneCfg{})
		require.NoError(t, s.Stop())
		d.close(t)
		fs = crashed
		d = openDisk(t, fs)
		return d, d.open(t)
	}
	d := openDisk(t, fs)
	s := d.open(t)
	require.Nil(t, s.Bootstrapped())
	require.NoError(t, s.Bootstrap(testRegion()))

	d, s = reopen(d, s)
	require.EqualValues(t, 1, s.Bootstrapped().GetId())
	require.NoError(t, s.Unbootstrap())
	require.Empty(t, s.Regions())
	d, s = reopen(d, s)
	require.Empty(t, s.Regions())
	require.Error(t, s.Unbootstrap())

	region := testRegion()
	region.Id = 4 // ids are never reused
	require.NoError(t, s.Bootstrap(region))
	require.NoError(t, s.Start())
	put := []storage.Modify{{Op: storage.OpPut, CF: storage.CFDefault, Key: []byte("k"), Value: []byte("v")}}
	require.Eventually(t, func() bool {
		return s.Write(t.Context(), storage.Region{ID: region.Id}, put, storage.WriteOptions{}) == nil
	}, time.Minute, time.Millisecond)
	d, s = reopen(d, s)
	require.Nil(t, s.Bootstrapped())
	require.Error(t, s.Unbootstrap())
	require.Len(t, s.Regions(), 1)
	require.NoError(t, s.Stop())
	d.close(t)
}
