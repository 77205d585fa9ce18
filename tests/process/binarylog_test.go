package process

import (
	"context"
	"net"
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
