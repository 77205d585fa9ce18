package process

import (
	"database/sql"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
)

// TestNodeKill kills the node that issues timestamps while a restricted account writes at all three nodes.
// The others go on. After the restart each node has every acknowledged row, and its resources return to their level.
func TestNodeKill(t *testing.T) {
	parallelShort(t, light, 15)
	const name = "Zoë Ångström, Ελλάδα, 東京 🗻"
	c := deployment.Start(t, deployment.Recommended)
	mustExec(t, c.Server(0).DB, "CREATE TABLE test.w (id BIGINT PRIMARY KEY, name VARCHAR(40), KEY (name))",
		fmt.Sprintf("SPLIT TABLE test.w BETWEEN (0) AND (%d) REGIONS %d", writers*writerSpan, writers),
		"CREATE USER app IDENTIFIED BY 'secret'", "GRANT SELECT, INSERT ON test.w TO app")
	clients := map[*deployment.Server]*sql.DB{}
	for _, s := range c.Servers {
		db, err := sql.Open("mysql", "app:secret@tcp("+s.Addr()+")/test")
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.Close()) })
		db.SetMaxIdleConns(writers)
		clients[s] = db
	}
	load := startWriteLoad(t, func(writer, id int) error {
		return execOnce(clients[c.Server(uint64(writer))], "INSERT INTO w VALUES (?, ?)", id, name)
	})
	load.awaitAll(t)
	require.Empty(t, load.takeFailures())

	victim := c.TimestampNode(t)
	require.NoError(t, victim.Kill())
	load.await(t, func(writer int) bool { return c.Server(uint64(writer)) != victim })
	victim.Restart(t)
	load.awaitAll(t)
	load.stop()

	for _, db := range clients {
		load.check(t, db)
		var rows, intact, indexed int
		const count = `SELECT COUNT(*), SUM(BINARY name = ?),
			(SELECT COUNT(*) FROM w FORCE INDEX (name) WHERE name = 'zoe angstrom, ΕΛΛΑΔΑ, 東京 🗻') FROM w USE INDEX ()`
		require.NoError(t, db.QueryRow(count, name).Scan(&rows, &intact, &indexed))
		require.Equal(t, []int{rows, rows}, []int{intact, indexed})
		require.ErrorContains(t, execOnce(db, "DELETE FROM w"), "1142")
	}
}
