package wire

import (
	"context"
	"io"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

// startFrames compresses the rest of the connection. From then on the client numbers as those in C do: its packets go on from the number of the
// last frame, which has nothing to do with those of the packets in it.
func (c *rawClient) startFrames(z codec) {
	frames := newCompressed(c.net, z)
	c.r.Reset(frames)
	c.w, c.framed = frames, true
}

func (c *rawClient) frames() *compressed { return c.w.(*compressed) }

// begins a command.
func (c *rawClient) compressedCommand(code byte, arg []byte) []byte {
	c.frames().seq = 0
	return c.command(code, arg)
}

// answer sends a packet within a command.
func (c *rawClient) answer(payload string) {
	c.seq = c.frames().seq
	c.put([]byte(payload))
}

// A file that is not the first thing in the answer arrives also over a compressed connection, whatever the algorithm; so do results of several
// frames and parameters that are sent apart. Each was read from packets with the numbers of frames.
func TestCompressedNumbers(t *testing.T) {
	f := startFake(t)
	one := fakeResult{cols: []Column{{Name: "a", Type: typeOf(column.TypeVarchar)}}, rows: [][]datum.Datum{{datum.NewString(strings.Repeat("long ", 40_000))}}}
	load := fakeResult{infile: true}
	first, second := one, load
	first.more, second.more = &second, &one
	f.results["a; load; a"] = first
	zstd, err := newZstdCodec(7)
	require.NoError(t, err)
	for caps, z := range map[uint32]codec{mysql.ClientCompress: new(zlibCodec), mysql.ClientZstdCompressionAlgorithm: zstd} {
		c := dialRaw(t, f)
		c.login(caps | mysql.ClientLocalFiles | mysql.ClientMultiResults)
		s := <-f.opened
		c.startFrames(z)
		for range 2 {
			c.compressedCommand(mysql.ComQuery, []byte("a; load; a"))
			for range 4 { // column, EOF, row, EOF
				c.get()
			}
			require.Equal(t, "\xfbReader::file", string(c.get()))
			c.answer(strings.Repeat("a line\n", 1000))
			c.answer("the last\n")
			c.answer("")
			ok := c.get()
			require.Equal(t, byte(mysql.OKHeader), ok[0])
			require.Equal(t, strings.Repeat("a line\n", 1000)+"the last\n", s.file)
			for range 5 {
				c.get()
			}
		}
	}
}

// A frame with a wrong number ends the connection: one was lost, or comes from elsewhere.
func TestCompressedOutOfOrder(t *testing.T) {
	c := dialRaw(t, startFake(t))
	c.login(mysql.ClientCompress)
	c.startFrames(new(zlibCodec))
	c.frames().seq = 5
	c.resetSequence()
	c.put([]byte{mysql.ComPing})
	c.frames().seq = 0
	require.Equal(t, uint16(mysql.ErrNetPacketsOutOfOrder), errorCode(c.get()))
}

// TestCompressedDriver is the same with a driver that counts packets and frames apart.
func TestCompressedDriver(t *testing.T) {
	f := startFake(t)
	load := fakeResult{infile: true}
	first := fakeResult{more: &load}
	f.results["nothing; load"] = first
	f.results["echo"] = fakeResult{params: 1, echo: true}
	driver.RegisterReaderHandler("file", func() io.Reader { return strings.NewReader(strings.Repeat("a line\n", 100_000)) })
	defer driver.DeregisterReaderHandler("file")
	conn, err := open(t, f, "root@tcp(%s)/?compress=true&multiStatements=true").Conn(context.Background())
	require.NoError(t, err)
	defer conn.Close()
	_, err = conn.ExecContext(t.Context(), "nothing; load")
	require.NoError(t, err)
	s := <-f.opened
	require.Len(t, s.file, 700_000)
	long := strings.Repeat("x", 1<<20) // goes as long data
	var back string
	require.NoError(t, conn.QueryRowContext(t.Context(), "echo", long).Scan(&back))
	require.True(t, long == back)
}
