package replica_test

import (
	"log/slog"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/replication/replica/replicatest"
)

func TestDialChecksLastTransaction(t *testing.T) {
	s := replicatest.Start(t, replicatest.MySQL)
	port, err := strconv.ParseUint(s.Port, 10, 16)
	require.NoError(t, err)
	ch := &replica.Channel{Host: "127.0.0.1", Port: uint16(port), User: "repl", Password: "secret", ServerID: 5, Heartbeat: 30}
	read := func(from replica.Position, n int) (ends []replica.Position, err error) {
		stream, err := replica.DialSource(slog.New(slog.DiscardHandler), 1, 0)(t.Context(), ch, from)
		if err != nil {
			return nil, err
		}
		defer stream.Close()
		for range n {
			tx, err := stream.Next(t.Context())
			require.NoError(t, err)
			ends = append(ends, tx.End)
		}
		return ends, nil
	}
	start := replica.Position{File: replicatest.File, Pos: s.Transaction("Nüsse")}
	ends, err := read(start, 5) // three parts, the commit, and the next transaction
	require.NoError(t, err)
	require.Equal(t, start.Pos, ends[0].Last.Start)

	for _, applied := range []int{0, 3} {
		from := start
		from.Last = ends[applied].Last
		again, err := read(from, 5)
		require.NoError(t, err)
		require.Zero(t, again[applied].Last, "what is read again keeps the stored fingerprint")
		require.Equal(t, ends[applied+1:], again[applied+1:])

		from.Last.Checksum++
		_, err = read(from, 0)
		require.ErrorContains(t, err, "restored from an older copy")
	}

	later := ends[3]
	later.File, later.Pos = "bin.000003", 4
	_, err = read(later, 0)
	require.ErrorContains(t, err, "restored from an older copy", "a transaction precedes the file of the position")
}
