package binlog

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/replication/changes/changestest"
)

var testSource = Source{UUID: [16]byte{0xa, 1, 2, 3}, Server: 9, Version: "8.0.11-test"}

// recordingSink is a Sink that records events. It calls onFlush, if not nil, at each Flush.
type recordingSink struct {
	events  [][]byte
	onFlush func()
}

func (r *recordingSink) Send(b []byte) error {
	r.events = append(r.events, bytes.Clone(b))
	return nil
}

func (r *recordingSink) Flush() error {
	if r.onFlush != nil {
		r.onFlush()
	}
	return nil
}

// String formats the events. "33@198-275" is an event of type 33 at those offsets in the file. "rotate binlog.000002:4" is an
// artificial ROTATE event.
func (r *recordingSink) String() string {
	var out []string
	for _, b := range r.events {
		end := binary.LittleEndian.Uint32(b[13:])
		switch {
		case b[17]&flagArtificial != 0:
			out = append(out, fmt.Sprintf("rotate %s:%d", bytes.TrimRight(b[27:40], "\x00"), b[headerSize]))
		case end == 0:
			out = append(out, fmt.Sprint(b[4]))
		default:
			out = append(out, fmt.Sprintf("%d@%d-%d", b[4], int(end)-len(b), end))
		}
	}
	return strings.Join(out, " ")
}

// testLog returns a log with five transactions in two files: one DDL statement and four single-row inserts.
func testLog(t *testing.T) *changestest.Log {
	log := changestest.New(testSource.UUID, &Writer{Source: testSource})
	at := func(second int) uint64 { return tso.At(time.Unix(int64(1_800_000_000+second), 0)) }
	create := "CREATE TABLE log.t (id INT PRIMARY KEY)"
	statement := &changes.Statement{DB: "log", Text: create, SQLMode: "ANSI_QUOTES", TimeZone: "+02:00"}
	_, err := log.Append(changes.Transaction{CommitTS: at(0), Statement: statement})
	require.NoError(t, err)
	table := buildTable(t, create)
	for i := range 4 {
		if i == 2 {
			require.NoError(t, log.Rotate(t.Context()))
		}
		_, err := log.Append(changes.Transaction{
			CommitTS: at(i + 1), Rows: changestest.Rows(changes.Row{Table: table, After: []datum.Datum{datum.NewInt64(int64(i))}}),
		})
		require.NoError(t, err)
	}
	return log
}

func serve(t *testing.T, log changes.Log, req Request) (string, error) {
	req.NonBlocking, req.Checksum = true, true
	var r recordingSink
	err := Serve(t.Context(), log, testSource, &req, &r)
	return r.String(), err
}

// The events of testLog in a dump from the start.
const (
	firstFile = "rotate binlog.000001:4 15@4-127 35@127-158 28@158-198 33@198-275 2@275-402 " +
		"33@402-481 2@481-549 19@549-606 30@606-646 16@646-677 33@677-756 2@756-824 19@824-881 30@881-921 16@921-952"
	secondFile = "rotate binlog.000002:4 15@4-127 35@127-198 33@198-277 2@277-345 19@345-402 30@402-442 16@442-473 " + lastOne
	lastOne    = "33@473-552 2@552-620 19@620-677 30@677-717 16@717-748"
)

// A dump can start at a position or at a GTID set. Each event starts where the previous one ends.
func TestServeFromPositionOrGTIDs(t *testing.T) {
	log := testLog(t)
	all := firstFile + " 4@952-996 " + secondFile
	uuid := testSource.UUID
	for _, c := range []struct {
		name string
		req  Request
		want string
	}{
		{"the first file", Request{Offset: 4}, all},
		{"a file", Request{File: "binlog.000002", Offset: 4}, secondFile},
		{"a transaction", Request{File: "binlog.000002", Offset: 473}, "rotate binlog.000002:" + fmt.Sprint(473%256) + " 15 " + lastOne},
		{"between two events of a transaction", Request{File: "binlog.000002", Offset: 677},
			"rotate binlog.000002:" + fmt.Sprint(677%256) + " 15 30@677-717 16@717-748"},
		{"the end of a file", Request{File: "binlog.000001", Offset: 952},
			"rotate binlog.000001:" + fmt.Sprint(952%256) + " 15 4@952-996 " + secondFile},
		{"the end", Request{File: "binlog.000002", Offset: 748}, "rotate binlog.000002:" + fmt.Sprint(748%256) + " 15"},
		{"no GTIDs", Request{ByGTID: true}, all},
		{"GTIDs of a file", Request{ByGTID: true, Have: Numbers{{1, 4}}}, secondFile},
		{"GTIDs with a hole", Request{ByGTID: true, Have: Numbers{{1, 2}, {3, 5}}},
			"rotate binlog.000001:4 15@4-127 35@127-158 28@158-198 33@402-481 2@481-549 19@549-606 30@606-646 16@646-677 4@952-996 " +
				"rotate binlog.000002:4 15@4-127 35@127-198 " + lastOne},
		{"all GTIDs", Request{ByGTID: true, Have: Numbers{{1, 6}}}, "rotate binlog.000002:4 15@4-127 35@127-198"},
	} {
		got, err := serve(t, log, c.req)
		require.NoError(t, err, c.name)
		require.Equal(t, c.want, got, c.name)
	}
	require.Equal(t, "0a010203-0000-0000-0000-000000000000:1-5", GTIDs(uuid, 1, 5))
}

// A dump request that cannot be served fails with an Error that gives the reason.
func TestServeRejectsInvalidRequests(t *testing.T) {
	log := testLog(t)
	require.NoError(t, log.Purge(t.Context(), 2))
	for want, req := range map[string]Request{
		"Could not find first log":     {File: "binlog.000001", Offset: 4},
		"from position < 4":            {Offset: 0},
		"from position > file size":    {Offset: 10_000},
		"no event begins at":           {File: "binlog.000002", Offset: 650},
		"purged required binary logs":  {ByGTID: true, Have: Numbers{{1, 3}}},
		"Replica has more GTIDs":       {ByGTID: true, Have: Numbers{{1, 7}}},
		"Could not find first log fil": {File: "other.000002", Offset: 4},
	} {
		_, err := serve(t, log, req)
		require.ErrorContains(t, err, want)
		require.ErrorAs(t, err, new(Error))
	}
}

// A dump that waits at the end of the log sends heartbeats with its position.
func TestIdleDumpSendsHeartbeats(t *testing.T) {
	log := testLog(t)
	ctx, cancel := context.WithCancel(t.Context())
	flushes := 0
	r := &recordingSink{onFlush: func() {
		if flushes++; flushes == 3 { // the first flush delivers the start position
			cancel()
		}
	}}
	req := &Request{File: "binlog.000002", Offset: 748, Heartbeat: time.Millisecond, HeartbeatV2: true, Checksum: true}
	require.ErrorIs(t, Serve(ctx, log, testSource, req, r), context.Canceled)
	require.Contains(t, r.String(), " 15 41@")
	last := r.events[len(r.events)-1]
	require.Equal(t, "\x01\x0dbinlog.000002\x02\x03\xfc\xec\x02\x00", string(last[headerSize:len(last)-checksumSize]))
}

// A heartbeat has the time up to which the log is complete, not the present, and only for a reader that asks for it.
func TestHeartbeatTime(t *testing.T) {
	for asks, want := range map[bool]uint32{false: 0, true: 1_800_000_009} {
		log := testLog(t)
		log.Resolve(tso.At(time.Unix(1_800_000_009, 0)))
		ctx, cancel := context.WithCancel(t.Context())
		r := new(recordingSink)
		r.onFlush = func() {
			if last := r.events[len(r.events)-1]; last[4] == eventHeartbeat {
				require.Equal(t, want, binary.LittleEndian.Uint32(last))
				cancel()
			}
		}
		req := &Request{Offset: magicSize, Heartbeat: time.Millisecond, HeartbeatTime: asks, Checksum: true}
		require.ErrorIs(t, Serve(ctx, log, testSource, req, r), context.Canceled)
	}
}

// busyLog is the log of a cluster that never stops committing. State waits for the log's writer, so it always finds a new
// transaction.
type busyLog struct {
	*changestest.Log
	states, statesMax int
}

func (l *busyLog) State(ctx context.Context) (changes.State, error) {
	if l.states++; l.states > l.statesMax {
		return changes.State{}, errors.New("the dump follows the log without a flush")
	}
	if _, err := l.Append(changes.Transaction{CommitTS: 1, Statement: &changes.Statement{Text: "DROP TABLE t"}}); err != nil {
		return changes.State{}, err
	}
	return l.Log.State(ctx)
}

// While commits continue, a dump delivers what the log has, and a non-blocking one ends.
func TestDumpFlushesUnderSteadyLoad(t *testing.T) {
	for _, nonBlocking := range []bool{false, true} {
		ctx, cancel := context.WithCancel(t.Context())
		r, delivered := new(recordingSink), ""
		r.onFlush = func() {
			delivered = r.String()
			cancel()
		}
		req := &Request{File: "binlog.000002", Offset: 748, Checksum: true, NonBlocking: nonBlocking}
		err := Serve(ctx, &busyLog{Log: testLog(t), statesMax: 10}, testSource, req, r)
		if nonBlocking {
			require.NoError(t, err)
		} else {
			require.ErrorIs(t, err, context.Canceled)
		}
		require.Contains(t, delivered, " 33@748-825 2@825-")
	}
}

// At returns the position after the last transaction that a snapshot sees.
func TestAtFindsSnapshotPosition(t *testing.T) {
	log := testLog(t)
	for second, want := range map[int]Moment{
		-1: {changes.Position{File: 1, Offset: 198}, 0}, 0: {changes.Position{File: 1, Offset: 402}, 1},
		2: {changes.Position{File: 2, Offset: 198}, 3},
		3: {changes.Position{File: 2, Offset: 473}, 4}, 4: {changes.Position{File: 2, Offset: 748}, 5},
	} {
		at, err := At(t.Context(), log, tso.At(time.Unix(int64(1_800_000_000+second), 0)))
		require.NoError(t, err)
		require.Equal(t, want, at, second)
	}
}

// Describe produces the rows of SHOW BINLOG EVENTS.
func TestDescribe(t *testing.T) {
	var out []string
	require.NoError(t, Describe(t.Context(), testLog(t), testSource, "", 198, func(d Description) bool {
		out = append(out, fmt.Sprintf("%s %d %s %d %s", d.File, d.Start, d.Type, d.End, d.Info))
		return len(out) < 7
	}))
	require.Equal(t, []string{
		"binlog.000001 198 Gtid 275 SET @@SESSION.GTID_NEXT= '0a010203-0000-0000-0000-000000000000:1'",
		"binlog.000001 275 Query 402 use `log`; CREATE TABLE log.t (id INT PRIMARY KEY)",
		"binlog.000001 402 Gtid 481 SET @@SESSION.GTID_NEXT= '0a010203-0000-0000-0000-000000000000:2'",
		"binlog.000001 481 Query 549 BEGIN", "binlog.000001 549 Table_map 606 table_id: 0 (log.t)",
		"binlog.000001 606 Write_rows 646 table_id: 0 flags: STMT_END_F", "binlog.000001 646 Xid 677 COMMIT /* xid=2 */",
	}, out)
}

// Transactions with disjoint write sets are independent. A transaction on a table without a primary key depends on all earlier
// ones.
func TestWriteSetDependencies(t *testing.T) {
	keyed := buildTable(t, "CREATE TABLE log.k (id INT PRIMARY KEY, u VARCHAR(5) COLLATE utf8mb4_general_ci UNIQUE)")
	plain := buildTable(t, "CREATE TABLE log.p (id INT)")
	keyed.ID, plain.ID = 1, 2
	row := func(id int64, u string) []datum.Datum { return []datum.Datum{datum.NewInt64(id), datum.NewString(u)} }
	log := changestest.New(testSource.UUID, &Writer{Source: testSource})
	var r recordingSink
	for _, change := range []changes.Row{
		{Table: keyed, After: row(1, "a")},
		{Table: keyed, After: row(2, "b")},
		{Table: keyed, Before: row(1, "a"), After: row(1, "c")},
		{Table: keyed, After: row(3, "A")}, // reuses the key that the previous transaction freed
		{Table: plain, After: []datum.Datum{datum.NewInt64(1)}},
		{Table: keyed, After: row(4, "d")},
	} {
		_, err := log.Append(changes.Transaction{CommitTS: 1, Rows: changestest.Rows(change)})
		require.NoError(t, err)
	}
	require.NoError(t, Serve(t.Context(), log, testSource, &Request{Offset: magicSize, NonBlocking: true}, &r))
	var after []uint64
	for _, b := range r.events {
		if b[4] == eventGTID {
			after = append(after, binary.LittleEndian.Uint64(b[headerSize+26:]))
		}
	}
	require.Equal(t, []uint64{0, 0, 1, 3, 4, 5}, after)
}
