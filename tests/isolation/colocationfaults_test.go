package isolation

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
	"github.com/scree-db/scree/tests/lib/listappend"
)

const historyTenants = 12

var historyTables = []string{"accounts", "stock", "orders"}

// TestColocationThroughFaults kills two of four nodes in turn, once the regions of tenants have begun to move together. One of them
// leads the placement drivers. The history of the clients on all nodes is strictly serializable, and lacks no acknowledged commit.
func TestColocationThroughFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("groups take half a minute to form")
	}
	t.Parallel()
	c := deployment.Start(t, deployment.Config{Nodes: 4})
	s := clusterSite(t, c, 1)
	s.resetDatabase(t)
	for _, table := range historyTables {
		for _, text := range []string{
			"CREATE TABLE script.%s (tenant INT, id INT, PRIMARY KEY (tenant, id))",
			"SPLIT TABLE script.%s BY (0), (1), (2), (3), (4), (5), (6), (7), (8), (9), (10), (11)",
		} {
			_, err := c.Servers[0].DB.ExecContext(t.Context(), fmt.Sprintf(text, table))
			require.NoError(t, err)
		}
	}
	placement := func() (peers string) {
		require.NoError(t, c.Servers[0].DB.QueryRowContext(t.Context(), `SELECT SUM(peer_id) FROM information_schema.tikv_region_peers
			WHERE region_id IN (SELECT region_id FROM information_schema.tikv_region_status WHERE db_name = 'script')`).Scan(&peers))
		return peers
	}
	await := func(what string, holds func() bool) {
		for poll, deadline := time.Tick(100*time.Millisecond), time.Now().Add(5*time.Minute); !holds(); <-poll {
			require.True(t, time.Now().Before(deadline), "timed out waiting for %s", what)
		}
	}

	h, scattered := new(tenantHistory), placement()
	stop := h.start(t.Context(), c)
	defer stop()
	await("a replica to move", func() bool { return placement() != scattered })
	leader := c.TimestampNode(t)
	other := c.Servers[len(c.Servers)-1] // it founded no cluster, and so has no placement driver
	for _, victim := range []*deployment.Server{other, leader} {
		require.NoError(t, victim.Kill())
		committed := h.committed.Load()
		await("commits without the node", func() bool { return h.committed.Load() > committed+4*historyTenants })
		victim.Restart(t)
	}
	stop()
	for tenant := range historyTenants {
		var reads []tenantOp
		for _, table := range historyTables {
			reads = append(reads, tenantOp{table: table, tenant: tenant})
		}
		await("the final read", func() bool { return h.transact(t.Context(), leader.DB, reads) })
	}
	require.NoError(t, listappend.CheckSerializable(h.txns))
}

// tenantHistory records transactions over sets. A set is the rows of a tenant in a table. It is safe for concurrent use.
type tenantHistory struct {
	clock     atomic.Int64 // also makes unique values
	committed atomic.Int64

	mu   sync.Mutex
	txns []listappend.Txn
}

type tenantOp struct {
	table   string
	tenant  int
	inserts bool // otherwise it reads
}

// start runs two clients on each node. A transaction reads one set and inserts into each table; a tenth of them cross tenants.
func (h *tenantHistory) start(ctx context.Context, c *deployment.Cluster) (stop func()) {
	var clients sync.WaitGroup
	var stopped atomic.Bool
	for i := range uint64(2 * len(c.Servers)) {
		random := rand.New(rand.NewPCG(i, 0))
		clients.Go(func() {
			for pace := time.Tick(250 * time.Millisecond); !stopped.Load(); <-pace {
				tenant := random.IntN(historyTenants)
				ops := []tenantOp{{table: historyTables[random.IntN(len(historyTables))], tenant: tenant}}
				for _, table := range historyTables {
					ops = append(ops, tenantOp{table, tenant, true})
				}
				if random.IntN(10) == 0 {
					ops[len(ops)-1].tenant = random.IntN(historyTenants)
				}
				h.transact(ctx, c.Server(i).DB, ops)
			}
		})
	}
	return func() { stopped.Store(true); clients.Wait() }
}

// transact records one transaction, and reports whether it is known to have committed.
func (h *tenantHistory) transact(ctx context.Context, db *sql.DB, ops []tenantOp) bool {
	out := listappend.Txn{Begin: int(h.clock.Add(1)), Status: listappend.Aborted}
	defer func() {
		out.End = int(h.clock.Add(1))
		h.mu.Lock()
		defer h.mu.Unlock()
		h.txns = append(h.txns, out)
	}()
	tx, err := db.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelSerializable})
	if err != nil {
		return false
	}
	defer func() { _ = tx.Rollback() }() // fails after the commit
	for _, op := range ops {
		done := listappend.Op{Key: fmt.Sprint(op.table, op.tenant)}
		if op.inserts {
			done.Append = int(h.clock.Add(1))
			_, err = tx.ExecContext(ctx, fmt.Sprintf("INSERT INTO script.%s VALUES (%d, %d)", op.table, op.tenant, done.Append))
		} else {
			done.Read, err = readIDs(ctx, tx, fmt.Sprintf("SELECT id FROM script.%s WHERE tenant = %d", op.table, op.tenant))
		}
		if out.Ops = append(out.Ops, done); err != nil {
			return false
		}
	}
	if out.Status = listappend.Unknown; tx.Commit() == nil {
		out.Status = listappend.Committed
		h.committed.Add(1)
	}
	return out.Status == listappend.Committed
}

func readIDs(ctx context.Context, tx *sql.Tx, query string) (ids []int, err error) {
	rows, err := tx.QueryContext(ctx, query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var id int
		if err := rows.Scan(&id); err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, rows.Err()
}
