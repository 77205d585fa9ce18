package process

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/mariadbtest"
)

const (
	accounts = 40
	// transfersBetween is the number of transactions that the cluster commits between two faults.
	transfersBetween = 30
)

// ledger creates a database of accounts. Transfers keep the total balance constant.
const ledger = `CREATE DATABASE %[1]s;
CREATE TABLE %[1]s.account (id INT PRIMARY KEY, balance DECIMAL(10,2), changed TIMESTAMP(3) NULL, KEY (balance));
CREATE TABLE %[1]s.transfer (id BIGINT PRIMARY KEY AUTO_INCREMENT, source INT, target INT, amount DECIMAL(10,2),
	FOREIGN KEY (source) REFERENCES %[1]s.account (id))`

// ledgerRows are queries that must return the same rows at a source and its replica.
var ledgerRows = []string{
	"SELECT id, balance, UNIX_TIMESTAMP(changed) FROM %s.account ORDER BY id",
	"SELECT * FROM %s.transfer ORDER BY id",
}

// TestReplicationSurvivesFaults replicates one database in each direction between a cluster and an external server, while each
// store and gateway is killed once. Both sides must converge.
//
// The external server is MariaDB, and also the one at SCREE_TEST_MYSQL if that is set: a MySQL server with gtid_mode = ON and no
// root password.
func TestReplicationSurvivesFaults(t *testing.T) {
	parallel(t, heavy, 30)
	t.Run("MariaDB", func(t *testing.T) {
		addr := mariadbtest.Start(t, "--server-id=7", "--log-bin=bin", "--binlog-format=ROW")
		peer := mariadbtest.Connect(t, addr)
		replicateThroughFaults(t, peer, addr, func(host, port string) {
			mustExec(t, peer, "SET GLOBAL replicate_wild_do_table = 'scree_out.%'",
				"CHANGE MASTER TO master_host = '"+host+"', master_port = "+port+
					", master_user = 'root', master_connect_retry = 1, master_log_file = 'binlog.000001', master_log_pos = 4, "+
					"master_use_gtid = no", "START SLAVE")
		})
	})
	t.Run("MySQL", func(t *testing.T) {
		addr := os.Getenv("SCREE_TEST_MYSQL")
		if addr == "" {
			t.Skip("SCREE_TEST_MYSQL is not set")
		}
		peer := mariadbtest.Connect(t, addr)
		defer resetReplication(t, peer)()
		replicateThroughFaults(t, peer, addr, func(host, port string) { followCluster(t, peer, host, port, "scree_out") })
	})
}

// resetReplication clears the replication state and test databases of a MySQL server. The returned function does so again.
func resetReplication(t *testing.T, peer *sql.DB) (atEnd func()) {
	reset := []string{"STOP REPLICA", "RESET REPLICA ALL", "DROP DATABASE IF EXISTS scree_in", "DROP DATABASE IF EXISTS scree_out"}
	mustExec(t, peer, append(reset, "RESET BINARY LOGS AND GTIDS")...)
	return func() { mustExec(t, peer, reset...) }
}

// followCluster makes a MySQL server replicate one database of the cluster from the start of its binary log.
func followCluster(t *testing.T, peer *sql.DB, host, port, name string) {
	mustExec(t, peer, "CHANGE REPLICATION FILTER REPLICATE_WILD_DO_TABLE = ('"+name+".%')",
		"CHANGE REPLICATION SOURCE TO source_host = '"+host+"', source_port = "+port+
			", source_user = 'root', source_connect_retry = 1, source_retry_count = 0, source_auto_position = 1, "+
			"get_source_public_key = 1, source_ssl = 0", "START REPLICA")
}

func replicateThroughFaults(t *testing.T, peer *sql.DB, addr string, follow func(host, port string)) {
	c := startBinlogCluster(t)
	clusters := []*sql.DB{c.gateways[0].open(t), c.gateways[1].open(t)}
	host, at, err := net.SplitHostPort(c.gateways[0].mysql)
	require.NoError(t, err)
	follow(host, at)
	followPeer(t, clusters[0], peer, addr, "scree_in")
	openLedger(t, clusters[0], "scree_out")
	openLedger(t, peer, "scree_in")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var committed atomic.Int64
	ended := make(chan struct{}, 4)
	for i := range cap(ended) {
		go func() {
			moveMoney(ctx, clusters, peer, uint64(i), &committed)
			ended <- struct{}{}
		}()
	}
	c.killEach(t, func() {
		want := committed.Load() + transfersBetween
		require.Eventually(t, func() bool { return committed.Load() >= want }, patience, 10*time.Millisecond)
	})
	cancel()
	for range cap(ended) {
		<-ended
	}
	requireSameLedger(t, clusters[1], peer, "scree_out")
	requireSameLedger(t, peer, clusters[1], "scree_in")
}

// binlogCluster is a cluster of three stores and two gateways with --log-bin, each in its own process.
type binlogCluster struct {
	stores, gateways []*process
	start            func(name string, i int) *process
}

func startBinlogCluster(t *testing.T) *binlogCluster {
	port, err := strconv.Atoi(freeOffset(t))
	require.NoError(t, err)
	dir, pd := t.TempDir(), ""
	c := &binlogCluster{start: func(name string, i int) *process {
		flags := []string{"--port-offset", strconv.Itoa(port + i)}
		if name != "pd" {
			flags = append(flags, "--pd", pd)
		}
		if name == "gateway" {
			flags = append(flags, "--log-bin")
		}
		return startRole(t, name, filepath.Join(dir, name+strconv.Itoa(i)), flags...)
	}}
	driver := c.start("pd", 0)
	pd = driver.pd
	for i := range 3 {
		c.stores = append(c.stores, c.start("store", i))
	}
	awaitReplicas(t, driver)
	for i := range 2 {
		c.gateways = append(c.gateways, c.start("gateway", i))
	}
	return c
}

// killEach kills and restarts each store and gateway once. It calls awaitProgress between the steps.
func (c *binlogCluster) killEach(t *testing.T, awaitProgress func()) {
	for i := range c.stores {
		awaitProgress()
		c.stores[i].kill(t)
		awaitProgress()
		c.stores[i] = c.start("store", i)
		if i < len(c.gateways) {
			awaitProgress()
			c.gateways[i].kill(t)
			awaitProgress()
			c.gateways[i] = c.start("gateway", i)
		}
	}
	awaitProgress()
}

// followPeer makes the cluster replicate one database of a server from its current binary log position.
func followPeer(t *testing.T, cluster, peer *sql.DB, addr, name string) {
	host, at, err := net.SplitHostPort(addr)
	require.NoError(t, err)
	var file, position string
	logs := queryRows(t, peer, "SHOW BINARY LOGS")
	_, err = fmt.Sscanf(logs[len(logs)-1], "[{%s true} {%s true}", &file, &position)
	require.NoError(t, err, logs)
	mustExec(t, cluster, fmt.Sprintf("CHANGE REPLICATION SOURCE TO source_host = '%s', source_port = %s, source_user = 'root', "+
		"source_connect_retry = 1, "+
		"source_log_file = '%s', source_log_pos = %s", host, at, file, position),
		"CHANGE REPLICATION FILTER REPLICATE_DO_DB = ("+name+")", "START REPLICA")
}

func openLedger(t *testing.T, db *sql.DB, name string) {
	mustExec(t, db, strings.Split(fmt.Sprintf(ledger, name), ";")...)
	for id := range accounts {
		mustExec(t, db, fmt.Sprintf("INSERT INTO %s.account VALUES (%d, 1000, NULL)", name, id))
	}
}

// moveMoney runs transfers alternately in the cluster and at its peer until ctx ends, and counts the cluster's commits. Failed
// transactions are not retried, because their gateway may be down.
func moveMoney(ctx context.Context, clusters []*sql.DB, peer *sql.DB, seed uint64, committed *atomic.Int64) {
	rnd := rand.New(rand.NewPCG(seed, 0))
	for pace := time.Tick(4 * loadInterval); ctx.Err() == nil; <-pace {
		if moveOnce(ctx, clusters[rnd.IntN(len(clusters))], "scree_out", rnd) == nil {
			committed.Add(1)
			_ = moveOnce(ctx, peer, "scree_in", rnd) // may fail with a deadlock
		}
	}
}

func moveOnce(ctx context.Context, db *sql.DB, name string, rnd *rand.Rand) error {
	txn, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = txn.Rollback() }() // fails harmlessly after a commit
	from, to, amount := rnd.IntN(accounts), rnd.IntN(accounts), rnd.IntN(100)
	for _, statement := range []string{
		fmt.Sprintf("UPDATE %s.account SET balance = balance - %d, changed = NOW(3) WHERE id = %d", name, amount, from),
		fmt.Sprintf("UPDATE %s.account SET balance = balance + %d, changed = NOW(3) WHERE id = %d", name, amount, to),
		fmt.Sprintf("INSERT INTO %s.transfer (source, target, amount) VALUES (%d, %d, %d)", name, from, to, amount),
		fmt.Sprintf("DELETE FROM %s.transfer WHERE source = %d AND target < %d", name, to, rnd.IntN(accounts)),
	} {
		if _, err := txn.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return txn.Commit()
}

// requireSameLedger waits until a replica has the same rows as its source.
func requireSameLedger(t *testing.T, source, replica *sql.DB, name string) {
	t.Helper()
	total := queryRows(t, source, "SELECT SUM(balance) FROM "+name+".account")
	require.Equal(t, []string{fmt.Sprintf("[{%d.00 true}]", accounts*1000)}, total)
	for _, query := range ledgerRows {
		query = fmt.Sprintf(query, name)
		want := queryRows(t, source, query)
		if !assert.Eventually(t, func() bool { return slices.Equal(want, queryRows(t, replica, query)) }, patience,
			100*time.Millisecond) {
			require.Equal(t, want, queryRows(t, replica, query), strings.Join(queryRows(t, replica, "SHOW REPLICA STATUS"), "\n"))
		}
	}
}
