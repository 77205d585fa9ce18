package wire

import (
	"encoding/binary"
	"io"
	"math"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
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
	for i, refused := range []func(types []byte) []byte{
		func(types []byte) []byte { sendLong([]byte("first")); return execute(types, padding) },
		func(types []byte) []byte { sendLong(padding); return execute(types) },
	} {
		for _, typ := range []byte{mysql.TypeLonglong, mysql.TypeDouble} {
			require.EqualValues(t, mysql.ErrOutofMemory, errorCode(refused([]byte{1, typ, 0})))
			require.Equal(t, i == 0, f.refusedValues.Load(), "only an execution keeps its reservation while it runs")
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
func TestClientLeavesBeforeItsCommandIsRead(t *testing.T) {
	f := startFake(t)
	f.memory = make(chan struct{})
	c := dialRaw(t, f)
	c.login(0)
	c.resetSequence()
	c.put(append([]byte{mysql.ComQuery}, make([]byte, delayedCommand)...))
	require.NoError(t, c.net.(*net.TCPConn).CloseWrite())
	f.memory <- struct{}{} // the reservation before the read
	time.AfterFunc(2*watchAfter, func() { close(f.memory) })
	_, err := c.read()
	require.ErrorIs(t, err, io.EOF)
}
