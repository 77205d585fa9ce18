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

// startFrames turns on compression for the rest of the connection. The client then numbers packets as the C client does: it
// continues from the sequence number of the last frame, which is unrelated to those of the packets inside the frame.
func (c *rawClient) startFrames(z codec) {
	frames := newCompressed(c.net, z, new(Spooler))
	c.r.Reset(frames)
	c.w, c.framed = frames, true
}

func (c *rawClient) frames() *compressed { return c.w.(*compressed) }

// compressedCommand resets the frame sequence, sends a command and returns the first packet of the response.
func (c *rawClient) compressedCommand(code byte, arg []byte) []byte {
	c.frames().seq = 0
	return c.command(code, arg)
}

// reply sends a packet in the middle of a command.
func (c *rawClient) reply(payload string) {
	c.seq = c.frames().seq
	c.put([]byte(payload))
}

// With either compression algorithm, LOAD DATA LOCAL works after an earlier result that spans several frames. The client numbers
// its packets from the frame sequence.
func TestCompressedSequenceNumbers(t *testing.T) {
	f := startFake(t)
	one := fakeResult{
		cols: []Column{{Name: "a", Type: typeOf(column.TypeVarchar)}},
		rows: [][]datum.Datum{{datum.NewString(strings.Repeat("long ", 40_000))}},
	}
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
			c.reply(strings.Repeat("a line\n", 1000))
			c.reply("the last\n")
			c.reply("")
			ok := c.get()
			require.Equal(t, byte(mysql.OKHeader), ok[0])
			require.Equal(t, strings.Repeat("a line\n", 1000)+"the last\n", s.file)
			for range 5 {
				c.get()
			}
		}
	}
}

// A frame with a wrong sequence number ends the connection, because a frame was lost or injected.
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

// LOAD DATA LOCAL and long-data parameters work over compression with a driver that numbers packets and frames separately.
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
	long := strings.Repeat("x", 1<<20) // sent as COM_STMT_SEND_LONG_DATA
	var back string
	require.NoError(t, conn.QueryRowContext(t.Context(), "echo", long).Scan(&back))
	require.True(t, long == back)
}
