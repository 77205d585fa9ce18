package backup_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

// laggingDialer answers stale reads as a follower does that has not applied any ingestion yet. Its safe timestamp is that of the
// first stale read, so it passes on reads at later ones.
type laggingDialer struct {
	kvclient.Dialer
	safeTS *atomic.Uint64
}

func (d laggingDialer) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	st, err := d.Dialer.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return laggingStore{st, st.(kvclient.Importer), d.safeTS}, nil
}

type laggingStore struct {
	kvclient.Store
	kvclient.Importer
	safeTS *atomic.Uint64
}

func (s laggingStore) KvScan(ctx context.Context, req *kvrpcpb.ScanRequest) (*kvrpcpb.ScanResponse, error) {
	if req.Context.StaleRead && (s.safeTS.CompareAndSwap(0, req.Version) || req.Version <= s.safeTS.Load()) {
		return new(kvrpcpb.ScanResponse), nil
	}
	return s.Store.KvScan(ctx, req)
}

// The last check of a restore does not mistake a follower that lags behind for a write of another process.
func TestRestoreWithLaggingFollower(t *testing.T) {
	t.Parallel()
	source, target := newFixture(t), newKVCluster(t, kvrpcpb.APIVersion_V1)
	source.exec("CREATE TABLE t (id INT)")
	source.flushLog()
	lagging := *target
	lagging.client = kvclient.New(target.Placement(), laggingDialer{target.Dialer(), new(atomic.Uint64)}, kvclient.Options{})
	defer func() { require.NoError(t, lagging.client.Close()) }()
	_, err := lagging.restore(source.location, 0)
	require.NoError(t, err)
}
