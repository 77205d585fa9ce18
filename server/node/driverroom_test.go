package node_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/scree-db/scree/server/node"
)

// If a full disk has kept etcd from allocating its next log segment, the end of the present one would end the process. The
// placement driver restarts in place before that.
func TestDriverRestartsForItsLog(t *testing.T) {
	t.Parallel()
	c := startDriver(t, node.ClusterOptions{Dir: t.TempDir()})
	defer func() { require.NoError(t, c.Close()) }()
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{c.PDAddr()}, Logger: zap.NewNop()})
	require.NoError(t, err)
	defer etcd.Close()
	eventually := func(condition func() bool) { require.Eventually(t, condition, time.Minute, 10*time.Millisecond) }
	write := func() {
		_, err := etcd.Put(t.Context(), "key", strings.Repeat("x", 128<<10))
		require.NoError(t, err)
	}
	dir := filepath.Join(c.Dir(), "pd", "member", "wal")
	spare := filepath.Join(dir, "0.tmp")
	hasSpare := func() bool { info, err := os.Stat(spare); return err == nil && info.Size() > 0 }
	eventually(hasSpare)
	segment, err := os.Open(filepath.Join(dir, "0000000000000000-0000000000000000.wal"))
	require.NoError(t, err)
	defer segment.Close()
	for last := make([]byte, 4096); slices.Max(last) == 0; { // up to the last MiB of the segment, which has two in tests
		write()
		_, err = segment.ReadAt(last, 1<<20)
		require.NoError(t, err)
	}
	require.NoError(t, os.Truncate(spare, 0))
	eventually(hasSpare)
	eventually(func() bool { _, err := c.PD().TS(t.Context()); return err == nil })
	eventually(func() bool { _, err := etcd.Get(t.Context(), "key"); return err == nil })
	for range 10 {
		write()
	}
}
