package copies

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	twoRows = "CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0), (2, 0); "
	// diverge changes a row at the source only, and then converts its column.
	diverge = "SET sql_log_bin = 0; UPDATE t SET n = 5 WHERE id = 1; SET sql_log_bin = 1; ALTER TABLE t MODIFY n DECIMAL(12,1)"
	differs = "1592: Table copies_0.t differs from the source's after DDL: values differ in column n"
)

// testVerification shows how a channel compares the rows of altered tables with the source's.
func testVerification(t *testing.T, peer, cluster *server) {
	// start runs a script at the source, and then follows it as a user with the given further privileges.
	start := func(t *testing.T, privileges, script string) *workload {
		peer.exec(t, "SET sql_log_bin = 0; CREATE USER reader@'127.0.0.1'; "+
			"GRANT REPLICATION SLAVE, REPLICATION CLIENT"+privileges+" ON *.* TO reader@'127.0.0.1'")
		t.Cleanup(func() { peer.exec(t, "SET sql_log_bin = 0; DROP USER reader@'127.0.0.1'") })
		cluster.follow(t, peer, peer.endOfLog(t))
		cluster.exec(t, "STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_USER = 'reader'")
		w := newWorkload(t, 0, peer, cluster)
		w.must(twoRows + script)
		cluster.exec(t, "START REPLICA")
		return w
	}
	t.Run("corrected", func(t *testing.T) {
		w := start(t, ", SELECT", diverge)
		require.Contains(t, cluster.awaitEnd(t, peer), differs)
		cluster.exec(t, "START REPLICA")
		require.Contains(t, cluster.awaitVerification(t), differs)
		cluster.exec(t, "UPDATE copies_0.t SET n = 5 WHERE id = 1; START REPLICA")
		requireReplicated(t, w, cluster)
		require.Empty(t, cluster.channelWarnings(t))
	})
	t.Run("accepted", func(t *testing.T) {
		w := start(t, ", SELECT, LOCK TABLES", diverge+", ENGINE = MyISAM")
		require.Contains(t, cluster.awaitEnd(t, peer), differs)
		w.must("INSERT INTO t VALUES (3, 0)")
		cluster.exec(t, "SET GLOBAL sql_replica_skip_counter = 1; START REPLICA")
		cluster.catchUp(t, peer)
		require.Len(t, cluster.records(t, "SELECT * FROM copies_0.t"), 3)
		require.Regexp(t, "copies_0.t differs .* accepted the difference", cluster.channelWarnings(t))
	})
	t.Run("renamed", func(t *testing.T) {
		start(t, ", SELECT, LOCK TABLES", diverge+"; RENAME TABLE t TO u; ALTER TABLE u CHANGE n m DECIMAL(12,1), RENAME v; FLUSH LOGS")
		require.Regexp(t, "Table copies_0.v differs .* column m", cluster.awaitEnd(t, peer))
	})
	t.Run("dropped", func(t *testing.T) {
		requireReplicated(t, start(t, ", SELECT", diverge+"; DROP TABLE t; CREATE TABLE u (a INT)"), cluster)
		require.Empty(t, cluster.channelWarnings(t))
	})
	t.Run("without SELECT", func(t *testing.T) {
		start(t, "", diverge)
		cluster.catchUp(t, peer)
		require.Regexp(t, "rows of copies_0.t are not verified .* needs SELECT", cluster.channelWarnings(t))
		cluster.exec(t, "STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_USER = 'root'; START REPLICA")
		require.Contains(t, cluster.awaitVerification(t), differs)
	})
	t.Run("concurrent writes", func(t *testing.T) {
		w := start(t, ", SELECT, LOCK TABLES", "DO 0")
		ctx, cancel := context.WithCancel(t.Context())
		var writer sync.WaitGroup
		defer writer.Wait()
		defer cancel()
		writer.Go(func() {
			for pace := time.Tick(2 * time.Millisecond); ctx.Err() == nil; <-pace {
				_, err := peer.db.Exec("UPDATE copies_0.t SET n = n + 1 WHERE id = 2")
				assert.NoError(t, err)
			}
		})
		w.must("ALTER TABLE t MODIFY n CHAR(9)")
		cluster.catchUp(t, peer)
		require.Empty(t, cluster.awaitVerification(t))
		w.must(diverge)
		cluster.awaitEnd(t, peer)
		require.Contains(t, cluster.awaitVerification(t), differs)
	})
}

// awaitVerification waits until the channel has no unverified table, or has stopped. It then returns the error.
func (s *server) awaitVerification(t *testing.T) (reason string) {
	require.Eventually(t, func() bool {
		pending := strings.Contains(s.channelWarnings(t), "not verified")
		if status := s.records(t, "SHOW REPLICA STATUS")[0]; status["Last_SQL_Error"] != "" {
			reason = fmt.Sprintf("%s: %s", status["Last_SQL_Errno"], status["Last_SQL_Error"])
		}
		return !pending || reason != ""
	}, timeout, 50*time.Millisecond)
	return reason
}
