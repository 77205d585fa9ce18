package cluster

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/stretchr/testify/require"
)

// Libraries announce MariaDB's capabilities to every source. Only MariaDB itself must be spared MySQL's GTID events.
func TestOnlyMariaDBGetsNoGTIDs(t *testing.T) {
	l := startBinlogFixture(t)
	l.define("test", "CREATE TABLE t (id INT PRIMARY KEY)")
	l.resolve()
	for _, c := range []struct {
		name, client, set string
		registers, gtids  bool
	}{
		{"MariaDB", "libmariadb", "", true, false},
		{"Canal", "", ", @slave_uuid = UUID()", true, true},
		{"python-mysql-replication with report_slave", "pymysql", "", true, true},
		{"a library on MariaDB's client", "libmariadb", "", false, true},
	} {
		conn, err := client.Connect(l.Gateway.Addr().String(), "root", "", "", func(conn *client.Conn) error {
			conn.SetAttributes(map[string]string{"_client_name": c.client})
			return nil
		})
		require.NoError(t, err)
		_, err = conn.Execute("SET @master_binlog_checksum = 'CRC32', @mariadb_slave_capability = 4" + c.set)
		require.NoError(t, err)
		send := func(command byte, body []byte) {
			conn.ResetSequence()
			require.NoError(t, conn.WritePacket(append([]byte{0, 0, 0, 0, command}, body...)))
		}
		if c.registers {
			send(mysql.COM_REGISTER_SLAVE, append([]byte{7}, make([]byte, 16)...))
			_, err = conn.ReadOKPacket()
			require.NoError(t, err)
		}
		const nonBlocking = 1
		send(mysql.COM_BINLOG_DUMP, append(binary.LittleEndian.AppendUint32(nil, 4), nonBlocking, 0, 7, 0, 0, 0))
		var types []replication.EventType
		for {
			packet, err := conn.ReadPacket()
			require.NoError(t, err)
			if packet[0] != mysql.OK_HEADER {
				break
			}
			types = append(types, replication.EventType(packet[5]))
		}
		require.Contains(t, types, replication.QUERY_EVENT, c.name)
		require.Equal(t, c.gtids, slices.Contains(types, replication.GTID_EVENT), c.name)
		require.NoError(t, conn.Close())
	}
}
