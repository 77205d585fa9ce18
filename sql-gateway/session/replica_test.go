package session_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/apply"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/replication/replica/replicatest"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// replicaStatus returns one column of SHOW REPLICA STATUS for a channel.
func replicaStatus(t *testing.T, db *sql.DB, channel, column string) string {
	t.Helper()
	status := sqltest.Query(t, db, "show replica status for channel '"+channel+"'").First(t).Records("")[0]
	require.Contains(t, status, column)
	return status[column]
}

func awaitReplica(t *testing.T, db *sql.DB, channel, column, want string) {
	t.Helper()
	require.Eventually(t, func() bool {
		got := replicaStatus(t, db, channel, column)
		if text := replicaStatus(t, db, channel, "Last_SQL_Error"); text != "" && got != want {
			require.Failf(t, "replication has stopped", "%s is %s, want %s: %s", column, got, want, text)
		}
		return got == want
	}, time.Minute, 20*time.Millisecond)
}

var rowsOf = sqltest.Column[string]

// A replica applies recorded binary logs that contain row events for many column types, DDL, and CREATE TABLE ... SELECT.
func TestReplicaAppliesLogs(t *testing.T) {
	parallel(t)
	for name, log := range map[string]replicatest.Log{"mysql": replicatest.MySQL, "mariadb": replicatest.MariaDB} {
		t.Run(name, func(t *testing.T) {
			s := replicatest.Start(t, log)
			db := open(t, "")
			to := "db_" + strings.ToLower(strings.ReplaceAll(t.Name(), "/", "_"))
			channel := " for channel '" + name + "'"
			mustExec(t, db, "change replication source to source_host='127.0.0.1', source_port="+s.Port+
				", source_user='repl', source_password='secret', source_log_file='"+
				replicatest.File+"', source_log_pos=4"+channel)
			mustExec(t, db, "change replication filter replicate_rewrite_db=((rec, `"+to+"`)), replicate_do_db=(`"+to+"`)"+channel)
			mustExec(t, db, "start replica"+channel)
			awaitReplica(t, db, name, "Exec_Source_Log_Pos", s.End())
			require.Equal(t, []string{
				"4000000000,Äpfel,2.50,2026-01-02 03:04:05.678,2026-01-02,new,old,b,grün,00FF20,513,5.00,7",
				"4000000001,Nüsse,-,-,-,-,a,-,-,-,-,7", "4000000002,Pflaumen,-,-,-,-,a,-,-,-,-,8",
			}, rowsOf(t, db, "select concat_ws(',', id, name, ifnull(price, '-'), ifnull(made, '-'), ifnull(date(seen), '-'), "+
				"ifnull(tags, '-'), kind, ifnull(word, '-'), ifnull(hex(data), '-'), "+
				"ifnull(bits + 0, '-'), ifnull(total, '-'), extra) from `"+to+"`.item order by id"))
			require.Equal(t, []string{"1,A", "2,-"},
				rowsOf(t, db, "select concat(at, ',', ifnull(what, '-')) from `"+to+"`.copied order by at"))
			mustExec(t, db, "stop replica"+channel)
			mustExec(t, db, "reset replica all"+channel)
		})
	}
}

// followRecorded starts a channel that replicates the database rec of a recorded log into the database of the test.
func followRecorded(t *testing.T, db *sql.DB, s *replicatest.Source) (channel string) {
	channel = rowsOf(t, db, "select database()")[0]
	suffix := " for channel '" + channel + "'"
	mustExec(t, db, "change replication source to source_host='127.0.0.1', source_port="+s.Port+
		", source_user='repl', source_password='secret', source_log_file='"+replicatest.File+"', source_log_pos=4"+suffix)
	mustExec(t, db, "change replication filter replicate_rewrite_db=((rec, "+channel+")), replicate_do_db=("+channel+")"+suffix)
	cleanup(t, func() {
		mustExec(t, db, "stop replica"+suffix)
		mustExec(t, db, "reset replica all"+suffix)
	})
	mustExec(t, db, "drop database "+channel) // the log creates it
	mustExec(t, db, "start replica"+suffix)
	return channel
}

// After the statements of edges.sql, a replica answers queries as its source did.
func TestReplicaEqualsSource(t *testing.T) {
	parallel(t)
	for name, log := range map[string]replicatest.Log{"mysql": replicatest.MySQLEdges, "mariadb": replicatest.MariaDBEdges} {
		t.Run(name, func(t *testing.T) {
			s := replicatest.Start(t, log)
			db := open(t, "")
			db.SetMaxOpenConns(1)
			channel := followRecorded(t, db, s)
			awaitReplica(t, db, channel, "Exec_Source_Log_Pos", s.End())
			mustExec(t, db, "use "+channel)
			queries, results := rowsOf(t, db, "select q from expected order by q"), rowsOf(t, db, "select result from expected order by q")
			require.Greater(t, len(queries), 10)
			for i, query := range queries {
				assert.Equal(t, results[i:i+1], rowsOf(t, db, query), query)
			}
		})
	}
}

// replicaStatementOf returns a statement as a source with default settings logs it.
func replicaStatementOf(db, text string) *replica.Statement {
	return &replica.Statement{Text: text, DB: db, Variables: replica.Variables{Time: time.Now()}}
}

func noRecord(context.Context, replica.KV) error { return nil }

// After a takeover, a channel finds the DDL job of its statement, and learns that the job was rolled back.
func TestReplicaFindsItsJob(t *testing.T) {
	parallel(t)
	const to = "db_testreplicafindsitsjob"
	db := open(t, "")
	mustExec(t, db, "create table t (a int)")
	mustExec(t, db, "insert into t values (1), (1)")
	s := apply.New(serverOf(t).gw)
	defer s.Close()
	f := &replica.Filter{RewriteDB: [][2]string{{"awaited", to}}}
	for _, text := range []string{"alter table awaited.t add unique (a)", "create unique index i on awaited.t (a)"} {
		st := replicaStatementOf("", text)
		require.ErrorContains(t, s.Execute(t.Context(), st, f, noRecord), "Duplicate entry")
		done, err := s.Await(t.Context(), st)
		require.NoError(t, err)
		assert.False(t, done, text)
	}
}

// The job of another channel with the same text does not count as the statement's own.
func TestReplicaIgnoresOtherJobs(t *testing.T) {
	parallel(t)
	const name, text = "db_testreplicaignoresotherjobs", "alter table t add unique only_here (a)"
	db := open(t, "")
	mustExec(t, db, "create table t (a int)")
	mustExec(t, db, "insert into t values (1), (1)")
	s := apply.New(serverOf(t).gw)
	defer s.Close()
	failed, completed := replicaStatementOf(name, text), replicaStatementOf(name, text)
	require.ErrorContains(t, s.Execute(t.Context(), failed, new(replica.Filter), noRecord), "Duplicate entry")
	mustExec(t, db, "delete from t limit 1")
	require.NoError(t, s.Execute(t.Context(), completed, new(replica.Filter), noRecord))
	for st, want := range map[*replica.Statement]bool{failed: false, completed: true} {
		done, err := s.Await(t.Context(), st)
		require.NoError(t, err)
		assert.Equal(t, want, done)
	}
	failed.Job = 1 << 60
	_, err := s.Await(t.Context(), failed)
	require.ErrorContains(t, err, "no longer in the history")
}

// A statement whose effect cannot be repeated fails with the object and the reason.
func TestReplicaRefusesStatements(t *testing.T) {
	parallel(t)
	const name = "db_testreplicarefusesstatements"
	db := open(t, "")
	mustExec(t, db, "create table t (a int)")
	mustExec(t, db, "create table ignored (a int)")
	s := apply.New(serverOf(t).gw)
	defer s.Close()
	f := &replica.Filter{IgnoreTable: []string{name + ".ignored"}}
	execute := func(text string) error { return s.Execute(t.Context(), replicaStatementOf(name, text), f, noRecord) }
	for _, text := range []string{"rename table ignored to u", "alter table ignored rename u"} {
		require.ErrorContains(t, execute(text), name+".u receives the rows of "+name+".ignored")
	}
	st := replicaStatementOf(name, "alter table t add d datetime default now()")
	st.TimeZone = "Mars/Olympus"
	require.ErrorContains(t, s.Execute(t.Context(), st, f, noRecord), "Mars/Olympus")
	require.NoError(t, execute("drop table ignored, t"))
	require.Equal(t, []string{"ignored"}, rowsOf(t, db, "show tables"))
}

// TRUNCATE PARTITION removes the rows that the source has in a KEY partition. The expected rows are those of MySQL 9.7.
func TestReplicaTruncatesKeyPartitions(t *testing.T) {
	parallel(t)
	const name = "db_testreplicatruncateskeypartitions"
	db := open(t, "")
	mustExec(t, db, "create table t (a smallint not null) partition by key (a) partitions 3")
	mustExec(t, db, "insert into t values (1), (2), (3), (4), (97), (98), (99), (-1), (-2), (8193), (8194), (8195), (8224), (288)")
	mustExec(t, db, "create table s (a char(1)) partition by key (a) partitions 3")
	s := apply.New(serverOf(t).gw)
	defer s.Close()
	f := new(replica.Filter)
	execute := func(text string) error { return s.Execute(t.Context(), replicaStatementOf(name, text), f, noRecord) }
	require.NoError(t, execute("alter table t truncate partition p1"))
	require.Equal(t, []string{"-2,-1,3,4,97,98,99,8193,8194,8195"}, rowsOf(t, db, "select group_concat(a order by a) from t"))
	require.ErrorContains(t, execute("alter table s truncate partition p1"), "KEY partition of "+name+".s")
}

// The skip counter is meant for one channel.
func TestSkipCounterNeedsOneChannel(t *testing.T) {
	parallel(t)
	db := open(t, "")
	s := replicatest.Start(t, replicatest.MySQL)
	for _, name := range []string{"skip1", "skip2"} {
		mustExec(t, db, "change replication source to source_host='127.0.0.1', source_port="+s.Port+" for channel '"+name+"'")
		defer mustExec(t, db, "reset replica all for channel '"+name+"'")
	}
	mustExec(t, db, "set global sql_replica_skip_counter = 1")
	defer mustExec(t, db, "set global sql_replica_skip_counter = 0")
	_, err := db.Exec("start replica")
	requireCode(t, 3086, err)
}

// A channel with auto-positioning starts after the transactions that dumps have added to gtid_purged, unless it names its own.
func TestReplicaStartsAfterPurged(t *testing.T) {
	parallel(t)
	db := open(t, "")
	s := replicatest.Start(t, replicatest.MySQL)
	const first, second = "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5", "4e11fa47-71ca-11e1-9e33-c80aa9429562:1"
	defer mustExec(t, db, "set global gtid_purged = default")
	for _, set := range []string{first, second} {
		mustExec(t, db, "SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ '"+set+"'")
	}
	_, err := db.Exec("set global gtid_purged = '+none'")
	requireCode(t, mysql.ErrWrongValueForVar, err)
	for option, want := range map[string]string{"": first + "," + second, ", source_gtid_set=''": ""} {
		mustExec(t, db, "change replication source to source_host='127.0.0.1', source_port="+s.Port+
			", source_auto_position=1"+option+" for channel 'purged'")
		assert.Equal(t, want, replicaStatus(t, db, "purged", "Executed_Gtid_Set"))
		mustExec(t, db, "reset replica all for channel 'purged'")
	}
}

// A channel stops at the position given by START REPLICA UNTIL, and later resumes from there.
func TestReplicaUntil(t *testing.T) {
	parallel(t)
	s := replicatest.Start(t, replicatest.MySQL)
	db := open(t, "")
	mustExec(t, db, "change replication source to source_host='127.0.0.1', source_port="+s.Port+
		", source_user='repl', source_password='secret', source_log_file='"+
		replicatest.File+"', source_log_pos=4 for channel 'until'")
	mustExec(t, db, "change replication filter replicate_rewrite_db=((rec, db_testreplicauntil)), "+
		"replicate_do_db=(db_testreplicauntil) for channel 'until'")
	_, err := db.Exec("start replica until source_log_file='f' for channel 'until'")
	requireCode(t, mysql.ErrBadSlaveUntilCond, err)
	_, err = db.Exec("start replica until sql_after_mts_gaps = 1 for channel 'until'")
	requireCode(t, mysql.ErrNotSupportedYet, err)
	at := fmt.Sprint(s.Transaction("Pflaumen"))
	mustExec(t, db, "start replica until source_log_file='"+replicatest.File+"', source_log_pos="+at+" for channel 'until'")
	awaitReplica(t, db, "until", "Exec_Source_Log_Pos", at)
	awaitReplica(t, db, "until", "Replica_SQL_Running", "No")
	require.Equal(t, "Source", replicaStatus(t, db, "until", "Until_Condition"))
	require.Equal(t, at, replicaStatus(t, db, "until", "Until_Log_Pos"))
	require.Equal(t, []string{"0"}, rowsOf(t, db, "select count(*) from db_testreplicauntil.item where name = 'Pflaumen'"))
	mustExec(t, db, "start replica for channel 'until'")
	awaitReplica(t, db, "until", "Exec_Source_Log_Pos", s.End())
	require.Equal(t, "None", replicaStatus(t, db, "until", "Until_Condition"))
	mustExec(t, db, "stop replica for channel 'until'")
	mustExec(t, db, "reset replica all for channel 'until'")
}

// A transaction that cannot be applied stops the channel with MySQL's error code, and can be skipped.
func TestReplicaStops(t *testing.T) {
	parallel(t)
	s := replicatest.Start(t, replicatest.MySQL)
	db := open(t, "")
	source := "change replication source to source_host='127.0.0.1', source_port=" + s.Port +
		", source_user='repl', source_password='secret', source_log_file='" + replicatest.File +
		"', source_log_pos=%d for channel 'stops'"
	mustExec(t, db, fmt.Sprintf(source, 4))
	mustExec(t, db, "change replication filter replicate_rewrite_db=((rec, db_testreplicastops)), "+
		"replicate_do_db=(db_testreplicastops) for channel 'stops'")
	mustExec(t, db, "start replica for channel 'stops'")
	end := s.End()
	awaitReplica(t, db, "stops", "Exec_Source_Log_Pos", end)
	_, err := db.Exec("change replication source to source_port=1 for channel 'stops'")
	requireCode(t, 3081, err)

	mustExec(t, db, "stop replica for channel 'stops'")
	mustExec(t, db, fmt.Sprintf(source, s.Transaction("Pflaumen")))
	for _, code := range []string{"1062", "1050"} { // the row already exists, and then the next table does
		mustExec(t, db, "start replica for channel 'stops'")
		require.Eventually(t, func() bool { return replicaStatus(t, db, "stops", "Last_SQL_Errno") == code },
			time.Minute, 20*time.Millisecond)
		require.Equal(t, "No", replicaStatus(t, db, "stops", "Replica_SQL_Running"))
		mustExec(t, db, "set global sql_replica_skip_counter = 1")
	}
	mustExec(t, db, "start replica for channel 'stops'")
	require.Eventually(t, func() bool { return replicaStatus(t, db, "stops", "Last_SQL_Errno") == "1032" },
		time.Minute, 20*time.Millisecond)
	require.Contains(t, replicaStatus(t, db, "stops", "Last_SQL_Error"),
		"Could not execute Delete_rows event on table db_testreplicastops.item; Can't find record in 'item'")
	mustExec(t, db, "stop replica for channel 'stops'")
	mustExec(t, db, "reset replica all for channel 'stops'")
	_, err = db.Exec("start replica for channel 'stops'")
	requireCode(t, 3074, err)
}

// transferStream is a replication source whose transactions each transfer one unit between two of a few accounts and insert a
// journal row. Every 20th transaction arrives in parts.
type transferStream struct {
	db    string
	count int
	next  int
	rows  int // the number of rows of the next transaction that were already returned
	model func(n int) (from, to int, before [2]int)
}

func (s *transferStream) Next(ctx context.Context) (*replica.Transaction, error) {
	if s.next == s.count {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	n := s.next
	from, to, before := s.model(n)
	row := func(values ...any) *replica.Row { return &replica.Row{Values: values} }
	update := func(id, before, after int) replica.Change {
		return replica.Change{
			Kind: replica.Update, DB: s.db, Table: "account", Before: row(int32(id), int32(before)), After: row(int32(id), int32(after)),
		}
	}
	changes := []replica.Change{
		update(from, before[0], before[0]-1), update(to, before[1], before[1]+1),
		{Kind: replica.Insert, DB: s.db, Table: "journal", After: row(int32(n))},
	}
	if changes = changes[s.rows:]; n%20 == 0 && len(changes) > 1 {
		s.rows++
		return &replica.Transaction{Time: time.Now(), End: replica.Position{Rows: s.rows}, Changes: changes[:1], Part: true}, nil
	}
	s.next, s.rows = n+1, 0
	end := replica.Position{File: "f", Pos: uint32(s.next)}
	return &replica.Transaction{ID: fmt.Sprint(n), Time: time.Now(), End: end, Changes: changes}, nil
}

func (s *transferStream) Read() replica.Position {
	return replica.Position{File: "f", Pos: uint32(s.count)}
}
func (s *transferStream) Server() (uint32, string) { return 1, "" }
func (s *transferStream) ExpiresRows() bool        { return false }
func (s *transferStream) Idle() (time.Time, bool)  { return time.Time{}, false }
func (s *transferStream) Close()                   {}

func (s *transferStream) Catalog(context.Context) (replica.SourceCatalog, error) {
	return nil, errors.ErrUnsupported
}

// A channel applies each transaction exactly once when other gateways take it over, even while its previous owners are still
// running. Readers always see a prefix of the source's history.
func TestReplicaTakenOver(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for another gateway to take over")
	}
	parallel(t)
	const count, accounts = 3000, 40
	db := open(t, "")
	mustExec(t, db, "create table account (id int primary key, n int)")
	mustExec(t, db, "create table journal (at int primary key)")
	rnd := rand.New(rand.NewPCG(1, 2))
	balance := make([]int, accounts)
	moves := make([][4]int, count)
	for i := range moves {
		from := rnd.IntN(accounts)
		to := (from + 1 + rnd.IntN(accounts-1)) % accounts
		moves[i] = [4]int{from, to, balance[from], balance[to]}
		balance[from]--
		balance[to]++
	}
	for i := range balance {
		mustExec(t, db, "insert into account values (?, 0)", i)
	}
	channel := &replica.Channel{Name: "taken", Host: "x", Run: true, Generation: 1, Cluster: 5, ConnectRetry: 1}
	require.NoError(t, replica.EditChannels(t.Context(), serverOf(t).client, func(e *replica.Edit) error { return e.Put(channel) }))
	var ended sync.WaitGroup
	defer ended.Wait()
	start := func(id string) (stop context.CancelFunc) {
		ctx, cancel := context.WithCancel(t.Context())
		m := replica.NewManager(replica.Options{
			ID: id, Cluster: func(context.Context) (uint64, error) { return 5, nil },
			Client: serverOf(t).client, Session: func() replica.Session { return apply.New(serverOf(t).gw) },
			Lead: func(context.Context, string) (bool, error) { return true, nil }, Leave: func(context.Context, string) {},
			Workers: func() int { return 6 },
			Dial: func(_ context.Context, _ *replica.Channel, from replica.Position) (replica.Stream, error) {
				model := func(n int) (int, int, [2]int) {
					return moves[n][0], moves[n][1], [2]int{moves[n][2], moves[n][3]}
				}
				return &transferStream{db: "db_testreplicatakenover", count: count, next: int(from.Pos), rows: from.Rows, model: model}, nil
			},
			Table: func(db, name string) *schema.Table {
				table, _ := serverOf(t).catalog.Current().BaseTable(db, name)
				return table
			},
			Failure: func(_ context.Context, err error) (uint16, string) { return 1, err.Error() },
			Passing: clienterr.IsTransient, Now: time.Now, Logger: slog.New(slog.DiscardHandler),
		})
		ended.Go(func() { m.Run(ctx) })
		m.Wake()
		return cancel
	}
	rows := func() (n int) {
		var end, balance int
		const query = "select count(*), coalesce(max(at) + 1, 0), (select sum(n) from account) from journal"
		require.NoError(t, db.QueryRow(query).Scan(&n, &end, &balance))
		require.Equal(t, end, n, "an earlier transaction is missing")
		require.Zero(t, balance, "a transaction is partly applied")
		return n
	}
	for i := range 5 {
		stop, had := start(fmt.Sprint(i)), rows()
		require.Eventually(t, func() bool { return rows() > had+100 || rows() == count }, time.Minute, time.Millisecond)
		if i%2 == 0 {
			stop()
		} else {
			defer stop() // it keeps running until it detects the takeover
		}
	}
	defer start("last")()
	require.Eventually(t, func() bool { return rows() == count }, 60*time.Second, 10*time.Millisecond)
	require.Equal(t, "", replicaStatus(t, db, "taken", "Last_SQL_Error"))
	for i, want := range balance {
		got := sqltest.Value[int](t, db, "select n from account where id = ?", i)
		require.Equal(t, want, got, "account %d", i)
	}
	require.NoError(t, replica.EditChannels(t.Context(), serverOf(t).client, func(e *replica.Edit) error { return e.Drop("taken") }))
}

// An internal statement keeps its literals, also when the plan cache has seen its form.
func TestInternalStatementKeepsLiterals(t *testing.T) {
	parallel(t)
	db := open(t, "")
	mustExec(t, db, "create table t (a int)")
	mustExec(t, db, "insert into t values (1)")
	s := serverOf(t).gw.NewSession()
	defer s.Close()
	s.SetVariable("tidb_enable_non_prepared_plan_cache", "ON")
	for range 3 {
		st, err := s.PrepareInternal("select a from db_testinternalstatementkeepsliterals.t where a = 1")
		require.NoError(t, err)
		rows, _, err := st.Run(t.Context())
		require.NoError(t, err)
		require.Len(t, rows, 1)
	}
}
