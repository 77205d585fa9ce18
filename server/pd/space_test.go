package pd_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/scree-db/scree/server/pd"
)

func startWithQuota(t *testing.T, dir string, quota int64) (*pd.Server, error) {
	return pd.Start(t.Context(), pd.Options{
		Dir: dir, ClientAddr: "127.0.0.1:0", PeerAddr: "127.0.0.1:0", Etcd: pd.EtcdConfig{QuotaBytes: quota},
	})
}

const smallQuota = 4 << 20

// fillEtcd writes until etcd refuses.
func fillEtcd(t *testing.T, kv etcdserverpb.KVClient, key func(i int) string) {
	for i := range 1000 {
		if _, err := kv.Put(t.Context(), &etcdserverpb.PutRequest{Key: []byte(key(i)), Value: make([]byte, 1<<20)}); err != nil {
			require.ErrorContains(t, err, "database space exceeded")
			return
		}
	}
	require.Fail(t, "the quota was not reached")
}

func TestHistoryThatFillsEtcdIsReclaimed(t *testing.T) {
	s, err := startWithQuota(t, t.TempDir(), smallQuota)
	require.NoError(t, err)
	defer func() { require.NoError(t, s.Close()) }()
	kv := etcdserverpb.NewKVClient(dial(t, s))
	fillEtcd(t, kv, func(int) string { return "key" })
	require.Eventually(t, func() bool {
		_, err := s.Core().AllocID(t.Context(), 10_000) // writes
		return err == nil
	}, time.Minute, 10*time.Millisecond)
	resp, err := kv.Range(t.Context(), &etcdserverpb.RangeRequest{Key: []byte("key")})
	require.NoError(t, err)
	require.Len(t, resp.Kvs, 1)
}

// The alarm survives a restart, and a member has to write in order to start.
func TestGreaterQuotaClearsAlarm(t *testing.T) {
	dir := t.TempDir()
	s, err := startWithQuota(t, dir, smallQuota)
	require.NoError(t, err)
	fillEtcd(t, etcdserverpb.NewKVClient(dial(t, s)), strconv.Itoa)
	require.ErrorContains(t, s.Close(), "database space exceeded")

	_, err = startWithQuota(t, dir, smallQuota/2)
	require.ErrorContains(t, err, "raise pd.quota-backend-bytes")

	s, err = startWithQuota(t, dir, 16*smallQuota)
	require.NoError(t, err)
	_, err = s.Core().AllocID(t.Context(), 10_000)
	require.NoError(t, err)
	require.NoError(t, s.Close())
}
