package session_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
)

// newSlotTest has a gateway whose limit stays at its minimum, and whose slots never stop counting.
func newSlotTest(t *testing.T) *admissionTest {
	return newAdmissionTest(t, func(s *Server) {
		s.gw.Slots = admission.NewSlots(1, func(pause time.Duration) overload.Sample {
			<-time.After(pause)
			return overload.Sample{Delay: time.Second}
		})
	})
}

// occupy takes all slots but the given number.
func (a *admissionTest) occupy(free int) (release func()) {
	holders := make([]admission.Connection, a.srv.gw.Slots.Stats().Limit-free)
	for i := range holders {
		holders[i].Init(a.srv.gw.Slots, nil)
		require.True(a, holders[i].TryAcquireSlot() || holders[i].AcquireSlot(a.Context(), admission.HoldsLocks, "root") == nil)
	}
	return func() {
		for i := range holders {
			holders[i].ReleaseSlot()
		}
	}
}

// Without a free slot, operators can connect, look and kill, and all statements on rows wait.
func TestStatementsWaitForSlots(t *testing.T) {
	parallel(t)
	a := newSlotTest(t)
	a.connect("create procedure one() select * from big where id = 1",
		"create function few() returns int reads sql data return (select count(*) from big where id < 5)")
	defer a.connect("drop procedure one", "drop function few")
	writer, killed := a.connect("begin", "delete from big where id = 7"), a.connect("begin", "delete from big where id = 8")
	release := a.occupy(0)
	a.connect("select 1", "set @a = 1", "show processlist", "show status", "begin", "commit", "rollback")
	long := "select * from big where id = 1 /*" + strings.Repeat("long", 1000) + "*/"
	for _, text := range []string{"table big", long} {
		requireCode(t, mysql.ErrMaxExecTimeExceeded, tryExec(t, a.connect("set max_execution_time = 50").Conn, text))
	}
	for _, text := range []string{"commit", long} {
		done := a.start(killed, text, connections.SlotWaitState)
		a.connect(fmt.Sprintf("kill query %d", killed.id))
		requireCode(t, mysql.ErrQueryInterrupted, <-done)
	}
	waiting := []<-chan error{a.start(writer, "commit", connections.SlotWaitState)}
	for _, text := range []string{
		long, "table big limit 1", "delete from big where id = 9", "call one()", "do few()", "set @a = (select max(id) from big)",
	} {
		waiting = append(waiting, a.start(a.connect(), text, connections.SlotWaitState))
	}
	release()
	for _, done := range waiting {
		require.NoError(t, <-done)
	}
	require.EqualValues(t, 1, killed.ask(t, "select count(*) from big where id between 7 and 9"), "a failed COMMIT rolls back")
}

// With a single slot, the holder of a lock of any kind can release it while others wait for it.
func TestLockWaitersHoldNoSlot(t *testing.T) {
	parallel(t)
	a := newSlotTest(t)
	defer a.occupy(1)()
	for _, test := range []struct{ take, wait, release string }{
		{"update big set pad = 'a' where id = 1", "select * from big where id = 1 for update", "commit"},
		{"update big set pad = 'b' where id = 1", "update big set pad = 'c' where id < 3", "commit"},
		{"do get_lock('slot', 0)", "select get_lock('slot', -1) from big limit 1", "select release_lock('slot') from big limit 1"},
		{"lock tables big write", "table big limit 1", "unlock tables"},
	} {
		holder, waiter := a.connect("begin", test.take), a.connect("begin")
		done := make(chan error, 1)
		go func() { done <- tryExec(t, waiter.Conn, test.wait) }()
		require.Eventually(t, func() bool {
			const blocked = "select count(*) from information_schema.processlist where id = ? and command = 'Query'"
			return holder.ask(t, blocked, waiter.id) == 1 && a.srv.gw.Slots.Stats().Held < a.srv.gw.Slots.Stats().Limit
		}, time.Minute, time.Millisecond, test.wait)
		require.NoError(t, tryExec(t, holder.Conn, "table big limit 1"))
		require.Empty(t, done, test.wait)
		require.NoError(t, tryExec(t, holder.Conn, test.release))
		require.NoError(t, <-done)
		require.NoError(t, errors.Join(tryExec(t, holder.Conn, "commit"), tryExec(t, waiter.Conn, "commit")))
	}
}

// While memory is short, large statements that wait for a lock keep others from being read, but not the lock's holder.
func TestPacketsWaitForMemory(t *testing.T) {
	parallel(t)
	a := newAdmissionTest(t, func(s *Server) { s.gw.Packets = admission.NewPackets(1, s.cfg.Memory, func() bool { return true }) })
	padded := func(text string) string { return text + " /*" + strings.Repeat("x", 1<<20) + "*/" }
	holder := a.connect("begin", "update big set pad = 'a' where id = 1")
	blocked := a.start(a.connect("begin"), padded("select * from big where id = 1 for update"), infoschema.LockingState)
	impatient := a.connect("set scree_memory_wait_timeout = 0")
	requireCode(t, value.CodeMemoryQuota, tryExec(t, impatient.Conn, padded("do 1")))
	require.NoError(t, tryExec(t, impatient.Conn, "do 1"))
	requireCode(t, value.CodeMemoryQuota, tryExec(t, impatient.Conn, "do 1 in (1"+strings.Repeat(",1", 10000)+")"))
	requireCode(t, mysql.ErrMaxExecTimeExceeded, tryExec(t, a.connect("set max_execution_time = 50").Conn, padded("select 1")))
	queued := a.start(a.connect(), padded("do 1"), connections.MemoryWaitState)
	require.NoError(t, tryExec(t, holder.Conn, padded("update big set pad = 'b' where id = 1")))
	require.Empty(t, queued)
	require.NoError(t, tryExec(t, holder.Conn, "commit"))
	require.NoError(t, <-blocked)
	require.NoError(t, <-queued)
}
