package replica_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/replication/replica/replicatest"
)

// TestMain selects a local time zone on which no value may depend.
func TestMain(m *testing.M) {
	time.Local = time.FixedZone("", 9*3600)
	os.Exit(m.Run())
}

func TestCompressedTimestampsAreInUTC(t *testing.T) {
	s := replicatest.Start(t, replicatest.MySQLEdges)
	port, err := strconv.ParseUint(s.Port, 10, 16)
	require.NoError(t, err)
	ch := &replica.Channel{Host: "127.0.0.1", Port: uint16(port), User: "repl", Password: "secret", ServerID: 5, Heartbeat: 30}
	dial := replica.DialSource(slog.New(slog.DiscardHandler), 1<<20, 0)
	stream, err := dial(t.Context(), ch, replica.Position{File: replicatest.File})
	require.NoError(t, err)
	defer stream.Close()
	for {
		tx, err := stream.Next(t.Context())
		require.NoError(t, err)
		if len(tx.Changes) == 2 && tx.Changes[0].Table == "doc" {
			require.Equal(t, "2020-01-01 10:00:00", tx.Changes[0].After.Values[2])
			return
		}
	}
}

// A copy of a cluster registers under another server ID than the original, whose dump the source would otherwise end.
func TestCopyHasItsOwnServerID(t *testing.T) {
	s := replicatest.Start(t, replicatest.MySQL)
	port, err := strconv.ParseUint(s.Port, 10, 16)
	require.NoError(t, err)
	ch := &replica.Channel{Host: "127.0.0.1", Port: uint16(port), User: "repl", Password: "secret", ServerID: 1<<31 | 5, Heartbeat: 30}
	for _, salt := range []uint32{1 << 31, 1 << 31, 10} {
		dial := replica.DialSource(slog.New(slog.DiscardHandler), 1, salt)
		stream, err := dial(t.Context(), ch, replica.Position{File: replicatest.File})
		require.NoError(t, err)
		stream.Close()
	}
	require.Equal(t, []uint32{3<<30 | 5, 3<<30 | 5, 1 << 31}, s.Replicas())
}

// Neither the stream nor the check of the log sends KILL, which may reach another server than the dump did. Frequent heartbeats
// let the source notice the closed connection instead.
func TestClosingKillsNoSession(t *testing.T) {
	s := replicatest.Start(t, replicatest.MySQL)
	port, err := strconv.ParseUint(s.Port, 10, 16)
	require.NoError(t, err)
	ch := &replica.Channel{Host: "127.0.0.1", Port: uint16(port), User: "repl", Password: "secret", ServerID: 5, Heartbeat: 3600}
	from := replica.Position{File: replicatest.File, Pos: 4}
	for range 2 { // the second time with a fingerprint to check
		stream, err := replica.DialSource(slog.New(slog.DiscardHandler), 1<<20, 0)(t.Context(), ch, from)
		require.NoError(t, err)
		tx, err := stream.Next(t.Context())
		require.NoError(t, err)
		from = tx.End
		stream.Close()
	}
	queries := strings.Join(s.Queries(), "\n")
	require.NotContains(t, queries, "KILL")
	require.Equal(t, 2, strings.Count(queries, "@master_heartbeat_period = 1000000000,"))
	require.Equal(t, 1, strings.Count(queries, "@master_heartbeat_period = 100000000,"), "the check")
}

func TestAddr(t *testing.T) {
	for host, want := range map[string]string{"db": "db:3306", "::1": "[::1]:3306", "[::1]": "[::1]:3306"} {
		require.Equal(t, want, (&replica.Channel{Host: host, Port: 3306}).Addr())
	}
}

// The MySQL log and the MariaDB log yield the same transactions.
func TestStreamAssemblesTransactions(t *testing.T) {
	want := []string{
		"DROP DATABASE", "CREATE DATABASE", "CREATE TABLE", "+2", "~1", "CREATE TABLE", "+3 +1 -1",
		"ALTER TABLE", "+1", "CREATE TABLE +2", "CREATE TABLE", "DROP TABLE", "-1",
	}
	for name, log := range map[string]replicatest.Log{"mysql": replicatest.MySQL, "mariadb": replicatest.MariaDB} {
		t.Run(name, func(t *testing.T) {
			s := replicatest.Start(t, log)
			port, err := strconv.ParseUint(s.Port, 10, 16)
			require.NoError(t, err)
			ch := &replica.Channel{Host: "127.0.0.1", Port: uint16(port), User: "repl", Password: "secret", ServerID: 5, Heartbeat: 30}
			from := replica.Position{File: replicatest.File, Pos: 4}
			stream, err := replica.DialSource(slog.New(slog.DiscardHandler), 1<<20, 0)(t.Context(), ch, from)
			require.NoError(t, err)
			defer stream.Close()
			var got []string
			for range want {
				tx, err := stream.Next(context.Background())
				require.NoError(t, err)
				got = append(got, summary(tx))
			}
			require.Equal(t, want, got)
			require.Equal(t, s.End(), fmt.Sprint(stream.Read().Pos))
		})
	}
}

// A large transaction is split into parts. A stream resumes after the rows that are already applied.
func TestStreamSplitsLargeTransactions(t *testing.T) {
	s := replicatest.Start(t, replicatest.MySQL)
	port, err := strconv.ParseUint(s.Port, 10, 16)
	require.NoError(t, err)
	ch := &replica.Channel{Host: "127.0.0.1", Port: uint16(port), User: "repl", Password: "secret", ServerID: 5, Heartbeat: 30}
	from := replica.Position{File: replicatest.File, Pos: s.Transaction("Nüsse")}
	for _, applied := range []int{0, 1, 4, 5} {
		from.Rows = applied
		stream, err := replica.DialSource(slog.New(slog.DiscardHandler), 1, 0)(t.Context(), ch, from)
		require.NoError(t, err)
		var got []string
		for part := true; part; {
			tx, err := stream.Next(t.Context())
			require.NoError(t, err)
			if part = tx.Part; part {
				got = append(got, fmt.Sprintf("%s to %d", summary(tx), tx.End.Rows))
			} else {
				require.Empty(t, tx.Changes)
				require.NotEmpty(t, tx.ID)
			}
		}
		next, err := stream.Next(t.Context())
		require.NoError(t, err)
		require.NotNil(t, next.Statement)
		stream.Close()
		want := map[int][]string{0: {"+3 to 3", "+1 to 4", "-1 to 5"}, 1: {"+2 to 3", "+1 to 4", "-1 to 5"}, 4: {"-1 to 5"}, 5: nil}
		require.Equal(t, want[applied], got)
	}
}

func summary(t *replica.Transaction) (out string) {
	if t.Statement != nil {
		out = strings.ToUpper(strings.Join(strings.Fields(t.Statement.Text)[:2], " "))
	}
	for i := 0; i < len(t.Changes); {
		n := i
		for n < len(t.Changes) && t.Changes[n].Kind == t.Changes[i].Kind && t.Changes[n].Table == t.Changes[i].Table {
			n++
		}
		if out != "" {
			out += " "
		}
		out += fmt.Sprintf("%c%d", "+~-"[t.Changes[i].Kind], n-i)
		i = n
	}
	return out
}
