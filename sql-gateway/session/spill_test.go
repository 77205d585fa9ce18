package session_test

// Statements run through a gateway whose transactions spill after a few rows, and through one where they never do.

import (
	"database/sql"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

func startSpillingGateway(t *testing.T, fs *spill.MemFS) *Server {
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path, cfg.Spill = t.Name(), "", spill.NewDir(fs, "memory", 0)
	cfg.Client = kvclient.New(placementOf(t), flushesOf(t), kvclient.Options{
		TxnBytesMax: 10_000, SpillBytes: 48 << 10, Spill: transaction.NewSpillSpace(cfg.Spill, nil),
	})
	cleanup(t, func() { require.NoError(t, cfg.Client.Close()) })
	return startGateway(t, cfg)
}

func requireNoFiles(t *testing.T, fs *spill.MemFS) {
	t.Helper()
	require.Eventually(t, func() bool { return fs.Len() == 0 }, time.Minute, time.Millisecond, "temporary files are left")
}

// outcomeOf returns the rows of a statement and ROW_COUNT(), or its error.
func outcomeOf(t *testing.T, c *client, text string) (lines []string, err error) {
	rows, err := c.QueryContext(t.Context(), text)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var line sql.NullString
		require.NoError(t, rows.Scan(&line))
		lines = append(lines, line.String)
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	return append(lines, fmt.Sprint(c.ask(t, "select row_count()"))), nil
}

func createSpillTables(t *testing.T, c *client, database string) {
	sqltest.Exec(t, c,
		"create database "+database, "use "+database,
		"create table n (i int primary key)",
		"insert into n with recursive s(i) as (select 0 union all select i + 1 from s where i < 39) "+
			"select a.i * 40 + b.i from s a, s b",
		"create table p (id int primary key, u int, v int, pad varchar(200), unique key (u), key (v))",
		"create table c (id int primary key, p int, foreign key (p) references p (id) on delete cascade on update cascade)",
		"create table total (id int primary key, n int)", "insert into total values (1, 0)",
		"create table counted (id int primary key)",
		"create trigger count_rows after insert on counted for each row update total set n = n + 1")
}

// spillScript has statements, and after "!" the errors that they must end with.
var spillScript = []string{
	"insert into p select i, i * 7919 % 1601, i % 10, repeat('x', i % 200) from n",
	"insert into c select i, 1599 - i from n",
	"savepoint a",
	"update p set v = v + 1, u = u + 2000",
	"update p set v = v",
	"update p set u = if(id >= 1500, 9000, u + 3000) !1062",
	"insert into c select i + 2000, i + 100 from n !1452",
	"select id from p where u between 2100 and 2200 order by u desc",
	"delete from p where id % 3 = 0",
	"savepoint b",
	"update p join n on p.id = n.i div 2 set p.pad = 'joined'",
	"update p set id = id + 10000 where id > 300",
	"rollback to b",
	"select concat(id, pad) from p where id in (1, 3, 700, 10700)",
	"insert into p select i, i + 9000, 0, 'again' from n on duplicate key update v = p.v + 100",
	"insert into counted select i from n where i < 300",
	"select count(*) from (select id from p for share) locked",
	"rollback to a",
	"insert ignore into p select i + 800, i + 20000, 1, 'ignored' from n",
	"load data local infile 'Reader::spill' replace into table p",
	"delete p from p join c on c.p = p.id where c.id % 4 = 0",
	"insert into counted select i + 1000 from n where i < 300",
}

var spillChecks = []string{
	"select concat_ws(' ', count(*), sum(crc32(concat_ws(',', id, u, v, pad)))) from p",
	"select concat_ws(' ', count(*), sum(v * id)) from p use index (v) where v > 2",
	"select concat_ws(' ', count(*), sum(id * p), (select n from total)) from c",
	"select u from p order by u desc limit 3",
}

func TestSpilledTransactionsMatchOthers(t *testing.T) {
	parallel(t)
	var file strings.Builder
	for i := range 1200 {
		fmt.Fprintf(&file, "%d\t%d\t3\tloaded\n", 1400+i, 30000+i)
	}
	driver.RegisterReaderHandler("spill", func() io.Reader { return strings.NewReader(file.String()) })
	fs := new(spill.MemFS)
	spilling := startSpillingGateway(t, fs)
	for name, mode := range map[string][]string{
		"pessimistic":  {"begin", "commit"},
		"optimistic":   {"begin optimistic", "commit"},
		"serializable": {"set transaction isolation level serializable", "begin", "commit"},
		"rolled_back":  {"begin", "rollback"},
		"autocommit":   {"commit"},
	} {
		t.Run(name, func(t *testing.T) {
			a, b, written := connect(t, serverOf(t)), connect(t, spilling), fs.Written()
			createSpillTables(t, a, name+"_a")
			createSpillTables(t, b, name+"_b")
			compare := func(text string) {
				text, code, fails := strings.Cut(text, " !")
				want, wantErr := outcomeOf(t, a, text)
				got, err := outcomeOf(t, b, text)
				if require.Equal(t, want, got, "%s: %v", text, err); fails {
					require.ErrorContains(t, wantErr, code)
					require.EqualError(t, err, strings.ReplaceAll(wantErr.Error(), name+"_a", name+"_b"))
				} else {
					require.NoError(t, err, text)
				}
			}
			for _, text := range mode[:len(mode)-1] {
				compare(text)
			}
			for _, text := range append(spillScript[:len(spillScript):len(spillScript)], mode[len(mode)-1]) {
				if name == "autocommit" && (strings.HasPrefix(text, "savepoint") || strings.HasPrefix(text, "rollback")) {
					continue
				}
				compare(text)
				for _, check := range spillChecks {
					compare(check)
				}
			}
			b.exec(t, "admin check table p, c")
			require.Greater(t, fs.Written(), written)
			requireNoFiles(t, fs)
		})
	}
}

// A spilled statement locks all of its rows, also when it is repeated because one has changed. Locks and files go with the
// connection.
func TestSpilledTransactionLocks(t *testing.T) {
	parallel(t)
	fs := new(spill.MemFS)
	c, other := connect(t, startSpillingGateway(t, fs)), connect(t, serverOf(t))
	createSpillTables(t, c, "locks")
	c.exec(t, "insert into p select i, i, 0, '' from n")
	other.exec(t, "use locks")
	other.exec(t, "begin")
	other.exec(t, "update p set v = 10 where id = 1200")
	c.exec(t, "begin")
	done := c.start(t, "update p set v = v + (id < 1500)")
	observer := connect(t, serverOf(t))
	const free = "select count(*) from (select id from locks.p for update skip locked) free"
	require.Eventually(t, func() bool {
		return observer.ask(t, "select count(*) from information_schema.data_lock_waits") > 0
	}, time.Minute, time.Millisecond)
	other.exec(t, "commit")
	require.NoError(t, <-done)
	require.Equal(t, int64(1510), c.ask(t, "select sum(v) from p"))
	require.Equal(t, int64(0), observer.ask(t, free))
	require.Positive(t, fs.Len())
	other.exec(t, fmt.Sprintf("kill %d", c.id))
	requireNoFiles(t, fs)
	require.Equal(t, int64(1600), observer.ask(t, free))
}

// After a full disk the transaction neither reads nor commits, and the session goes on after it.
func TestSpillToFullDisk(t *testing.T) {
	parallel(t)
	var full atomic.Bool
	fs := &spill.MemFS{WriteErr: func(int) error {
		if full.Load() {
			return syscall.ENOSPC
		}
		return nil
	}}
	c := connect(t, startSpillingGateway(t, fs))
	createSpillTables(t, c, "disk")
	c.exec(t, "begin")
	c.exec(t, "insert into p select i, i, 0, '' from n")
	full.Store(true)
	for _, text := range []string{"update p set v = 1", "select count(*) from p", "select v from p where id = 1", "commit"} {
		_, err := outcomeOf(t, c, text)
		requireCode(t, mysql.ErrDiskFull, err)
		require.ErrorContains(t, err, "must be rolled back")
	}
	requireNoFiles(t, fs)
	require.Equal(t, int64(0), c.ask(t, "select count(*) from p"))
	c.exec(t, "insert into p values (1, 1, 1, '')")
}

// Statements lock and change rows that together exceed their memory.
func TestChangedRowsSpill(t *testing.T) {
	parallel(t)
	fs := new(spill.MemFS)
	c, observer := connect(t, startSpillingGateway(t, fs)), connect(t, serverOf(t))
	createSpillTables(t, c, "memory")
	c.exec(t, "insert into p select i, i, 0, '' from n")
	c.exec(t, "create table wide (id int primary key, pad text)")
	c.exec(t, "set tidb_mem_quota_query = 8000000")
	c.exec(t, "begin")
	c.exec(t, "insert into wide select p.id * 8 + n.i, repeat(md5(p.id), 30) from p, n where n.i < 8 for share")
	require.Equal(t, int64(0), observer.ask(t, "select count(*) from (select id from memory.p for update skip locked) free"))
	c.exec(t, "update wide set pad = concat(pad, 'x')")
	rows, err := outcomeOf(t, c, "select pad from wide for update")
	require.NoError(t, err)
	require.Len(t, rows, 8*1600+1)
	c.exec(t, "delete from wide where id > 0")
	c.exec(t, "commit")
	require.Equal(t, int64(961), c.ask(t, "select sum(length(pad)) from wide"))
	requireNoFiles(t, fs)
}
