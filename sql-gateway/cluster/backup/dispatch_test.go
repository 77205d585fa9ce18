package backup_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// The keys of a spreadCluster.
const (
	spreadRegions = 12
	regionKeys    = 50
)

func spreadKey(i int) []byte { return fmt.Appendf(nil, "key %04d", i) }

// spreadCluster has stores that may access the backups below a directory.
type spreadCluster struct {
	*kvCluster
	summary backup.Summary // of the last job
}

func newSpreadCluster(t *testing.T, stores int, dir string) *spreadCluster {
	o := node.ClusterOptions{Stores: stores, BackupLocations: backuptask.Locations{Dir: dir, S3: anyEndpoint}}
	c := &spreadCluster{kvCluster: startKVCluster(t, o)}
	c.dispatch.Report = func(s backup.Summary) { c.summary = s }
	return c
}

// fill writes keys in spreadRegions regions.
func (c *spreadCluster) fill() {
	var splits [][]byte
	for i := 1; i < spreadRegions; i++ {
		splits = append(splits, spreadKey(i*regionKeys))
	}
	require.NoError(c, c.client.Split(c.Context(), splits))
	c.change(1, "first")
}

// change sets every nth key to val, or deletes it if val is empty.
func (c *spreadCluster) change(nth int, val string) {
	txn, err := c.client.Begin(c.Context())
	require.NoError(c, err)
	for i := 0; i < spreadRegions*regionKeys; i += nth {
		if val == "" {
			require.NoError(c, txn.Delete(spreadKey(i)))
		} else {
			require.NoError(c, txn.Set(spreadKey(i), []byte(val)))
		}
	}
	require.NoError(c, txn.Commit(c.Context()))
}

func (c *spreadCluster) contents() map[string]string {
	ts, err := c.client.TS(c.Context())
	require.NoError(c, err)
	return c.pairs(c.client.Snapshot(ts).Scan(c.Context(), kvclient.KeyRange{End: []byte("l")}, false))
}

// requireExact checks that a location has the cluster's keys, and no object besides its manifest and the files listed there.
func (c *spreadCluster) requireExact(location objectstore.Store, m *backup.Manifest) {
	pairs, _, err := backup.Newest(c.Context(), location)
	require.NoError(c, err)
	got := make(map[string]string)
	for _, p := range pairs {
		got[string(p.Key)] = string(p.Value)
	}
	require.Equal(c, c.contents(), got)
	want := []string{backuptask.ManifestName}
	for _, f := range m.Files {
		want = append(want, f.Name)
	}
	names, _ := list(c.T, location)
	require.ElementsMatch(c, want, names)
}

func list(t *testing.T, location objectstore.Store) (names []string, size int64) {
	for o, err := range location.List(t.Context(), "") {
		require.NoError(t, err)
		names, size = append(names, o.Name), size+o.Size
	}
	return names, size
}

func openLocation(t *testing.T, url string) objectstore.Store {
	location, err := objectstore.Open(url)
	require.NoError(t, err)
	return location
}

// Whichever way the files take, an encrypted backup and its log restore the same keys, and the limits see every byte.
func TestEveryWayRestores(t *testing.T) {
	t.Parallel()
	shared := t.TempDir()
	source := newSpreadCluster(t, 3, shared)
	source.fill()
	for _, way := range []struct {
		url  string
		want backup.Summary
	}{
		{filepath.Join(shared, "backup"), backup.Summary{Direct: spreadRegions}},
		{objectstoretest.Start(t).URL("bucket/backup"), backup.Summary{Direct: spreadRegions}},
		{t.TempDir(), backup.Summary{Relayed: spreadRegions}},
		{t.TempDir(), backup.Summary{Local: spreadRegions}},
	} {
		target := newSpreadCluster(t, 1, shared)
		if way.want.Local > 0 {
			source.dispatch.Cluster, target.dispatch.Cluster = nil, nil
		}
		requireWay := func(got backup.Summary) {
			require.Equal(t, way.want.Relayed > 0, strings.Contains(got.String(), "is not below its secure-file-priv"), got)
			got.Notes = nil
			require.Equal(t, way.want, got)
		}
		var limited atomic.Int64
		count := func(_ context.Context, n int) error { limited.Add(int64(n)); return nil }
		location, err := objectstore.Encrypted(objectstore.Metered(openLocation(t, way.url), count), bytes.Repeat([]byte{1}, 32))
		require.NoError(t, err)

		source.change(1, "first")
		m := source.backUp(location)
		requireWay(source.summary)
		_, size := list(t, location)
		require.Equal(t, size, limited.Load())
		source.requireExact(location, m)

		source.change(2, "")
		source.change(3, "second")
		source.flushLog(location)
		done, err := target.restore(location, 0)
		require.NoError(t, err)
		requireWay(target.summary)
		require.Equal(t, source.contents(), target.contents())
		require.EqualValues(t, len(source.contents()), done.Pairs)
	}
}

// onDataFile calls do at the first request with the given method for a data file. Other such requests wait until it has returned.
func onDataFile(server *objectstoretest.Server, method string, do func()) {
	var once sync.Once
	server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == method && backup.IsDataFile(r.URL.Path) {
			once.Do(do)
		}
		return false
	})
}

// A backup is complete although stores do not see what the coordinator writes, or the coordinator does not see what they write.
func TestLocationThatIsNotShared(t *testing.T) {
	t.Parallel()
	c := newSpreadCluster(t, 3, "")
	c.fill()
	for lost, note := range map[string]string{backuptask.TokenName: "is not shared with it", "000003.kv.zst": "lacks the file"} {
		server := objectstoretest.Start(t)
		server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			if r.Method != http.MethodPut || path.Base(r.URL.Path) != lost {
				return false
			}
			_, err := io.Copy(io.Discard, r.Body)
			return err == nil
		})
		location := openLocation(t, server.URL("bucket"))
		c.requireExact(location, c.backUp(location))
		require.Contains(t, c.summary.String(), note)
	}
}

// Backup and restore succeed although regions split and a store stops after the tasks have begun.
func TestStoreStopsDuringJob(t *testing.T) {
	t.Parallel()
	server := objectstoretest.Start(t)
	location := openLocation(t, server.URL("bucket"))
	disturb := func(c *spreadCluster, method string) {
		c.awaitReplicas()
		onDataFile(server, method, func() {
			assert.NoError(t, c.client.Split(t.Context(), [][]byte{spreadKey(7), spreadKey(333), spreadKey(590)}))
			assert.NoError(t, c.Stores()[0].Close())
		})
	}
	source, target := newSpreadCluster(t, 3, ""), newSpreadCluster(t, 3, "")
	source.fill()
	disturb(source, http.MethodPut)
	source.requireExact(location, source.backUp(location))

	disturb(target, http.MethodGet)
	_, err := target.restore(location, 0)
	require.NoError(t, err)
	require.Equal(t, source.contents(), target.contents())
}

// awaitReplicas waits until every region has three voters.
func (c *spreadCluster) awaitReplicas() {
	require.Eventually(c, func() bool {
		regions, err := c.PD().ScanRegions(c.Context(), nil, nil, 100)
		return err == nil && !slices.ContainsFunc(regions, func(r *pdpb.Region) bool {
			return len(r.Region.Peers) < 3 ||
				slices.ContainsFunc(r.Region.Peers, func(p *metapb.Peer) bool { return p.Role != metapb.PeerRole_Voter })
		})
	}, time.Minute, 10*time.Millisecond)
}

// A cancelled backup leaves neither files nor parts of files, although stores were writing them.
func TestCancelledBackupLeavesNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := newSpreadCluster(t, 3, dir)
	c.fill()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var waits atomic.Int64
	location := objectstore.Paced(openLocation(t, dir), func(ctx context.Context) error {
		if waits.Add(1) < spreadRegions { // each task waits before and after it completes its file
			return nil
		}
		cancel()
		return context.Cause(ctx)
	})
	_, err := c.tryBackUp(ctx, location)
	require.ErrorIs(t, err, context.Canceled)
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}

// A damaged file fails a restore with the same error as without stores.
func TestDamagedFileFailsRestore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	source, target := newSpreadCluster(t, 1, dir), newSpreadCluster(t, 1, dir)
	source.fill()
	location := openLocation(t, dir)
	m := source.backUp(location)
	require.NoError(t, os.Truncate(filepath.Join(dir, m.Files[5].Name), 20))
	_, err := target.restore(location, 0)
	require.ErrorIs(t, err, backuptask.ErrDamaged)
	require.ErrorContains(t, err, m.Files[5].Name)
}
