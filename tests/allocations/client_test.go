//go:build !race

package allocations

import (
	"bufio"
	"encoding/binary"
	"io"
	"math"
	"net"
	"slices"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// client runs prepared statements over the MySQL protocol. Unlike a driver it allocates nothing, so that all allocations of the
// process are the server's.
type client struct {
	t       testing.TB
	conn    net.Conn
	in      *bufio.Reader
	buf     []byte // the packet that is being read or written
	types   []byte // of the parameters of the next execution
	values  []byte
	current uint32 // the statement of the next execution
	ids     map[string]uint32
}

const (
	headerSize  = 4
	errorPacket = 0xff
	eofPacket   = 0xfe
)

// connect logs in as root to the database test.
func connect(t testing.TB, addr string) *client {
	conn, err := net.Dial("tcp", addr)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, conn.Close()) })
	c := &client{t: t, conn: conn, in: bufio.NewReader(conn), ids: map[string]uint32{}}
	c.read()
	flags := mysql.ClientProtocol41 | mysql.ClientSecureConnection | mysql.ClientConnectWithDB | mysql.ClientPluginAuth
	c.buf = binary.LittleEndian.AppendUint32(c.buf[:headerSize], flags)
	c.buf = append(c.buf, 0, 0, 0, 1, mysql.UTF8MB4DefaultCollationID)
	c.buf = append(c.buf, make([]byte, 23)...)
	c.buf = append(c.buf, "root\x00\x00test\x00"+mysql.AuthNativePassword+"\x00"...)
	c.send(1)
	require.Zero(t, c.read()[0], "the answer to the login")
	return c
}

func (c *client) check(err error) {
	if err != nil {
		c.t.Fatal(err)
	}
}

// send writes the packet in buf, which begins with room for the header.
func (c *client) send(sequence byte) {
	binary.LittleEndian.PutUint32(c.buf, uint32(len(c.buf)-headerSize)|uint32(sequence)<<24)
	_, err := c.conn.Write(c.buf)
	c.check(err)
}

// read returns the next packet, and fails the test if it is an error.
func (c *client) read() []byte {
	c.buf = slices.Grow(c.buf[:0], headerSize)[:headerSize]
	_, err := io.ReadFull(c.in, c.buf)
	c.check(err)
	size := int(binary.LittleEndian.Uint32(c.buf) & 0xffffff)
	c.buf = slices.Grow(c.buf[:0], size)[:size]
	_, err = io.ReadFull(c.in, c.buf)
	c.check(err)
	if c.buf[0] == errorPacket {
		c.t.Fatalf("the server answered %q", c.buf[3:])
	}
	return c.buf
}

// skipList reads packets up to an EOF packet, and returns their number.
func (c *client) skipList() (n int) {
	for p := c.read(); p[0] != eofPacket || len(p) >= 9; p = c.read() {
		n++
	}
	return n
}

// statement begins an execution of text, which it prepares on first use.
func (c *client) statement(text string) *client {
	if _, ok := c.ids[text]; !ok {
		c.buf = append(append(c.buf[:headerSize], mysql.ComStmtPrepare), text...)
		c.send(0)
		p := c.read()
		c.ids[text] = binary.LittleEndian.Uint32(p[1:])
		for _, n := range []uint16{binary.LittleEndian.Uint16(p[7:]), binary.LittleEndian.Uint16(p[5:])} {
			if n > 0 {
				c.skipList()
			}
		}
	}
	c.current, c.types, c.values = c.ids[text], c.types[:0], c.values[:0]
	return c
}

func (c *client) ints(values ...int) *client {
	for _, v := range values {
		c.types, c.values = append(c.types, mysql.TypeLonglong, 0), binary.LittleEndian.AppendUint64(c.values, uint64(v))
	}
	return c
}

func (c *client) float(v float64) *client {
	c.types, c.values = append(c.types, mysql.TypeDouble, 0), binary.LittleEndian.AppendUint64(c.values, math.Float64bits(v))
	return c
}

// text adds a string of up to 250 bytes.
func (c *client) text(v string) *client {
	c.types, c.values = append(c.types, mysql.TypeString, 0), append(append(c.values, byte(len(v))), v...)
	return c
}

// run executes the statement, and checks the number of rows that it returns or changes.
func (c *client) run(wantRows int) {
	c.buf = binary.LittleEndian.AppendUint32(append(c.buf[:headerSize], mysql.ComStmtExecute), c.current)
	c.buf = append(c.buf, 0, 1, 0, 0, 0) // no cursor, one iteration
	if params := len(c.types) / 2; params > 0 {
		for range (params + 7) / 8 {
			c.buf = append(c.buf, 0) // no NULLs
		}
		c.buf = append(append(append(c.buf, 1), c.types...), c.values...)
	}
	c.send(0)
	var rows int
	if p := c.read(); p[0] == 0 {
		rows = int(p[1])
	} else {
		c.skipList()
		rows = c.skipList()
	}
	if rows != wantRows {
		c.t.Fatalf("statement %d has %d rows, want %d", c.current, rows, wantRows)
	}
}
