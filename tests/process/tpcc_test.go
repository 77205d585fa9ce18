package process

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/mariadbtest"
)

// TestTPCCThroughFaults runs TPC-C on a cluster and on a MySQL server that replicate to each other, while each store and gateway is
// killed once. In the end all table checksums must match and TPC-C's consistency checks must pass. `make replication` runs it.
func TestTPCCThroughFaults(t *testing.T) {
	parallel(t, heavy, 600)
	addr, tpc := os.Getenv("SCREE_TEST_MYSQL"), os.Getenv("GO_TPC")
	if addr == "" || tpc == "" {
		t.Skip("SCREE_TEST_MYSQL or GO_TPC is not set")
	}
	peer := mariadbtest.Connect(t, addr)
	defer resetReplication(t, peer)()
	c := startBinlogCluster(t)
	cluster := []*sql.DB{c.gateways[0].open(t), c.gateways[1].open(t)}
	host, port, err := net.SplitHostPort(c.gateways[0].mysql)
	require.NoError(t, err)
	followCluster(t, peer, host, port, "scree_out")
	followPeer(t, cluster[0], peer, addr, "scree_in")

	out := &tpcc{program: tpc, db: "scree_out", servers: []string{c.gateways[0].mysql, c.gateways[1].mysql}, connections: cluster}
	in := &tpcc{program: tpc, db: "scree_in", servers: []string{addr}, connections: []*sql.DB{peer}}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer func() { cancel(); running.Wait() }()
	out.prepare(t)
	in.prepare(t)
	requireSameTables(t, out.db, cluster[1], peer)
	requireSameTables(t, in.db, peer, cluster[1])
	running.Go(func() { out.run(ctx) })
	running.Go(func() { in.run(ctx) })
	c.killEach(t, func() { out.awaitProgress(t); in.awaitProgress(t) })
	cancel()
	running.Wait()
	requireSameTables(t, out.db, cluster[1], peer)
	requireSameTables(t, in.db, peer, cluster[1])
	for _, db := range []string{out.db, in.db} { // check the cluster only: MySQL has the same rows and takes many minutes
		text, err := (&tpcc{program: tpc, db: db}).command(t.Context(), c.gateways[0].mysql, "check").CombinedOutput()
		require.NoError(t, err, "%s", text)
		require.NotContains(t, string(text), " failed, err ", db)
	}
	t.Log("orders on the cluster and the server:", out.orders(), in.orders())
}

// tpcc is a TPC-C workload on one database, served by one server or several gateways.
type tpcc struct {
	program     string // go-tpc
	db          string
	servers     []string // host:port
	connections []*sql.DB
}

func (w *tpcc) command(ctx context.Context, server, do string, more ...string) *exec.Cmd {
	host, port, _ := strings.Cut(server, ":")
	args := []string{"tpcc", do, "-H", host, "-P", port, "-U", "root", "-D", w.db, "--warehouses", "1", "-T", "4"}
	return exec.CommandContext(ctx, w.program, append(args, more...)...)
}

// prepare loads one warehouse.
func (w *tpcc) prepare(t *testing.T) {
	db, dir := w.connections[0], t.TempDir()
	mustExec(t, db, "CREATE DATABASE "+w.db)
	text, err := w.command(t.Context(), w.servers[0], "prepare", "--output-type", "csv", "--output-dir", dir).CombinedOutput()
	require.NoError(t, err, "%s", text)
	files, err := filepath.Glob(filepath.Join(dir, w.db+".*.csv"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		mysql.RegisterLocalFile(file)
		table := strings.Split(filepath.Base(file), ".")[1]
		mustExec(t, db, fmt.Sprintf("LOAD DATA LOCAL INFILE '%s' INTO TABLE %s.%s FIELDS TERMINATED BY ',' OPTIONALLY "+
			"ENCLOSED BY '\"'",
			file, w.db, table))
		mysql.DeregisterLocalFile(file)
	}
}

// run runs transactions on each server in rotation until ctx ends. Errors from a killed server are ignored.
func (w *tpcc) run(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i++ {
		_ = w.command(ctx, w.servers[i%len(w.servers)], "run", "--ignore-error", "--silence", "--time", "5s").Run()
		select {
		case <-ctx.Done():
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// orders returns the number of orders so far, or 0 if no server responds.
func (w *tpcc) orders() (n int) {
	for _, db := range w.connections {
		if err := db.QueryRow("SELECT SUM(d_next_o_id) FROM " + w.db + ".district").Scan(&n); err == nil {
			return n
		}
	}
	return 0
}

// ordersBetween is the number of new orders between two faults.
const ordersBetween = 50

// tpccPatience allows for busy machines: a warehouse has half a million rows.
const tpccPatience = 5 * patience

func (w *tpcc) awaitProgress(t *testing.T) {
	want := 0
	require.Eventually(t, func() bool {
		now := w.orders()
		if want == 0 && now > 0 {
			want = now + ordersBetween
		}
		return want > 0 && now >= want
	}, tpccPatience, 100*time.Millisecond, "TPC-C makes no progress in "+w.db)
}

// requireSameTables waits until all tables of a database have the same rows at a source and its replica.
func requireSameTables(t *testing.T, name string, source, replica *sql.DB) {
	t.Helper()
	want, err := tableChecksums(source, name)
	require.NoError(t, err)
	require.Len(t, want, 9)
	t.Log(name, want)
	end, err := progressMarker(source, name)
	require.NoError(t, err)
	var got []string
	if !assert.Eventually(t, func() bool {
		if last, err := progressMarker(replica, name); err != nil || last != end {
			return false
		}
		got, err = tableChecksums(replica, name)
		return err == nil && assert.ObjectsAreEqual(want, got)
	}, tpccPatience, time.Second) {
		require.Equal(t, want, got, "%v\n%s", err, strings.Join(queryRows(t, replica, "SHOW REPLICA STATUS"), "\n"))
	}
}

// progressMarker returns a cheap value that differs between source and replica until the last transactions have been applied.
func progressMarker(db *sql.DB, name string) (last string, err error) {
	err = db.QueryRow(fmt.Sprintf("SELECT CONCAT_WS(' ', (SELECT SUM(d_next_o_id) FROM %[1]s.district), "+
		"(SELECT COUNT(*) FROM %[1]s.history), (SELECT COUNT(*) FROM %[1]s.stock))", name)).Scan(&last)
	return last, err
}

// tableChecksums returns the row count and an order-independent checksum of each table.
func tableChecksums(db *sql.DB, name string) (sums []string, err error) {
	rows, err := db.Query("SELECT table_name, GROUP_CONCAT(CONCAT('IFNULL(`', column_name, '`, ''NULL'')') "+
		"ORDER BY ordinal_position) FROM information_schema.columns "+
		"WHERE table_schema = ? GROUP BY table_name", name)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var table, columns, sum string
		if err := rows.Scan(&table, &columns); err != nil {
			return nil, err
		}
		query := "SELECT CONCAT(COUNT(*), ' ', SUM(CRC32(CONCAT_WS('|', " + columns + ")))) FROM " + name + "." + table
		if err := db.QueryRow(query).Scan(&sum); err != nil {
			return nil, err
		}
		sums = append(sums, table+" "+sum)
	}
	slices.Sort(sums) // bytewise, because servers collate names differently
	return sums, errors.Join(rows.Err(), rows.Close())
}
