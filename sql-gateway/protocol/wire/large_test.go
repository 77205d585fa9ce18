package wire

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/spill"
)

// A command that the session has no memory for gets its error. The connection goes on, and a prepared statement keeps the types of
// the refused execution and drops its long data.
func TestRefusedCommands(t *testing.T) {
	f := startFake(t)
	f.results["echo"] = fakeResult{params: 1, echo: true}
	c := dialRaw(t, f)
	c.login(0)
	padding := make([]byte, refusedCommand)
	require.EqualValues(t, mysql.ErrOutofMemory, errorCode(c.command(mysql.ComQuery, padding)))

	id := c.command(mysql.ComStmtPrepare, []byte("echo"))[1:5]
	c.get() // the parameter
	c.get() // EOF
	execute := func(parts ...[]byte) []byte {
		return c.command(mysql.ComStmtExecute, slices.Concat(id, []byte{0, 1, 0, 0, 0, 0}, slices.Concat(parts...)))
	}
	sendLong := func(data []byte) {
		c.resetSequence()
		c.put(slices.Concat([]byte{mysql.ComStmtSendLongData}, id, []byte{0, 0}, data))
	}
	value := binary.LittleEndian.AppendUint64(nil, math.Float64bits(2.5))
	for _, refused := range []func(types []byte) []byte{
		func(types []byte) []byte { sendLong([]byte("first")); return execute(types, padding) },
		func(types []byte) []byte { sendLong(padding); return execute(types) },
	} {
		for _, typ := range []byte{mysql.TypeLonglong, mysql.TypeDouble} {
			require.EqualValues(t, mysql.ErrOutofMemory, errorCode(refused([]byte{1, typ, 0})))
			require.True(t, f.refusedValues.Swap(false), "long data counts at its execution")
			require.Equal(t, []byte{1}, execute([]byte{0}, value))
			column := c.get()
			require.Equal(t, typ, column[len(column)-6])
			c.get() // EOF
			require.Equal(t, value, c.get()[2:])
			c.get() // EOF
		}
	}
}

// A command does not run if its client has left while it waited for memory.
func TestClientLeavesBeforeItsCommandIsLoaded(t *testing.T) {
	f := startFake(t)
	c := dialRaw(t, f)
	c.login(0)
	c.resetSequence()
	c.put(append([]byte{mysql.ComQuery}, make([]byte, delayedCommand)...))
	require.NoError(t, c.net.(*net.TCPConn).CloseWrite())
	_, err := c.read()
	require.ErrorIs(t, err, io.EOF)
}

// Clients that stop within a command or after their long data reserve nothing, and hold no more memory than the spooler has. Others
// are served meanwhile, and nothing is left when they have gone.
func TestUnfinishedUploadsHoldNoMemory(t *testing.T) {
	const size = 1 << 20
	f := startFake(t)
	f.results["echo"] = fakeResult{params: 1, echo: true}
	zstd, err := newZstdCodec(3)
	require.NoError(t, err)
	unfinished := slices.Concat([]byte{0xfe, 0xff, 0xff, 0, mysql.ComQuery}, make([]byte, size))
	var clients []*rawClient
	for caps, z := range map[uint32]codec{0: nil, mysql.ClientCompress: new(zlibCodec), mysql.ClientZstdCompressionAlgorithm: zstd} {
		c := dialRaw(t, f)
		c.login(caps)
		sent := unfinished
		if z != nil { // one large frame
			var frame bytes.Buffer
			require.NoError(t, z.compress(&frame, unfinished))
			header := binary.LittleEndian.AppendUint32(nil, uint32(frame.Len()))
			sent = slices.Concat(binary.LittleEndian.AppendUint32(header, uint32(len(unfinished)))[:compressedHeader], frame.Bytes())
		}
		_, err := c.net.Write(sent)
		require.NoError(t, err)
		clients = append(clients, c)
	}
	idle := dialRaw(t, f)
	idle.login(0)
	id := slices.Clone(idle.command(mysql.ComStmtPrepare, []byte("echo"))[1:5])
	idle.resetSequence()
	idle.put(slices.Concat([]byte{mysql.ComStmtSendLongData}, id, []byte{0, 0}, make([]byte, size)))
	clients = append(clients, idle)

	kept := func() int64 { return f.spooler.Dir.Used() + f.spooler.used.Load() }
	require.Eventually(t, func() bool { return kept() >= 4*(size-readChunk) }, time.Minute, time.Millisecond)
	require.Zero(t, f.reservations.Load())
	require.Eventually(t, func() bool { return f.spooler.used.Load() <= spoolerLimit }, time.Minute, time.Millisecond)

	long, back := strings.Repeat("0123456789", size/3), ""
	for _, options := range []string{"", "maxAllowedPacket=100000", "compress=true"} { // the second sends long data
		require.NoError(t, open(t, f, "root@tcp(%s)/?"+options).QueryRowContext(t.Context(), "echo", long).Scan(&back))
		require.True(t, long == back, options)
	}
	require.EqualValues(t, 3, f.reservations.Load())

	for _, c := range clients {
		require.NoError(t, c.net.Close())
	}
	require.Eventually(t, func() bool { return kept() == 0 && f.files.Len() == 0 }, time.Minute, time.Millisecond)
}

// A command that fits neither in memory nor on the disk is refused, and its connection goes on.
func TestCommandWithoutRoom(t *testing.T) {
	f := startFake(t)
	f.files.WriteErr = func(int) error { return syscall.ENOSPC }
	c := dialRaw(t, f)
	c.login(0)
	require.EqualValues(t, value.CodeMemoryQuota, errorCode(c.command(mysql.ComQuery, make([]byte, 2*spoolerLimit))))
	require.EqualValues(t, mysql.OKHeader, c.command(mysql.ComPing, nil)[0])
	require.Zero(t, f.files.Len())
}

// Pieces of several parameters may alternate.
func TestLongDataOfSeveralParameters(t *testing.T) {
	var l longData
	s := &Spooler{Dir: spill.NewDir(new(spill.MemFS), "spool", 0), Limit: func() int64 { return 100 }}
	want := map[int][]byte{}
	for i := range 100 {
		piece := bytes.Repeat([]byte{byte(i)}, i%7*(i%3))
		require.NoError(t, l.add(s, i%3, piece))
		want[i%3] = append(append([]byte{}, want[i%3]...), piece...)
	}
	got, err := l.load()
	require.NoError(t, err)
	require.Equal(t, want, got)
	require.NoError(t, l.Close())
	require.Zero(t, s.Dir.Used()+s.used.Load())
}
