package node_test

import (
	"encoding/json"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/pd"
	"github.com/scree-db/scree/server/pd/claim"
)

func copyOf(t *testing.T, dir string) string {
	to := filepath.Join(t.TempDir(), "copy")
	require.NoError(t, os.CopyFS(to, os.DirFS(dir)))
	return to
}

func startDriver(t *testing.T, o node.ClusterOptions) *node.Cluster {
	o.NoStores = true
	c, err := node.StartCluster(testContext(t), o)
	require.NoError(t, err)
	return c
}

func startStore(t *testing.T, dir string, drivers ...string) (*node.Cluster, error) {
	return node.StartCluster(testContext(t), node.ClusterOptions{Dir: dir, PDAddrs: drivers})
}

// withRows starts a store, checks that it has the rows below have, adds those below want, and stops it.
func withRows(t *testing.T, dir string, have, want int64, drivers ...string) {
	t.Helper()
	c, err := startStore(t, dir, drivers...)
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	require.NoError(t, c.WaitReady(testContext(t)))
	client := newClient(t, c, c.Dialer())
	defer func() { require.NoError(t, client.Close()) }()
	require.Equal(t, wantRows(0, have), selectAll(t, client))
	insert(t, client, have, want)
}

// An older copy of a store's directory is refused however often it tries, until the operator accepts it. The former directory is
// then the older one.
func TestOlderCopyOfStore(t *testing.T) {
	driver, dir := startDriver(t, node.ClusterOptions{Dir: t.TempDir()}), t.TempDir()
	defer func() { require.NoError(t, driver.Close()) }()
	withRows(t, dir, 0, 5, driver.PDAddr())
	old := copyOf(t, dir)
	withRows(t, dir, 5, 10, driver.PDAddr())
	for range 2 {
		_, err := startStore(t, old, driver.PDAddr())
		require.ErrorContains(t, err, "is an older copy of the directory of store 1")
	}
	_, err := node.AcceptOldCopy(old)
	require.NoError(t, err)
	withRows(t, old, 5, 6, driver.PDAddr())
	_, err = startStore(t, dir, driver.PDAddr())
	require.ErrorContains(t, err, "is an older copy")
}

// A store finds its cluster among placement drivers of two clusters. A new store prefers the one that is not empty.
func TestStoreChoosesItsCluster(t *testing.T) {
	driver, founder := startDriver(t, node.ClusterOptions{Dir: t.TempDir()}), startDriver(t, node.ClusterOptions{Dir: t.TempDir()})
	defer func() { require.NoError(t, driver.Close()); require.NoError(t, founder.Close()) }()
	dir := t.TempDir()
	withRows(t, dir, 0, 5, driver.PDAddr())
	withRows(t, dir, 5, 6, founder.PDAddr(), driver.PDAddr())
	added, err := startStore(t, t.TempDir(), founder.PDAddr(), driver.PDAddr())
	require.NoError(t, err)
	defer func() { require.NoError(t, added.Close()) }()
	require.Equal(t, driver.PD().ClusterID(), added.PD().ClusterID())
}

// A store goes on with a placement driver whose directory is from before the first region, and with one that was recreated.
func TestDriverWithoutItsState(t *testing.T) {
	o, dir := node.ClusterOptions{Dir: t.TempDir()}, t.TempDir()
	driver := startDriver(t, o)
	cluster := driver.PD().ClusterID()
	_, port, err := net.SplitHostPort(driver.PDAddr())
	require.NoError(t, err)
	o.Ports.PDClient, err = strconv.Atoi(port)
	require.NoError(t, err)
	require.NoError(t, driver.Close())
	unbootstrapped, recreated := copyOf(t, o.Dir), t.TempDir()
	require.NoError(t, pd.Recreate(testContext(t), filepath.Join(recreated, "pd"), cluster, slog.New(slog.DiscardHandler)))

	for i, state := range []string{o.Dir, unbootstrapped, recreated} {
		o.Dir = state
		driver = startDriver(t, o)
		withRows(t, dir, int64(i), int64(i+1), driver.PDAddr())
		id, err := driver.PD().AllocID(testContext(t), 1)
		require.NoError(t, err)
		require.Greater(t, id, uint64(3), "store, region and peer have the first ids")
		upgrade, err := driver.PD().Upgrade(testContext(t))
		require.NoError(t, err)
		require.Equal(t, feature.Latest(), upgrade.Version, "the store has recorded the cluster version")
		require.NoError(t, driver.Close())
	}
}

// A recreated placement driver learns from one store that the directory of another is an older copy.
func TestStoresWitnessEachOther(t *testing.T) {
	driver, first, second := startDriver(t, node.ClusterOptions{Dir: t.TempDir()}), t.TempDir(), t.TempDir()
	run := func(dir string) {
		c, err := startStore(t, dir, driver.PDAddr())
		require.NoError(t, err)
		require.NoError(t, c.Close())
	}
	withRows(t, first, 0, 1, driver.PDAddr())
	old := copyOf(t, first)
	run(first)
	run(second)
	cluster, recreated := driver.PD().ClusterID(), t.TempDir()
	require.NoError(t, driver.Close())
	require.NoError(t, pd.Recreate(testContext(t), filepath.Join(recreated, "pd"), cluster, slog.New(slog.DiscardHandler)))
	driver = startDriver(t, node.ClusterOptions{Dir: recreated})
	defer func() { require.NoError(t, driver.Close()) }()
	run(second)
	_, err := startStore(t, old, driver.PDAddr())
	require.ErrorContains(t, err, "another store knows a later state of store 1")
}

// A store stops another one that has skipped a stamp, although the placement driver has admitted it and they share no region.
func TestStoreExposesOlderCopy(t *testing.T) {
	driver, first, second := startDriver(t, node.ClusterOptions{Dir: t.TempDir()}), t.TempDir(), t.TempDir()
	defer func() { require.NoError(t, driver.Close()) }()
	withRows(t, first, 0, 1, driver.PDAddr())
	witness, err := startStore(t, second, driver.PDAddr())
	require.NoError(t, err)
	require.NoError(t, witness.Close())

	path := filepath.Join(second, "store-1", "PEERS")
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	var known claim.Knowledge
	require.NoError(t, json.Unmarshal(text, &known))
	known.Unchecked = map[uint64][]claim.Stamp{1: {{Run: known.Stamps[1].Run, Seq: 1000}}}
	text, err = json.Marshal(known)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, text, 0o600))

	restored, err := startStore(t, first, driver.PDAddr())
	require.NoError(t, err)
	defer func() { require.NoError(t, restored.Close()) }()
	witness, err = startStore(t, second, driver.PDAddr())
	require.NoError(t, err)
	defer func() { require.NoError(t, witness.Close()) }()
	select {
	case err := <-restored.Refused():
		require.ErrorContains(t, err, "is an older copy of the directory of store 1")
	case <-testContext(t).Done():
		t.Fatal("the store still serves")
	}
}

func TestIncompleteStoreDirectory(t *testing.T) {
	driver, dir := startDriver(t, node.ClusterOptions{Dir: t.TempDir()}), t.TempDir()
	defer func() { require.NoError(t, driver.Close()) }()
	withRows(t, dir, 0, 5, driver.PDAddr())
	for part, want := range map[string]string{"IDENT": "lacks IDENT or data", "data": "lacks IDENT or data", "raft": "are damaged"} {
		partial := copyOf(t, dir)
		require.NoError(t, os.RemoveAll(filepath.Join(partial, "store-1", part)))
		_, err := startStore(t, partial, driver.PDAddr())
		require.ErrorContains(t, err, want, part)
		if part != "IDENT" {
			require.NoError(t, os.RemoveAll(filepath.Join(partial, "store-1", part)))
			require.NoError(t, os.MkdirAll(filepath.Join(partial, "store-1", part, "lost+found"), 0o700))
			_, err = startStore(t, partial, driver.PDAddr())
			require.ErrorContains(t, err, want, "empty "+part)
		}
	}
	withRows(t, dir, 5, 6, driver.PDAddr())
}
