package node_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/net/checkrpc"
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
	dialer *node.Dialer
}

func newChecked(t *testing.T, o node.ClusterOptions) *checked {
	o.Dir, o.CacheBytes = t.TempDir(), 32<<20
	o.Raft = raftstore.Config{
		TickInterval: 50 * time.Millisecond, HibernateAfter: 200 * time.Millisecond, PlacementInterval: 200 * time.Millisecond,
	}
	c, err := node.StartCluster(testContext(t), o)
	require.NoError(t, err)
	k := &checked{t: t, c: c, client: newClient(t, c, c.Dialer()), dialer: node.NewDialer()}
	t.Cleanup(func() {
		require.NoError(t, k.client.Close())
		require.NoError(t, k.dialer.Close())
		require.NoError(t, c.Close())
	})
	require.NoError(t, c.WaitReady(testContext(t)))
	insert(t, k.client, 0, checkedRows)
	k.await(func() bool { return len(k.replicas()) == o.Stores && k.check().Result == checkrpc.Consistent })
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

// check has the leader check the region of the table. It waits while there is no leader.
func (k *checked) check() (report *checkrpc.Report) {
	var err error
	k.await(func() bool {
		leader := k.replicas()[0]
		var service checkrpc.Service
		if service, err = k.dialer.Consistency(leader.Addr()); err == nil {
			report, err = service.Check(context.Background(), &checkrpc.CheckRequest{Region: k.status(leader).Region.GetId()})
		}
		return status.Code(err) != codes.Unavailable
	})
	require.NoError(k.t, err)
	return report
}

// findings returns those of a report by store.
func findings(report *checkrpc.Report) map[uint64]string {
	found := map[uint64]string{}
	for _, r := range report.Replicas {
		if r.Finding != "" {
			found[r.Store] = r.Finding
		}
	}
	return found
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
		report := k.check()
		require.Equal(t, checkrpc.Inconsistent, report.Result)
		require.Equal(t, map[uint64]string{s.ID(): "differs from the majority and is being rebuilt"}, findings(report))
		require.Len(t, selectAll(t, k.client), checkedRows, "the discarded replica serves no reads")
		k.await(func() bool { return k.hasRow(s, 7) })
		k.await(func() bool {
			report := k.check()
			return report.Result == checkrpc.Consistent && len(report.Replicas) == 3
		})
	}

	k.await(k.hibernates)
	stores := k.replicas()
	k.loseRow(stores[1], 8)
	k.loseRow(stores[2], 9)
	report := k.check()
	require.Equal(t, checkrpc.Inconsistent, report.Result)
	require.True(t, report.Undecided)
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
	require.Equal(t, checkrpc.Consistent, k.check().Result)
	require.Equal(t, index, k.status(leader).LastIndex, "the check of an idle region writes no entry")

	k.loseRow(leader, 7)
	k.await(func() bool { return k.hasRow(leader, 7) })
}

func TestCheckRebuildsColumnarSegmentThatDiffers(t *testing.T) {
	t.Parallel()
	o := node.ClusterOptions{Stores: 1}
	o.Coprocessor.Columnar.RowsMin = 100
	k := newChecked(t, o)
	covers := func(rows int64) func() bool {
		return func() bool {
			selectAll(t, k.client)
			report := k.check()
			require.Equal(t, checkrpc.Consistent, report.Result, report)
			return report.Replicas[0].Columns.Rows == rows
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
		require.Equal(t, checkrpc.Consistent, k.check().Result, "a false alarm")
		select {
		case <-written:
			return true
		default:
			return false
		}
	})

	k.await(covers(checkedRows + 100))
	k.loseRow(k.replicas()[0], 7)
	report := k.check()
	require.Equal(t, checkrpc.Inconsistent, report.Result)
	require.Contains(t, report.Replicas[0].Finding, "has columnar segments that differ from its rows; 1 are being rebuilt")
	k.await(covers(checkedRows + 99))
}
