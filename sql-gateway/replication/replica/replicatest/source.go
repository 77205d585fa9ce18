// Package replicatest provides fake replication sources for tests. Each serves a binary log recorded from MySQL or MariaDB.
//
// The logs MySQL and MariaDB were produced by the statements in source.sql. MySQLEdges and MariaDBEdges were produced by edges.sql,
// on servers in UTC.
package replicatest

import (
	_ "embed" // the logs
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/go-mysql-org/go-mysql/server"
	"github.com/stretchr/testify/require"
)

// Log is a recorded binary log and the version of the server that wrote it.
type Log struct {
	version string
	events  []byte
}

//go:embed mysql-9.7.binlog
var mysqlLog []byte

//go:embed mariadb-10.11.binlog
var mariadbLog []byte

//go:embed mysql-9.7-edges.binlog
var mysqlEdges []byte

//go:embed mariadb-10.11-edges.binlog
var mariadbEdges []byte

// The recorded logs.
var (
	MySQL   = Log{"9.7.0", mysqlLog}
	MariaDB = Log{"5.5.5-10.11.19-MariaDB", mariadbLog}

	// These logs have a table rec.expected with queries and the source's results for them.
	MySQLEdges   = Log{MySQL.version, mysqlEdges}
	MariaDBEdges = Log{MariaDB.version, mariadbEdges}
)

// File is the file name under which a log is served.
const File = "bin.000002"

// Source serves a log to the user "repl" with the password "secret". Each connection has its own goroutine. mu guards queries,
// replicas, and streams, which the test's cleanup terminates.
type Source struct {
	server.EmptyReplicationHandler
	Port string
	log  Log

	mu       sync.Mutex
	queries  []string
	replicas []uint32
	streams  []*replication.BinlogStreamer
}

// Queries returns the statements that the source has received.
func (s *Source) Queries() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.queries)
}

// Start starts a source that stops when the test ends.
func Start(t testing.TB, log Log) *Source {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s := &Source{log: log}
	_, s.Port, err = net.SplitHostPort(l.Addr().String())
	require.NoError(t, err)
	conf := server.NewServer(log.version, mysql.DEFAULT_COLLATION_ID, mysql.AUTH_NATIVE_PASSWORD, nil, nil)
	users := server.NewInMemoryAuthenticationHandler(mysql.AUTH_NATIVE_PASSWORD)
	require.NoError(t, users.AddUser("repl", "secret"))
	var served sync.WaitGroup
	served.Go(func() {
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			served.Go(func() {
				defer nc.Close()
				conn, err := conf.NewCustomizedConn(nc, users, &session{Source: s})
				for err == nil {
					err = conn.HandleCommand()
				}
			})
		}
	})
	t.Cleanup(func() {
		l.Close()
		s.mu.Lock()
		for _, stream := range s.streams {
			stream.AddErrorToStreamer(errors.New("source is shutting down"))
		}
		s.mu.Unlock()
		served.Wait()
	})
	return s
}

// session is a connection to a Source. Like a server with a low global max_join_size, it refuses queries without sql_big_selects.
type session struct {
	*Source
	bigSelects bool
}

// HandleQuery implements server.Handler.
func (s *session) HandleQuery(query string) (*mysql.Result, error) {
	s.mu.Lock()
	s.queries = append(s.queries, strings.Clone(query))
	s.mu.Unlock()
	if strings.HasPrefix(query, "SET") {
		s.bigSelects = s.bigSelects || strings.Contains(query, "sql_big_selects = 1")
		return nil, nil
	}
	if !s.bigSelects {
		return nil, mysql.NewDefaultError(mysql.ER_TOO_BIG_SELECT)
	}
	value := ""
	for part, v := range map[string]string{
		"binlog_format": "ROW", "server_id": "9", "server_uuid": "u", "time_zone": "UTC", "lower_case_table_names": "0",
		"default_storage_engine": "InnoDB",
	} {
		if strings.Contains(query, part) {
			value = v
		}
	}
	set, err := mysql.BuildSimpleTextResultset([]string{"name", "value", "detail"}, [][]any{{value, value, value}})
	return mysql.NewResult(set), err
}

// HandleRegisterSlave implements server.ReplicationHandler.
func (s *Source) HandleRegisterSlave(request []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replicas = append(s.replicas, binary.LittleEndian.Uint32(request))
	return nil
}

// Replicas returns the server IDs with which replicas have registered.
func (s *Source) Replicas() []uint32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.replicas)
}

// HandleBinlogDump implements server.ReplicationHandler.
func (s *Source) HandleBinlogDump(from mysql.Position) (*replication.BinlogStreamer, error) {
	out := replication.NewBinlogStreamer()
	s.mu.Lock()
	s.streams = append(s.streams, out)
	s.mu.Unlock()
	events := [][]byte{rotateEvent(from.Pos)}
	s.forEachEvent(func(at uint32, event []byte) {
		if at >= from.Pos || at == firstEventPos { // the format description event is always sent
			events = append(events, event)
		}
	})
	for _, e := range events {
		if err := out.AddEventToStreamer(&replication.BinlogEvent{RawData: e}); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// firstEventPos is the position of the first event, after the magic number.
const firstEventPos = 4

// rotateEvent returns the artificial ROTATE event that announces the log file.
func rotateEvent(pos uint32) []byte {
	event := binary.LittleEndian.AppendUint64(make([]byte, replication.EventHeaderSize), uint64(max(pos, firstEventPos)))
	event = append(event, File...)
	event[4] = byte(replication.ROTATE_EVENT)
	binary.LittleEndian.PutUint32(event[9:], uint32(len(event)))
	binary.LittleEndian.PutUint16(event[17:], replication.LOG_EVENT_ARTIFICIAL_F)
	return event
}

// forEachEvent calls do with each event and its position.
func (s *Source) forEachEvent(do func(at uint32, event []byte)) {
	for at := uint32(firstEventPos); int(at) < len(s.log.events); {
		size := binary.LittleEndian.Uint32(s.log.events[at+9:])
		do(at, s.log.events[at:at+size])
		at += size
	}
}

// Transaction returns the start position of the first transaction whose events contain text.
func (s *Source) Transaction(text string) (begin uint32) {
	found := false
	s.forEachEvent(func(at uint32, event []byte) {
		if found {
			return
		}
		if kind := replication.EventType(event[4]); kind == replication.GTID_EVENT || kind == replication.MARIADB_GTID_EVENT {
			begin = at
		}
		found = strings.Contains(string(event), text)
	})
	return begin
}

// End returns the end position of the last transaction.
func (s *Source) End() (end string) {
	s.forEachEvent(func(at uint32, event []byte) {
		if kind := replication.EventType(event[4]); kind == replication.XID_EVENT || kind == replication.QUERY_EVENT {
			end = fmt.Sprint(int(at) + len(event))
		}
	})
	return end
}
