package backup_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/storage/kvclient"
)

// kvCluster is a cluster without gateways.
type kvCluster struct {
	*testing.T
	*node.Cluster
	client   *kvclient.Client
	api      kvrpcpb.APIVersion
	dispatch backup.Dispatch
}

func newKVCluster(t *testing.T, api kvrpcpb.APIVersion, keyspaces ...string) *kvCluster {
	return startKVCluster(t, node.ClusterOptions{
		API: node.APIOptions{Version: api, SweepEvery: time.Hour}, PD: pd.Config{Keyspaces: keyspaces},
	})
}

func startKVCluster(t *testing.T, o node.ClusterOptions) *kvCluster {
	o.Dir = t.TempDir()
	c, err := node.StartCluster(t.Context(), o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.WaitReady(t.Context()))
	b := &kvCluster{T: t, Cluster: c, api: o.API.Version, dispatch: backup.Dispatch{Cluster: c.Backups()}}
	b.client = kvclient.New(c.Placement(), c.Dialer(), kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() { require.NoError(t, b.client.Close()) })
	return b
}

func (b *kvCluster) raw(family string, keyspace uint32) *kvclient.Raw {
	return b.client.Raw(kvclient.RawOptions{API: b.api, ColumnFamily: family, Keyspace: keyspace})
}

func (b *kvCluster) put(r *kvclient.Raw, key, value string, ttl time.Duration) {
	b.Helper()
	require.NoError(b, r.PutWithTTL(b.Context(), []byte(key), []byte(value), ttl))
}

func (b *kvCluster) pairs(it kvclient.Iterator) map[string]string {
	b.Helper()
	defer it.Close()
	all := make(map[string]string)
	for {
		key, val, ok, err := it.Next()
		require.NoError(b, err)
		if !ok {
			return all
		}
		all[string(key)] = string(val)
	}
}

func (b *kvCluster) backUp(to objectstore.Store) *backup.Manifest {
	b.Helper()
	m, err := b.tryBackUp(b.Context(), to)
	require.NoError(b, err)
	return m
}

func (b *kvCluster) tryBackUp(ctx context.Context, to objectstore.Store) (*backup.Manifest, error) {
	return backup.Write(ctx, b.client, backup.Options{
		To: to, SafePoints: b.PD(), Origin: originOf(b.Cluster), Keyspaces: b.PD().Keyspaces, Logger: slog.New(slog.DiscardHandler),
		Manifest: backup.Manifest{ClusterID: 7}, Dispatch: b.dispatch,
	})
}

// flushLog runs a log backup until it has all changes, including those of raw keys.
func (b *kvCluster) flushLog(to objectstore.Store) {
	b.Helper()
	require.NoError(b, backup.WriteLog(b.Context(), b.client, backup.LogOptions{
		To: to, SafePoints: b.PD(), Origin: originOf(b.Cluster), Keyspaces: b.PD().Keyspaces, ClusterID: 7,
		Every: time.Second, Hold: time.Minute, Once: true, Logger: slog.New(slog.DiscardHandler),
		Variables: func(context.Context) (map[string]string, error) { return nil, nil },
		HistoryID: func(context.Context) (string, error) { return "", nil },
	}))
}

func (b *kvCluster) restore(from objectstore.Store, at uint64) (*backup.Restored, error) {
	b.Helper()
	etcd, err := b.PD().Etcd()
	require.NoError(b, err)
	done, err := backup.Restore(b.Context(), b.client, etcd, backup.RestoreOptions{
		From: from, At: at, Keyspaces: b.PD().Keyspaces, Dispatch: b.dispatch,
	})
	return done, errors.Join(err, etcd.Close())
}

func (b *kvCluster) verify(location objectstore.Store) {
	b.Helper()
	c, err := backup.Inspect(b.Context(), location)
	require.NoError(b, err)
	require.NoError(b, c.Verify(b.Context(), nil))
}

func newLocation(t *testing.T) objectstore.Store {
	location, err := objectstore.Open(t.TempDir())
	require.NoError(t, err)
	return location
}

// Raw keys of all column families and transactional keys of TiKV clients are restored into a cluster with different region
// boundaries.
func TestRestoreClientKeys(t *testing.T) {
	from, location := newKVCluster(t, kvrpcpb.APIVersion_V1), newLocation(t)
	require.NoError(t, from.client.Split(t.Context(), [][]byte{[]byte("k"), []byte("x")}))
	for _, family := range []string{"", "lock", "write"} {
		for _, key := range []string{"a", "k1", "t", "z"} {
			from.put(from.raw(family, 0), key, family+key, 0)
		}
	}
	txn, err := from.client.Begin(t.Context())
	require.NoError(t, err)
	own := map[string]string{"own": "1", "a": "2", "zz": "3"}
	for k, v := range own {
		require.NoError(t, txn.Set([]byte(k), []byte(v)))
	}
	require.NoError(t, txn.Commit(t.Context()))
	from.backUp(location)
	from.verify(location)

	to := newKVCluster(t, kvrpcpb.APIVersion_V1)
	require.NoError(t, to.client.Split(t.Context(), [][]byte{[]byte("b"), []byte("t")}))
	done, err := to.restore(location, 0)
	require.NoError(t, err)
	require.EqualValues(t, 12, done.RawPairs)
	for _, family := range []string{"", "lock", "write"} {
		want := map[string]string{"a": family + "a", "k1": family + "k1", "t": family + "t", "z": family + "z"}
		require.Equal(t, want, to.pairs(to.raw(family, 0).Scan(t.Context(), kvclient.KeyRange{}, false)))
	}
	now, err := to.client.TS(t.Context())
	require.NoError(t, err)
	require.Equal(t, own, to.pairs(to.client.Snapshot(now).Scan(t.Context(), kvclient.KeyRange{}, false)))

	_, err = newKVCluster(t, kvrpcpb.APIVersion_V2).restore(location, 0)
	require.ErrorContains(t, err, "API version V1, but the cluster uses V2")
}

// Restored keys keep their TTL and their keyspace. The keyspace must have the same ID in the target cluster.
func TestRestoreKeepsTTLAndKeyspace(t *testing.T) {
	for _, api := range []kvrpcpb.APIVersion{kvrpcpb.APIVersion_V1TTL, kvrpcpb.APIVersion_V2} {
		t.Run(api.String(), func(t *testing.T) {
			from, location := newKVCluster(t, api, "shop"), newLocation(t)
			from.put(from.raw("", 1), "short", "1", time.Hour)
			from.put(from.raw("", 1), "long", "2", 0)
			from.backUp(location)
			from.verify(location)
			to := newKVCluster(t, api, "shop")
			_, err := to.restore(location, 0)
			require.NoError(t, err)
			raw := to.raw("", 1)
			require.Equal(t, map[string]string{"short": "1", "long": "2"}, to.pairs(raw.Scan(t.Context(), kvclient.KeyRange{}, false)))
			left, exists, err := raw.TTL(t.Context(), []byte("short"))
			require.NoError(t, err)
			require.True(t, exists)
			require.InDelta(t, time.Hour, left, float64(10*time.Minute))
			left, _, err = raw.TTL(t.Context(), []byte("long"))
			require.NoError(t, err)
			require.Zero(t, left)
			if api == kvrpcpb.APIVersion_V2 {
				_, err = newKVCluster(t, api, "other").restore(location, 0)
				require.ErrorContains(t, err, `pd.keyspaces = ["shop"]`)
			}
		})
	}
}

// An incremental backup writes the raw keys of changed regions only, and refers to earlier files for the others.
func TestLogHasRawKeys(t *testing.T) {
	from, location := newKVCluster(t, kvrpcpb.APIVersion_V1), newLocation(t)
	require.NoError(t, from.client.Split(t.Context(), [][]byte{[]byte("m")}))
	raw := from.raw("", 0)
	files := func() (n int) {
		for o, err := range location.List(t.Context(), "") {
			require.NoError(t, err)
			if backup.IsDataFile(o.Name) {
				n++
			}
		}
		return n
	}
	from.put(raw, "a", "1", 0)
	from.put(raw, "z", "1", 0)
	from.flushLog(location)
	require.Equal(t, 2, files())
	from.flushLog(location)
	require.Equal(t, 2, files())
	from.put(raw, "a", "2", 0)
	from.flushLog(location)
	require.Equal(t, 3, files())
	before, err := from.client.TS(t.Context())
	require.NoError(t, err)
	require.NoError(t, raw.Delete(t.Context(), []byte("z")))
	from.flushLog(location)
	from.verify(location)
	require.Equal(t, 3, files())
	for at, want := range map[uint64]map[string]string{0: {"a": "2"}, before: {"a": "2", "z": "1"}} {
		to := newKVCluster(t, kvrpcpb.APIVersion_V1)
		_, err := to.restore(location, at)
		require.NoError(t, err)
		require.Equal(t, want, to.pairs(to.raw("", 0).Scan(t.Context(), kvclient.KeyRange{}, false)))
	}
}
