package process

import (
	"context"
	"net"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/stretchr/testify/require"
)

// TestBinaryLogWriterFailover kills the gateway that writes the binary log. Another gateway takes over, and a reader connected to
// it receives each transaction exactly once and in order.
func TestBinaryLogWriterFailover(t *testing.T) {
	parallel(t, light, 8)
	port, err := strconv.Atoi(freeOffset(t))
	require.NoError(t, err)
	dir := t.TempDir()
	role := func(name string, offset int, flags ...string) *process {
		return startRole(t, name, dir+"/"+name+strconv.Itoa(offset), append(flags, "--port-offset", strconv.Itoa(port+offset))...)
	}
	pd := role("pd", 0)
	role("store", 0, "--pd", pd.pd)
	writer := role("gateway", 0, "--pd", pd.pd, "--log-bin")
	db := writer.open(t)
	mustExec(t, db, "CREATE TABLE test.t (id INT PRIMARY KEY, n INT)", "INSERT INTO test.t VALUES (1, 0)")
	second := role("gateway", 1, "--pd", pd.pd, "--log-bin")
	other := second.open(t)
	for n := range 200 {
		if n == 100 {
			writer.kill(t)
		}
		mustExec(t, other, "UPDATE test.t SET n = n + 1")
	}

	host, portText, err := net.SplitHostPort(second.mysql)
	require.NoError(t, err)
	at, err := strconv.ParseUint(portText, 10, 16)
	require.NoError(t, err)
	syncer := replication.NewBinlogSyncer(replication.BinlogSyncerConfig{
		ServerID: 77, Flavor: "mysql", Host: host, Port: uint16(at), User: "root",
	})
	defer syncer.Close()
	events, err := syncer.StartSync(mysql.Position{Name: "binlog.000001", Pos: 4})
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for n := int32(0); n < 200; {
		e, err := events.GetEvent(ctx)
		require.NoError(t, err, "after %d", n)
		rows, ok := e.Event.(*replication.RowsEvent)
		if !ok || e.Header.EventType != replication.UPDATE_ROWS_EVENTv2 {
			continue
		}
		require.Equal(t, [][]any{{int32(1), n}, {int32(1), n + 1}}, rows.Rows)
		n++
	}
}

// TestUnloggedChangesAreInLogBackup loads the frame of a MySQL dump, which sets sql_log_bin = 0. Its changes are not in the binary
// log, also after a restart, but a restore from the log backup has them.
func TestUnloggedChangesAreInLogBackup(t *testing.T) {
	parallel(t, light, 3)
	dir, location, offset := t.TempDir(), filepath.Join(t.TempDir(), "backup"), freeOffset(t)
	p := start(t, dir, "--port-offset", offset, "--log-bin")
	db := p.open(t)
	db.SetMaxOpenConns(1)
	backUp := func() {
		_, stderr, code := scree(t, "backup", "log", location, "--pd", p.pd, "--once")
		require.Zero(t, code, stderr)
	}
	mustExec(t, db, "CREATE TABLE logged (id INT)")
	backUp()
	before := queryString(t, db, "SELECT @@gtid_executed")
	mustExec(t, db, "SET @MYSQLDUMP_TEMP_LOG_BIN = @@SESSION.SQL_LOG_BIN", "SET @@SESSION.SQL_LOG_BIN= 0",
		"SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ '3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5'",
		"CREATE TABLE unlogged (id INT PRIMARY KEY)", "LOCK TABLES unlogged WRITE", "INSERT INTO unlogged VALUES (1), (2)",
		"UNLOCK TABLES", "INSERT INTO logged VALUES (4)", "SET @@SESSION.SQL_LOG_BIN = @MYSQLDUMP_TEMP_LOG_BIN")
	backUp()
	require.Equal(t, 0, p.stop(t))

	db = start(t, dir, "--port-offset", offset, "--log-bin").open(t)
	require.Equal(t, before, queryString(t, db, "SELECT @@gtid_executed"))
	mustExec(t, db, "DELETE FROM unlogged")
	require.NotEqual(t, before, queryString(t, db, "SELECT @@gtid_executed"))
	db = start(t, filepath.Join(t.TempDir(), "data"), "--port-offset", freeOffset(t), "--restore", location).open(t)
	require.Equal(t, "7", queryString(t, db, "SELECT SUM(id) FROM (TABLE logged UNION ALL TABLE unlogged) both_tables"))
}
