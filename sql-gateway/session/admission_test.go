package session_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
)

const (
	admissionLimit = 32 << 20
	largeQuery     = "select count(*) from (select row_number() over (order by pad) r from big) x where r > 0"
	// hungryQuery reads no table, and holds the given number of 10 kB rows that cannot spill.
	hungryQuery = "with recursive r (n, pad) as (select 1, repeat('x', 10000) union select n + 1, pad from r where n < %d) " +
		"select json_length(json_arrayagg(pad)) from r"
)

// admissionTest has a gateway with little memory, and a table of 8,192 rows and 4 MB.
type admissionTest struct {
	*testing.T
	srv    *Server
	memory *executor.Memory
	db     string
}

func newAdmissionTest(t *testing.T, prepare ...func(*Server)) *admissionTest {
	db := open(t, "")
	mustExec(t, db, "create table big (id int primary key, pad varchar(500))")
	mustExec(t, db, "insert into big values (0, repeat('x', 500))")
	for n := 1; n < 8192; n *= 2 {
		mustExec(t, db, fmt.Sprintf("insert into big select id + %d, pad from big", n))
	}
	a := &admissionTest{T: t, memory: executor.NewMemory(admissionLimit)}
	require.NoError(t, db.QueryRow("select database()").Scan(&a.db))
	cleanup(t, func() { mustExec(t, db, "drop table big") })
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path, cfg.Memory = t.Name(), "", a.memory
	a.srv = startGateway(t, cfg, prepare...)
	return a
}

func (a *admissionTest) connect(statements ...string) *client {
	c := connect(a.T, a.srv)
	for _, text := range append([]string{"use " + a.db}, statements...) {
		require.NoError(a, tryExec(a.T, c.Conn, text))
	}
	return c
}

// reserve takes n of the four reservations that fit.
func (a *admissionTest) reserve(n int) (release func()) {
	tickets := make([]admission.Ticket, n)
	for i := range tickets {
		tickets[i].Init(a.srv.gw.Admission, time.Minute)
		require.NoError(a, tickets[i].Wait(a.Context(), func(bool) {}))
	}
	return func() {
		for i := range tickets {
			tickets[i].Close()
		}
	}
}

// start runs a statement in the background, and returns when the process list shows it in the given state.
func (a *admissionTest) start(c *client, text, state string) <-chan error {
	done, observer := make(chan error, 1), a.connect()
	go func() { done <- tryExec(a.T, c.Conn, text) }()
	require.Eventually(a, func() bool {
		const query = "select count(*) from information_schema.processlist where id = ? and state = ?"
		return len(done) > 0 || observer.ask(a.T, query, c.id, state) == 1
	}, time.Minute, time.Millisecond)
	require.Empty(a, done, "%s did not wait", text)
	return done
}

// While the queue is full, small statements run and large ones wait. A wait ends with KILL, at a time limit, or with admission.
func TestLargeStatementsWaitForMemory(t *testing.T) {
	parallel(t)
	a := newAdmissionTest(t)
	release := a.reserve(4)
	impatient := a.connect("set scree_memory_wait_timeout = 0", "select * from big where id = 1", "select * from big where id < 100",
		"select * from big order by id limit 10", "select count(*) from big where id between 1 and 1000",
		"update big set pad = 'y' where id between 5 and 9")
	err := tryExec(t, impatient.Conn, largeQuery)
	requireCode(t, value.CodeMemoryQuota, err)
	require.ErrorContains(t, err, "scree_memory_wait_timeout")
	const fewWideRows = "select * from big where id between 1 and 3000" // 1.5 MB
	requireCode(t, value.CodeMemoryQuota, tryExec(t, impatient.Conn, fewWideRows))
	requireCode(t, mysql.ErrMaxExecTimeExceeded, tryExec(t, a.connect("set max_execution_time = 50").Conn, largeQuery))

	c := a.connect()
	done := a.start(c, largeQuery, connections.MemoryWaitState)
	a.connect(fmt.Sprintf("kill query %d", c.id))
	requireCode(t, mysql.ErrQueryInterrupted, <-done)

	a.connect("create procedure large() " + largeQuery)
	defer a.connect("drop procedure large")
	query := a.start(c, largeQuery, connections.MemoryWaitState)
	call := a.start(a.connect(), "call large()", connections.MemoryWaitState)
	release()
	require.NoError(t, <-query)
	require.NoError(t, <-call)
	require.Zero(t, a.memory.Used())
}

// The holder of a row lock is admitted although the last reservation went to a statement that waits for this lock.
func TestLockWaitDoesNotBlockAdmission(t *testing.T) {
	parallel(t)
	a := newAdmissionTest(t)
	defer a.reserve(3)()
	holder := a.connect("begin", "update big set pad = 'y' where id = 8000")
	done := a.start(a.connect("set innodb_lock_wait_timeout = 3600", "begin"), "select * from big for update", "locking rows")
	require.EqualValues(t, 8192, holder.ask(t, largeQuery))
	require.NoError(t, tryExec(t, holder.Conn, "rollback"))
	require.NoError(t, <-done)
}

// A client that does not read its result keeps no other statement waiting.
func TestSlowClientDoesNotBlockAdmission(t *testing.T) {
	parallel(t)
	a := newAdmissionTest(t)
	defer a.reserve(3)()
	rows, err := a.connect().QueryContext(t.Context(), "select a.pad from big a, big b where b.id < 32")
	require.NoError(t, err)
	require.EqualValues(t, 8192, a.connect().ask(t, largeQuery))
	require.NoError(t, rows.Close())
}

// A statement that is refused memory which others hold runs again, from the same user variables. One that can never fit fails.
func TestRefusedStatementRunsAgain(t *testing.T) {
	parallel(t)
	a := newAdmissionTest(t)
	c := a.connect("set @runs = 0")
	fits := fmt.Sprintf(hungryQuery, 900)
	others := a.memory.Query(0)
	require.NoError(t, others.Grow(admissionLimit-2<<20))
	done := a.start(c, strings.Replace(fits, "select 1", "select cast(@runs := @runs + 1 as signed)", 1), connections.MemoryWaitState)
	requireCode(t, value.CodeMemoryQuota, tryExec(t, a.connect("begin", "select * from big where id = 1 for update").Conn, fits))
	others.Shrink(others.Used())
	require.NoError(t, <-done)
	require.EqualValues(t, 1, c.ask(t, "select @runs"))

	tooLarge := a.connect("set cte_max_recursion_depth = 100000")
	requireCode(t, value.CodeMemoryQuota, tryExec(t, tooLarge.Conn, fmt.Sprintf(hungryQuery, 10_000)))
	require.Zero(t, a.srv.gw.Admission.Stats().Timeouts)
}

// A statement may use all the memory of a large gateway, until a quota is set.
func TestDefaultQuotaFollowsQueryMemory(t *testing.T) {
	parallel(t)
	for limit, want := range map[int64]int64{1 << 30: 2 << 30, 5 << 30: 5 << 30} {
		cfg := serverOf(t).cfg
		cfg.GatewayID, cfg.SlowLog.Path, cfg.Memory = fmt.Sprint(t.Name(), limit), "", executor.NewMemory(limit)
		var quota int64
		c := connect(t, startGateway(t, cfg))
		require.NoError(t, c.Conn.QueryRowContext(t.Context(), "select @@tidb_mem_quota_query").Scan(&quota))
		require.Equal(t, want, quota)
	}
}
