package session_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/connections"
)

// Long strings are charged wherever a statement computes or reads them. One that does not fit beside others waits, and one that
// can never fit fails.
func TestLongStringsAreCharged(t *testing.T) {
	parallel(t)
	const ceiling = 16 << 20
	a := newAdmissionTest(t)
	a.memory.SetCeiling(executor.Ceiling{Bytes: ceiling})
	c := a.connect("create function long_text(n int) returns int deterministic return length(upper(repeat('a', n)))")
	defer a.connect("drop function long_text")
	for _, text := range []string{
		"select length(upper(repeat('a', #)))", "do md5(upper(repeat('a', #)))", "set @n = length(lower(repeat('a', #)))",
		"select long_text(#)", "insert into big values (-1, md5(upper(repeat(left(uuid(), 1), #))))",
		"select (select length(concat(repeat('a', # + x.n), 'b')) from dual where x.n > 0) from (values row(1), row(2), row(3)) x (n)",
	} {
		require.ErrorContains(t, tryExec(t, c.Conn, strings.ReplaceAll(text, "#", "10000000")), "that memory-limit leaves", text)
		require.NoError(t, tryExec(t, c.Conn, strings.ReplaceAll(text, "#", "5000000")), text)
	}

	requireCode(t, value.CodeMemoryQuota, tryExec(t, c.Conn, "select 1"+strings.Repeat(", repeat('a', 3000000)", 8)))

	a.connect("create table wide (id int primary key, v longtext)", "insert into wide values (1, repeat('a', 5000000))")
	defer a.connect("drop table wide")
	for _, text := range []string{
		"select length(upper(repeat('a', 5000000)))", "select * from wide where id = 1", "select * from wide",
	} {
		release, other := a.reserve(4), a.memory.Query(0).Values()
		require.NoError(t, other.Grow(ceiling/2))
		done := a.start(c, text, connections.MemoryWaitState)
		other.Shrink(ceiling / 2)
		release()
		require.NoError(t, <-done)
	}
	require.NoError(t, tryExec(t, c.Conn, "do 1"))
	require.Zero(t, a.memory.Values().Used())
}

// A result that has begun cannot wait in the queue, so it is finished although others hold the memory for values.
func TestBegunResultIsFinished(t *testing.T) {
	parallel(t)
	const ceiling = 16 << 20
	a := newAdmissionTest(t)
	a.memory.SetCeiling(executor.Ceiling{Bytes: ceiling})
	c := a.connect("create table late (id int primary key, v longtext)", "insert into late select id, pad from big",
		"insert into late values (10001, repeat('a', 1500000)), (10002, repeat('b', 1500000)), (10003, repeat('c', 1500000))")
	defer a.connect("drop table late")
	other := a.memory.Query(0).Values()
	require.NoError(t, other.Grow(ceiling-1<<20))
	defer other.Shrink(ceiling - 1<<20)
	require.Len(t, lines(t, c.Conn, "select v from late order by id"), 8192+3)
}

// A statement that could not fit in the process is refused before it is parsed. Commas in strings and rows are no lists.
func TestStatementsThatCannotFit(t *testing.T) {
	parallel(t)
	a := newAdmissionTest(t, func(s *Server) { s.gw.HeapLimit = func() int64 { return 7 << 20 } })
	c, list := a.connect("create temporary table fits (v longtext)"), "1"+strings.Repeat(",1", 10_000)
	require.ErrorContains(t, tryExec(t, c.Conn, "do 1 in ("+list+")"), "shorten its lists")
	require.NoError(t, tryExec(t, c.Conn, "do length('"+list+"')"))
	require.NoError(t, tryExec(t, c.Conn, "insert into fits values (1)"+strings.Repeat(",(1)", 10_000)))
	requireCode(t, value.CodeMemoryQuota, tryExec(t, c.Conn, "insert into fits values ('"+strings.Repeat("x", 2<<20)+"')"))
	require.NoError(t, tryExec(t, c.Conn, "insert into fits values ('"+strings.Repeat("x", 1<<19)+"')"))
}
