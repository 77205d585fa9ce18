package node_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/internal/cli/ctl"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/server/consistency"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/storage/mvcc"
)

const checkedRows = 3000

// checked is a cluster with the test's table, whose regions hibernate soon.
type checked struct {
	t      *testing.T
	c      *node.Cluster
	client *kvclient.Client
	admin  *ctl.Admin
}

func newChecked(t *testing.T, o node.ClusterOptions) *checked {
	o.Dir, o.CacheBytes = t.TempDir(), 32<<20
	o.Raft = raftstore.Config{
		TickInterval: 50 * time.Millisecond, HibernateAfter: 200 * time.Millisecond, PlacementInterval: 200 * time.Millisecond,
	}
	c, err := node.StartCluster(testContext(t), o)
	require.NoError(t, err)
	dialer := node.NewDialer()
	k := &checked{t: t, c: c, client: newClient(t, c, c.Dialer())}
	t.Cleanup(func() {
		require.NoError(t, k.client.Close())
		require.NoError(t, dialer.Close())
		require.NoError(t, c.Close())
	})
	require.NoError(t, c.WaitReady(testContext(t)))
	k.admin = ctl.New(k.client, c.PD(), dialer)
	insert(t, k.client, 0, checkedRows)
	k.await(func() bool { return len(k.replicas()) == o.Stores && k.check().Err() == nil })
	return k
}

func (k *checked) await(done func() bool) {
	k.t.Helper()
	require.Eventually(k.t, done, limit, 20*time.Millisecond)
}

// replicas returns the stores that have the table, the leader first.
func (k *checked) replicas() (stores []*node.Store) {
	for _, s := range k.c.Stores() {
		switch r := k.status(s); {
		case r.IsLeader:
			stores = slices.Insert(stores, 0, s)
		case r.Region != nil:
			stores = append(stores, s)
		}
	}
	return stores
}

func (k *checked) status(s *node.Store) raftstore.RegionStatus {
	r, _ := s.Raft().RegionAt(mvcc.EncodeKey(rowKey(0)))
	return r
}

// check checks the region of the table.
func (k *checked) check() *ctl.Checks {
	start, end := ctl.EncodedRange(kvclient.KeyRange{Start: rowKey(0), End: rowKey(checkedRows)})
	checks, err := k.admin.CheckRegions(context.Background(), start, end, func(int) {})
	require.NoError(k.t, err)
	return checks
}

func cell(checks *ctl.Checks, column string) any {
	return checks.Table.Rows[0][slices.Index(checks.Table.Columns, column)]
}

// loseRow deletes a row from one store's engine, once its commit has been applied there.
func (k *checked) loseRow(s *node.Store, id int64) {
	k.await(func() bool { return k.hasRow(s, id) })
	b := s.Data().NewBatch()
	b.DeleteRange(storage.CFWrite, mvcc.EncodeKey(rowKey(id)), mvcc.EncodeKey(rowKey(id+1)))
	require.NoError(k.t, b.Commit(false))
	require.NoError(k.t, b.Close())
}

func (k *checked) hasRow(s *node.Store, id int64) bool {
	it, err := s.Data().NewIterator(storage.IterOptions{
		CF: storage.CFWrite, Lower: mvcc.EncodeKey(rowKey(id)), Upper: mvcc.EncodeKey(rowKey(id + 1)),
	})
	require.NoError(k.t, err)
	defer func() { require.NoError(k.t, it.Close()) }()
	return it.First()
}

// hibernates reports whether every store has a voter of the table's region that hibernates.
func (k *checked) hibernates() bool {
	isLearner := func(p *metapb.Peer) bool { return p.Role != metapb.PeerRole_Voter }
	return !slices.ContainsFunc(k.c.Stores(), func(s *node.Store) bool {
		r := k.status(s)
		return !r.Hibernates || slices.ContainsFunc(r.Region.Peers, isLearner)
	})
}

func TestCheckRebuildsReplicaThatDiffers(t *testing.T) {
	t.Parallel()
	k := newChecked(t, node.ClusterOptions{Stores: 3, NoColumns: true})
	for _, role := range []int{1, 0} { // a follower, then the leader
		k.await(k.hibernates)
		s := k.replicas()[role]
		k.loseRow(s, 7)
		checks := k.check()
		require.EqualError(t, checks.Err(), "1 of 1 regions are inconsistent")
		require.Equal(t, fmt.Sprintf("store %d differs from the majority and is being rebuilt", s.ID()), cell(checks, "findings"))
		require.Len(t, selectAll(t, k.client), checkedRows, "the discarded replica serves no reads")
		k.await(func() bool { return k.hasRow(s, 7) })
		k.await(func() bool { checks := k.check(); return checks.Err() == nil && cell(checks, "replicas") == 3 })
	}

	k.await(k.hibernates)
	stores := k.replicas()
	k.loseRow(stores[1], 8)
	k.loseRow(stores[2], 9)
	checks := k.check()
	require.Error(t, checks.Err())
	require.Contains(t, cell(checks, "findings"), "no majority agrees")
	for _, s := range stores {
		require.Empty(t, s.Raft().Health().Damaged)
	}
	page := getPage(t, "http://"+stores[0].StatusAddr()+"/metrics")
	require.Contains(t, page, `scree_consistency_differences_total{kind="no_majority"} 1`)
}

func TestBackgroundCheckLetsRegionsHibernate(t *testing.T) {
	t.Parallel()
	often := consistency.Options{Interval: 50 * time.Millisecond}
	k := newChecked(t, node.ClusterOptions{Stores: 3, NoColumns: true, Consistency: often})
	k.await(k.hibernates)
	leader := k.replicas()[0]
	index := k.status(leader).LastIndex
	require.NoError(t, k.check().Err())
	require.Equal(t, index, k.status(leader).LastIndex, "the check of an idle region writes no entry")

	k.loseRow(leader, 7)
	k.await(func() bool { return k.hasRow(leader, 7) })
}

func TestCheckRebuildsColumnarSegmentThatDiffers(t *testing.T) {
	t.Parallel()
	k := newChecked(t, node.ClusterOptions{Stores: 1, Coprocessor: coprocessor.Options{ColumnsRowsMin: 100}})
	covers := func(rows uint64) func() bool {
		return func() bool {
			selectAll(t, k.client)
			checks := k.check()
			require.NoError(t, checks.Err(), checks.Table.Rows)
			return cell(checks, "columnar_rows") == rows
		}
	}
	k.await(covers(checkedRows))

	written := make(chan struct{})
	go func() {
		defer close(written)
		for i := range int64(100) {
			insert(t, k.client, checkedRows+i, checkedRows+i+1)
			insert(t, k.client, 10*i, 10*i+5)
		}
	}()
	k.await(func() bool {
		require.NoError(t, k.check().Err(), "a false alarm")
		select {
		case <-written:
			return true
		default:
			return false
		}
	})

	k.await(covers(checkedRows + 100))
	k.loseRow(k.replicas()[0], 7)
	checks := k.check()
	require.Error(t, checks.Err())
	require.Contains(t, cell(checks, "findings"), "has columnar segments that differ from its rows; 1 are being rebuilt")
	k.await(covers(checkedRows + 99))
}
