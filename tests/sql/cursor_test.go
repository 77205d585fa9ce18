package sql

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// cursorClient executes statements with server-side cursors, as Connector/J does with useCursorFetch and C programs with
// STMT_ATTR_CURSOR_TYPE. No Go driver has them, so the packets are made here.
type cursorClient struct {
	t *testing.T
	*client.Conn
}

func newCursorClient(t *testing.T, c *testcluster.Cluster) *cursorClient {
	conn, err := client.Connect(c.Gateway.Addr().String(), "root", "", "test", func(c *client.Conn) error {
		c.UnsetCapability(mysql.CLIENT_DEPRECATE_EOF)
		return nil
	})
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return &cursorClient{t, conn}
}

func (c *cursorClient) prepare(text string) uint32 {
	st, err := c.Prepare(text)
	require.NoError(c.t, err)
	return st.ID
}

// send sends a command whose first argument is a statement, and returns the first packet of the answer.
func (c *cursorClient) send(command byte, id uint32, rest ...byte) []byte {
	c.write(command, id, rest...)
	return c.read()
}

func (c *cursorClient) write(command byte, id uint32, rest ...byte) {
	c.ResetSequence()
	packet := append(make([]byte, 4), command) // room for the header
	packet = binary.LittleEndian.AppendUint32(packet, id)
	require.NoError(c.t, c.WritePacket(append(packet, rest...)))
}

func (c *cursorClient) read() []byte {
	p, err := c.ReadPacket()
	require.NoError(c.t, err)
	return p
}

// open executes a statement with a cursor.
func (c *cursorClient) open(id uint32) error {
	p := c.send(mysql.COM_STMT_EXECUTE, id, 1, 1, 0, 0, 0)
	if p[0] == mysql.ERR_HEADER {
		return packetError(p)
	}
	for range p[0] {
		c.read() // a column
	}
	require.NotZero(c.t, eofStatus(c.read())&mysql.SERVER_STATUS_CURSOR_EXISTS)
	return nil
}

// fetch returns the first column, a BIGINT, of up to n rows; last reports that there are no more.
func (c *cursorClient) fetch(id, n uint32) (rows []int64, last bool, err error) {
	p := c.send(mysql.COM_STMT_FETCH, id, binary.LittleEndian.AppendUint32(nil, n)...)
	for ; p[0] == mysql.OK_HEADER; p = c.read() {
		rows = append(rows, int64(binary.LittleEndian.Uint64(p[2:])))
	}
	if p[0] == mysql.ERR_HEADER {
		return rows, false, packetError(p)
	}
	return rows, eofStatus(p)&mysql.SERVER_STATUS_LAST_ROW_SEND != 0, nil
}

func eofStatus(p []byte) uint16 { return binary.LittleEndian.Uint16(p[3:]) }

func packetError(p []byte) error {
	return &mysql.MyError{Code: binary.LittleEndian.Uint16(p[1:]), State: string(p[4:9]), Message: string(p[9:])}
}

const cursorRows = 10_000

// startWithRows starts a cluster whose statements may use files, with the numbers below cursorRows in a table.
func startWithRows(t *testing.T) *testcluster.Cluster {
	c := testcluster.Start(t, testcluster.Options{Memory: executor.NewMemory(256 << 20)})
	_, err := c.DB.Exec("CREATE TABLE t (id BIGINT PRIMARY KEY)")
	require.NoError(t, err)
	values := make([]string, cursorRows)
	for i := range values {
		values[i] = fmt.Sprintf("(%d)", i)
	}
	_, err = c.DB.Exec("INSERT INTO t VALUES " + strings.Join(values, ","))
	require.NoError(t, err)
	return c
}

const largeResult = "SELECT id, REPEAT('x', 1000) FROM t ORDER BY id"

// TestCursorFetchesAll: a large result waits for its client in a file, and comes complete, in order, and as it was when the statement
// was executed.
func TestCursorFetchesAll(t *testing.T) {
	parallel(t)
	c := startWithRows(t)
	conn := newCursorClient(t, c)
	id := conn.prepare(largeResult)
	require.NoError(t, conn.open(id))
	require.NotZero(t, c.Nodes.Spill().Used())
	_, err := c.DB.Exec("DELETE FROM t")
	require.NoError(t, err)
	next := int64(0)
	for last := false; !last; {
		var rows []int64
		rows, last, err = conn.fetch(id, 999)
		require.NoError(t, err)
		for _, v := range rows {
			require.Equal(t, next, v)
			next++
		}
	}
	require.EqualValues(t, cursorRows, next)
	require.Zero(t, c.Nodes.Spill().Used())
}

// TestCursorFilesGo: however a cursor ends, its file goes.
func TestCursorFilesGo(t *testing.T) {
	parallel(t)
	c := startWithRows(t)
	spill := c.Nodes.Spill()
	for name, end := range map[string]func(conn *cursorClient, id uint32){
		"reset":   func(conn *cursorClient, id uint32) { conn.send(mysql.COM_STMT_RESET, id) },
		"execute": func(conn *cursorClient, id uint32) { conn.send(mysql.COM_STMT_EXECUTE, id, 0, 1, 0, 0, 0) },
		"close": func(conn *cursorClient, id uint32) {
			conn.write(mysql.COM_STMT_CLOSE, id) // has no answer
			require.NoError(conn.t, conn.Ping())
		},
		"end of the connection": func(conn *cursorClient, _ uint32) { conn.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			conn := newCursorClient(t, c)
			id := conn.prepare(largeResult)
			require.NoError(t, conn.open(id))
			_, _, err := conn.fetch(id, 10)
			require.NoError(t, err)
			require.NotZero(t, spill.Used())
			end(conn, id)
			require.Eventually(t, func() bool { return spill.Used() == 0 }, time.Minute, time.Millisecond)
		})
	}
}

// TestCursorErrors: a query that fails after thousands of rows has no result, and its connection goes on.
func TestCursorErrors(t *testing.T) {
	parallel(t)
	c := startWithRows(t)
	conn := newCursorClient(t, c)
	id := conn.prepare("SELECT id, EXP(id / 10) FROM t ORDER BY id") // more than a DOUBLE holds from row 7098 on
	var failure *mysql.MyError
	require.ErrorAs(t, conn.open(id), &failure)
	require.EqualValues(t, mysql.ER_DATA_OUT_OF_RANGE, failure.Code)
	_, _, err := conn.fetch(id, 10)
	require.ErrorAs(t, err, &failure)
	require.EqualValues(t, mysql.ER_STMT_HAS_NO_OPEN_CURSOR, failure.Code)
	require.NoError(t, conn.Ping())
}
