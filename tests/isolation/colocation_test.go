package isolation

import (
	"database/sql"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/deployment"
)

// TestColocation runs the transactions of tenants on four nodes, until all commit in one phase. Each inserts a row with a foreign
// key. No statement fails while the regions move, no write is lost, and concurrent AUTO_INCREMENT values stay in order.
func TestColocation(t *testing.T) {
	if testing.Short() {
		t.Skip("groups take half a minute to form")
	}
	t.Parallel()
	const nodes, tenants = 4, 8
	c := deployment.Start(t, deployment.Config{Nodes: nodes})
	s := clusterSite(t, c, 1)
	s.resetDatabase(t)
	var clients []*sql.Conn
	for i := range tenants {
		clients = append(clients, s.connect(t, i))
	}
	do(t, clients[0], "CREATE TABLE events (id INT AUTO_INCREMENT PRIMARY KEY, round INT)",
		"CREATE TABLE accounts (tenant INT PRIMARY KEY)", "CREATE TABLE totals (tenant INT PRIMARY KEY, n INT)",
		"CREATE TABLE orders (tenant INT, id INT, PRIMARY KEY (tenant, id), FOREIGN KEY (tenant) REFERENCES accounts (tenant))",
		"INSERT INTO accounts VALUES (0), (1), (2), (3), (4), (5), (6), (7)", "INSERT INTO totals SELECT tenant, 0 FROM accounts")
	for _, table := range []string{"accounts", "totals", "orders"} {
		do(t, clients[0], "SPLIT TABLE "+table+" BY (0), (1), (2), (3), (4), (5), (6), (7)")
	}
	onePhase := func() (sum float64) {
		for _, server := range c.Servers {
			metrics, err := server.Metrics()
			require.NoError(t, err)
			sum += metrics[`scree_txn_optimizations_total{type="one_phase_validation"}`]
		}
		return sum
	}
	const roundsPerCheck = 10
	rounds, pace, deadline := 0, time.Tick(200*time.Millisecond), time.Now().Add(5*time.Minute)
	for before, now := 0.0, onePhase(); now-before < 0.95*roundsPerCheck*tenants && !t.Failed(); before, now = now, onePhase() {
		require.True(t, time.Now().Before(deadline), "only %v of the last commits took one phase", now-before)
		for range roundsPerCheck {
			<-pace
			rounds++
			var round sync.WaitGroup
			for i, conn := range clients {
				round.Go(func() { placeOrder(t, conn, (i+rounds)%tenants, rounds) })
			}
			round.Wait()
		}
	}
	for _, query := range []string{"SELECT SUM(n) FROM totals", "SELECT COUNT(*) FROM orders", "SELECT COUNT(*) FROM events"} {
		assert.Equal(t, fmt.Sprint(rounds*tenants), ask(t, clients[0], query), query)
	}
	assert.Equal(t, "0", ask(t, clients[0], "SELECT SUM(back) FROM (SELECT round < LAG(round) OVER (ORDER BY id) back FROM events) e"))
}

func placeOrder(t *testing.T, conn *sql.Conn, tenant, round int) {
	for _, text := range []string{
		fmt.Sprintf("INSERT INTO events (round) VALUES (%d)", round), "BEGIN",
		fmt.Sprintf("INSERT INTO orders VALUES (%d, %d)", tenant, round),
		fmt.Sprintf("UPDATE totals SET n = n + 1 WHERE tenant = %d", tenant), "COMMIT",
	} {
		_, err := conn.ExecContext(t.Context(), text)
		assert.NoError(t, err, text)
	}
}
