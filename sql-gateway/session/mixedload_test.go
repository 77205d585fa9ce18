package session_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

var endlessObjects = []string{
	"create procedure spin() begin declare i bigint default 0; while i >= 0 do set i = i + 1; end while; end",
	"create function spun() returns int deterministic begin l: loop iterate l; end loop; return 1; end",
	"create procedure branch(n int) if n > 0 then call branch(n - 1); call branch(n - 1); end if",
	"create table fired (a int)",
	"create trigger spins before insert on fired for each row call spin()",
	"create definer = app event spinning on schedule every 1 hour starts '2040-01-01 00:00:00' do call spin()",
}

// endlessStatements compute until they are killed. The empty one stands for the event.
var endlessStatements = []string{
	"", "call spin()", "select spun()", "call branch(100)", "insert into fired values (1)", "do benchmark(1e18, md5(rand()))",
	"with recursive r (n) as (select 1 union all select n + 1 from r) select max(n) from r",
	"select count(*) from big a, big b, big c where concat(a.id, b.id) < concat(c.id, a.pad)",
}

// blockedStatements wait for the holder of a row and of a named lock, or for the clock.
var blockedStatements = []string{
	"update big set pad = 'w' where id = 0",
	"update big set pad = 'w' where id = 0 and length(pad) not in (1" + strings.Repeat(",1", 9000) + ")",
	"update big set pad = 'w' where id = 0 /*" + strings.Repeat("x", 300<<10) + "*/",
	"select count(*) from big for update",
	"select get_lock('held', -1) from big limit 1",
	"select sleep(100000), count(*) from big",
}

// TestAdministratorEndsMixedLoads runs each kind of endless work beside a generated set of blocked statements, at max_connections.
// A bystander and the holder of the locks go on. An administrator logs in at either gateway, sees all of them, and kills them.
func TestAdministratorEndsMixedLoads(t *testing.T) {
	parallel(t)
	a := newAdmissionTest(t)
	a.connect("create user app", "grant all on "+a.db+".* to app", "set global max_sp_recursion_depth = 200",
		"set global cte_max_recursion_depth = 4294967295", "set global innodb_lock_wait_timeout = 100000")
	root := a.connect(endlessObjects...)
	for seed, endless := range endlessStatements {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		adminAt, load := []*Server{a.srv, serverOf(t)}[rng.IntN(2)], []string{endless}
		for range 4 {
			load = append(load, blockedStatements[rng.IntN(len(blockedStatements))])
		}
		rng.Shuffle(len(load), func(i, j int) { load[i], load[j] = load[j], load[i] })
		holder, bystander := a.connect("begin", "update big set pad = 'h' where id = 0", "do get_lock('held', 0)"), a.connect()
		var clients sync.WaitGroup
		for _, text := range load {
			if text == "" {
				due := time.Date(2040, 1, 2, 0, 0, 0, 0, time.Local)
				jobs.RunDueEvents(t.Context(), a.srv.gw, due.Add(-time.Minute), due)
				continue
			}
			c := mustLogin(t, a.srv, "app", "", a.db)
			if rng.IntN(2) == 0 {
				require.NoError(t, tryExec(t, c, "begin"))
				require.NoError(t, tryExec(t, c, "select * from fired"))
			}
			clients.Go(func() { assert.Error(t, tryExec(t, c, text), "%.60s", text) })
		}
		const running = "select count(*) from information_schema.processlist where user = 'app' and command <> 'Sleep'"
		require.Eventually(t, func() bool { return root.ask(t, running) == int64(len(load)) }, time.Minute, 10*time.Millisecond)

		root.exec(t, "set global max_connections = 1")
		_, err := login(t, a.srv, "app", "", "", "")
		requireCode(t, mysql.ErrConCount, err)
		require.NoError(t, tryExec(t, bystander.Conn, "select * from big where id = 5 /*"+strings.Repeat("x", 300<<10)+"*/"))
		require.NoError(t, tryExec(t, holder.Conn, "update big set pad = 'i' where id = 0 /*"+strings.Repeat("x", 300<<10)+"*/"))

		admin := mustLogin(t, adminAt, "root", "", "")
		ids := sqltest.Value[string](t, admin,
			"select group_concat(id order by time) from information_schema.cluster_processlist where user = 'app'")
		require.Len(t, strings.Split(ids, ","), len(load))
		for id := range strings.SplitSeq(ids, ",") {
			require.NoError(t, tryExec(t, admin, fmt.Sprint("kill ", id)))
		}
		clients.Wait()
		adminID := queryString(t, admin, "select connection_id()")
		root.exec(t, "kill "+adminID)
		left := "select count(*) from information_schema.cluster_processlist where user = 'app' or id = " + adminID
		require.Eventually(t, func() bool { return root.ask(t, left) == 0 }, time.Minute, 10*time.Millisecond)
		root.exec(t, "set global max_connections = default")
		holder.exec(t, "rollback")
		holder.exec(t, "do release_all_locks()")
	}
}
