package sql

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

type storeCall = func() (*coprocessor.Response, error)

// batchFault runs in place of a call with a batch of regions.
type batchFault func(req *coprocessor.Request, call storeCall) (*coprocessor.Response, error)

// batchingStores is a dialer whose stores apply a fault to the next batch, and count the batches that they answer.
type batchingStores struct {
	kvclient.Dialer
	fault    atomic.Pointer[batchFault]
	answered atomic.Int64
}

func (d *batchingStores) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return batchingStore{st.(distsql.Store), d}, nil
}

func (d *batchingStores) run(req *coprocessor.Request, call storeCall) (*coprocessor.Response, error) {
	if len(req.Tasks) == 0 {
		return call()
	}
	if fault := d.fault.Swap(nil); fault != nil {
		return (*fault)(req, call)
	}
	resp, err := call()
	if resp.GetExecDetailsV2() != nil {
		d.answered.Add(1)
	}
	return resp, err
}

type batchingStore struct {
	distsql.Store
	d *batchingStores
}

func (s batchingStore) Query(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink batchSink,
) (*coprocessor.Response, error) {
	return s.d.run(req, func() (*coprocessor.Response, error) { return s.Store.Query(ctx, req, given, sink) })
}

func (s batchingStore) RunSender(
	ctx context.Context, req *coprocessor.Request, given []*executor.Broadcast, sink batchSink,
) (*coprocessor.Response, error) {
	return s.d.run(req, func() (*coprocessor.Response, error) { return s.Store.RunSender(ctx, req, given, sink) })
}

var batchFaults = map[string]batchFault{
	"the first region has changed": func(req *coprocessor.Request, call storeCall) (*coprocessor.Response, error) {
		req.Context.RegionEpoch = new(metapb.RegionEpoch)
		return call()
	},
	"another region has changed": func(req *coprocessor.Request, call storeCall) (*coprocessor.Response, error) {
		req.Tasks[0].RegionEpoch = new(metapb.RegionEpoch)
		return call()
	},
	"the store is of 0.6.0": func(*coprocessor.Request, storeCall) (*coprocessor.Response, error) {
		return &coprocessor.Response{OtherError: "a stream answers one task"}, nil
	},
	"the store dies after its rows": func(_ *coprocessor.Request, call storeCall) (*coprocessor.Response, error) {
		if _, err := call(); err != nil {
			return nil, err
		}
		return nil, errStoreDied
	},
}

// Stores that aggregate their regions together return the groups and warnings of single regions, whatever happens to a batch.
func TestRegionBatchesMatchSingleRegions(t *testing.T) {
	parallelSlow(t)
	c, stores := newExchangeTables(t, testcluster.Options{}), new(batchingStores)
	conn, err := c.RemoteThrough(func(d kvclient.Dialer) kvclient.Dialer { stores.Dialer = d; return stores }).Conn(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	for _, test := range [][2]string{
		{atGateway, "SELECT COUNT(*), SUM(id), SUM(1 / (id % 900)) FROM l GROUP BY CONCAT(s, 'é')"},
		{atGateway, "SELECT u, n, SUM(l.id) FROM l STRAIGHT_JOIN few ON u BETWEEN n AND n + 9 GROUP BY u, n"},
		{exchanged, "SELECT u, COUNT(*), SUM(id) FROM l GROUP BY u"},
	} {
		run := func(disabled string) []string {
			set := test[0] + ", scree_disabled_optimizations = 'size_thresholds,index_join" + disabled + "'"
			got := answers(t, conn, set, []string{test[1], "SELECT @@warning_count"})
			return append(slices.Sorted(slices.Values(got[0])), got[1]...)
		}
		stores.answered.Store(0)
		want := run(",parallel_aggregation")
		require.Zero(t, stores.answered.Load())
		for deadline := time.Now().Add(time.Minute); stores.answered.Load() == 0; { // regions that move lose their columns
			require.Equal(t, want, run(""))
			require.True(t, time.Now().Before(deadline), "no batch is answered: %s", test[1])
		}
		for name, fault := range batchFaults {
			stores.fault.Store(&fault)
			require.Equal(t, want, run(""), "%s: %s", name, test[1])
			require.Nil(t, stores.fault.Load())
		}
	}
}
