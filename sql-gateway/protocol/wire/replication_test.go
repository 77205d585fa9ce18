package wire

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// A replica registers and then reads events by file position and by GTID set.
func TestReplication(t *testing.T) {
	srv := startFake(t)
	srv.events = [][]byte{[]byte("first"), []byte("second")}
	c := dialRaw(t, srv)
	c.login(0)
	s := <-srv.opened
	send := func(command byte, arg string) {
		c.resetSequence()
		c.put(append([]byte{command}, arg...))
	}
	receive := func() string { return string(c.get()) }
	send(mysql.ComRegisterSlave, "\x07\x00\x00\x00\x04host\x04user\x06secret\xea\x0c\x00\x00\x00\x00\x00\x00\x00\x00")
	require.Equal(t, byte(mysql.OKHeader), receive()[0])
	require.Equal(t, Replica{Server: 7, Host: "host", Port: 3306}, s.replica)

	for arg, want := range map[string]DumpRequest{
		"\x04\x01\x00\x00\x03\x00\x07\x00\x00\x00binlog.000002": {
			Server: 7, Flags: DumpNonBlocking | DumpHeartbeatV2, File: "binlog.000002", Position: 260,
		},
		"\x04\x00\x00\x00\x00\x00\x07\x00\x00\x00": {Server: 7, Position: 4},
	} {
		send(mysql.ComBinlogDump, arg)
		require.Equal(t, "\x00first", receive())
		require.Equal(t, "\x00second", receive())
		require.Equal(t, byte(mysql.EOFHeader), receive()[0])
		require.Equal(t, &want, s.dumped)
	}
	send(mysql.ComBinlogDumpGtid, "\x04\x00\x07\x00\x00\x00\x01\x00\x00\x00f\x04\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00{}")
	for range 3 {
		receive()
	}
	require.Equal(t, &DumpRequest{Server: 7, Flags: 4, File: "f", Position: 4, GTIDs: []byte("{}")}, s.dumped)

	send(mysql.ComBinlogDumpGtid, "\x04\x00\x07\x00\x00\x00\xff\xff\xff\xff")
	require.Equal(t, byte(mysql.ErrHeader), receive()[0])
}
