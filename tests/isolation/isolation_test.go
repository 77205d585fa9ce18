// Package isolation runs scripts in which sessions on different nodes read, lock and wait for each other. The seed chooses the
// cluster (see tests/lib/deployment) and the node of each session. If the cluster has range locks, the scripts also run without
// them. TestIdioms checks the data that concurrent clients of typical applications leave behind, optionally under faults.
//
// With -judge, MySQL runs the scripts instead; it needs performance_schema. To record its answers in testdata/sql/concurrency:
//
//	go test ./tests/isolation -run TestIsolation -judge 'root@tcp(127.0.0.1:3306)/' -rewrite
package isolation

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"hash/crc32"
	"path"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/tests/lib/deployment"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

var (
	firstSeed = flag.Uint64("first", 1, "first seed")
	seeds     = flag.Uint64("seeds", 2, "number of seeds; each runs all scripts")
	judge     = flag.String("judge", "", "DSN of a MySQL server that runs the scripts instead")
)

// groups run one at a time, because they count the waiting transactions of the whole cluster.
var groups = []struct {
	name string
	run  func(*testing.T, *site)
}{
	{"levels", testLevels}, {"row locks", testRowLocks}, {"deadlocks", testDeadlocksOfSharedRowLocks},
	{"data_locks", testDataLocks}, {"unique keys", testLocksByUniqueKey}, {"concurrency", testConcurrency},
	{"locks after DDL", testLocksAfterDDL},
}

func TestIsolation(t *testing.T) {
	if *judge != "" {
		s := judgeSite(t)
		s.resetDatabase(t)
		t.Run("levels", func(t *testing.T) { testLevels(t, s) })
		t.Run("concurrency", func(t *testing.T) { testConcurrency(t, s) })
		s.runRangeLockGroups(t)
		return
	}
	suite := deployment.Suite{First: *firstSeed, Seeds: *seeds, Sufficient: 2, Exempt: map[optimization.ID]string{
		optimization.WritePrepared: "the scripts change few rows",
	}}
	if testing.Short() {
		suite.Seeds = 1
	}
	suite.Run(t, func(t *testing.T, c *deployment.Cluster, seed uint64) {
		s := clusterSite(t, c, seed)
		s.runGroups(t)
		s.runRangeLockGroups(t)
		t.Run("waiters", func(t *testing.T) { testWaitersBehindRange(t, s) })
		t.Run("writers of a shared range", func(t *testing.T) { testWritersOfSharedRangeQueue(t, s) })
	})
}

// runRangeLockGroups runs the tests of range locks that also hold on MySQL.
func (s *site) runRangeLockGroups(t *testing.T) {
	t.Run("nested reads", func(t *testing.T) { testNestedReads(t, s) })
	t.Run("consistent reads", func(t *testing.T) { testConsistentReads(t, s) })
	t.Run("semi-consistent updates", func(t *testing.T) { testSemiConsistentUpdates(t, s) })
	t.Run("reused unique value", func(t *testing.T) { testReusedUniqueValue(t, s) })
	t.Run("unique entries", func(t *testing.T) { testSharersOfUniqueEntry(t, s) })
	t.Run("references", func(t *testing.T) { testLocksByReference(t, s) })
	t.Run("snapshot after functions", func(t *testing.T) { testSnapshotFollowsFunctionLocks(t, s) })
	t.Run("user-level lock before the snapshot", func(t *testing.T) { testSnapshotFollowsUserLock(t, s) })
	t.Run("user-level lock in a condition", func(t *testing.T) { testUserLockInCondition(t, s) })
	t.Run("session in a retry", func(t *testing.T) { testSessionChangesOfRetries(t, s) })
	t.Run("release in a retry", func(t *testing.T) { testReleaseIsNotRepeated(t, s) })
	t.Run("order of IDs", func(t *testing.T) { testIDsFollowSourceLocks(t, s) })
	t.Run("nested BEGIN", func(t *testing.T) { testLevelOfNestedBegin(t, s) })
	t.Run("load of parents", func(t *testing.T) { testLoadReplacesParent(t, s) })
	t.Run("early savepoint", func(t *testing.T) { testSavepointBeforeFirstRead(t, s) })
	t.Run("memory table", func(t *testing.T) { testMemoryTableTakesNoSnapshot(t, s) })
	t.Run("views", func(t *testing.T) { testLocksThroughViews(t, s) })
	t.Run("retries", func(t *testing.T) { testEffectsOfRetries(t, s) })
	t.Run("cached clauses", func(t *testing.T) { testCachedLockClauses(t, s) })
}

// site is the servers on which scripts run.
type site struct {
	servers   []*sql.DB
	seed      uint64
	collation string
	created   *tables // those that exist with their original definitions
}

func clusterSite(t *testing.T, c *deployment.Cluster, seed uint64) *site {
	s := &site{seed: seed, collation: c.Collation()}
	for _, server := range c.Servers {
		s.servers = append(s.servers, server.DB)
		_, err := server.DB.Exec("SET GLOBAL tidb_enable_auto_analyze = OFF") // plans decide what is locked and validated
		require.NoError(t, err)
	}
	return s
}

func judgeSite(t *testing.T) *site {
	db := sqltest.Open(t, *judge)
	db.SetMaxIdleConns(0)
	return &site{servers: []*sql.DB{db}, seed: *firstSeed, collation: deployment.Recommended.Collation()}
}

func (s *site) runGroups(t *testing.T) {
	s.resetDatabase(t)
	for _, g := range groups {
		t.Run(g.name, func(t *testing.T) { g.run(t, s) })
	}
}

func (s *site) resetDatabase(t *testing.T) {
	s.created = nil
	do(t, s.servers[0], "DROP DATABASE IF EXISTS script", "CREATE DATABASE script COLLATE "+s.collation)
}

// connect opens the n-th session of a script. The server of the first depends on the seed and the script's name.
func (s *site) connect(t *testing.T, n int) *sql.Conn {
	first := s.seed + uint64(crc32.ChecksumIEEE([]byte(path.Base(t.Name()))))
	conn, err := s.servers[(first+uint64(n))%uint64(len(s.servers))].Conn(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() {
		_, err := conn.ExecContext(context.Background(), "ROLLBACK") // a disconnection releases locks only later
		require.NoError(t, errors.Join(err, conn.Close()))
	})
	do(t, conn, "USE script", "SET NAMES utf8mb4 COLLATE "+s.collation)
	return conn
}
