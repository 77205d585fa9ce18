package copies

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// position is a position in a binary log.
type position struct {
	file   string
	offset uint64
}

func newPosition(t *testing.T, file, offset string) position {
	n, err := strconv.ParseUint(offset, 10, 64)
	require.NoError(t, err)
	return position{file, n}
}

func (s *server) endOfLog(t *testing.T) position {
	query := "SHOW BINARY LOG STATUS"
	if s.kind == mariaDB {
		query = "SHOW MASTER STATUS"
	}
	status := s.records(t, query)
	require.Len(t, status, 1, "the server has no binary log")
	return newPosition(t, status[0]["File"], status[0]["Position"])
}

// follow makes s a replica of source from a position.
func (s *server) follow(t *testing.T, source *server, from position) {
	host, port, err := net.SplitHostPort(source.addr)
	require.NoError(t, err)
	change := fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST = '%s', SOURCE_PORT = %s, SOURCE_USER = 'root', SOURCE_SSL = 0, "+
		"SOURCE_LOG_FILE = '%s', SOURCE_LOG_POS = %d", host, port, from.file, from.offset)
	switch s.kind {
	case mariaDB:
		change = strings.NewReplacer("REPLICATION SOURCE", "MASTER", "SOURCE_", "MASTER_").Replace(change) + ", MASTER_USE_GTID = no"
	case mySQL:
		change += ", SOURCE_AUTO_POSITION = 0"
	case scree:
	}
	s.exec(t, change)
	s.removeChannelAtEnd(t)
	s.exec(t, "START REPLICA")
}

func (s *server) removeChannelAtEnd(t *testing.T) {
	t.Cleanup(func() {
		s.exec(t, "STOP REPLICA")
		s.exec(t, "RESET REPLICA ALL")
	})
}

// catchUp waits until s has applied the whole log of source. It fails the test if the channel stops.
func (s *server) catchUp(t *testing.T, source *server) {
	if reason := s.awaitEnd(t, source); reason != "" {
		t.Fatalf("the replica has stopped with error %s", reason)
	}
}

// awaitEnd waits until s has applied the whole log of source, or has stopped. It then returns the error.
func (s *server) awaitEnd(t *testing.T, source *server) string {
	end, deadline := source.endOfLog(t), time.After(timeout)
	poll := time.NewTicker(50 * time.Millisecond)
	defer poll.Stop()
	for {
		channels := s.records(t, "SHOW REPLICA STATUS")
		require.Len(t, channels, 1)
		status := map[string]string{}
		for name, value := range channels[0] {
			status[strings.Replace(name, "Master", "Source", 1)] = value
		}
		if reason := status["Last_SQL_Error"] + status["Last_IO_Error"]; reason != "" {
			return status["Last_SQL_Errno"] + ": " + reason
		}
		at := newPosition(t, status["Relay_Source_Log_File"], status["Exec_Source_Log_Pos"])
		if at.file > end.file || at.file == end.file && at.offset >= end.offset {
			return ""
		}
		select {
		case <-poll.C:
		case <-deadline:
			t.Fatalf("the replica is at %v, and the source at %v", at, end)
		}
	}
}
