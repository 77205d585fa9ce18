package session_test

import (
	"bufio"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/storage/kvclient"
)

// stagedRows is enough rows for a load into an empty table to use a stage.
const stagedRows = 70_000

func stagedRow(id int) string { return fmt.Sprintf("%d\tm%d\t%d\n", id, id, id%100) }

func createStaged(t *testing.T, c *client, name string) {
	c.exec(t, "create table "+name+" (id int primary key auto_increment, mail varchar(20), k int, unique (mail), index (k, mail))")
}

// startLoad starts a LOAD DATA LOCAL that reads from the returned writer.
func startLoad(t *testing.T, c *client, into string) (*bufio.Writer, io.Closer, <-chan error) {
	c.exec(t, "set net_read_timeout = 3600") // the caller pauses the file for as long as its other work takes
	r, w := io.Pipe()
	name := fmt.Sprint(databaseOf(t), into, c.id)
	driver.RegisterReaderHandler(name, func() io.Reader { return r })
	cleanup(t, func() { driver.DeregisterReaderHandler(name) })
	failed := make(chan error, 1)
	go func() {
		_, err := c.ExecContext(t.Context(), "load data local infile 'Reader::"+name+"' into table "+into)
		r.CloseWithError(io.ErrClosedPipe)
		failed <- err
	}()
	return bufio.NewWriterSize(w, 1<<16), w, failed
}

func loadRows(t *testing.T, c *client, into string, rows []string) {
	w, end, failed := startLoad(t, c, into)
	for _, r := range rows {
		_, err := w.WriteString(r)
		require.NoError(t, err)
	}
	require.NoError(t, w.Flush())
	require.NoError(t, end.Close())
	require.NoError(t, <-failed)
}

// A staged load into an empty table produces the same rows as a regular load into a non-empty table, for any input order. Of rows
// with duplicate keys, the first one in the file is kept.
func TestStagedLoad(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	parallel(t)
	rows := make([]string, stagedRows)
	for i := range rows {
		rows[i] = stagedRow(i + 1)
	}
	random := rand.New(rand.NewPCG(1, 2))
	mixed := slices.Clone(rows)
	random.Shuffle(len(mixed), func(i, j int) { mixed[i], mixed[j] = mixed[j], mixed[i] })
	duplicates := []string{"5\tnew\t1\n", "900000\tm77\t1\n", "900001\tfresh\t1\n", "900001\tlater\t2\n"}
	kv := kvclient.New(placementOf(t), flushesOf(t), kvclient.Options{IngestBytes: 4 << 20}) // a file has several batches
	cleanup(t, func() { require.NoError(t, kv.Close()) })
	cfg := serverOf(t).cfg
	cfg.Client, cfg.GatewayID, cfg.SlowLog.Path = kv, t.Name(), ""
	gateway := startGateway(t, cfg)
	for name, file := range map[string][]string{
		"sorted": rows, "mixed": mixed, "late": append(rows[stagedRows/2:len(rows):len(rows)], rows[:stagedRows/2]...),
		"dups_at_end":  append(rows[:len(rows):len(rows)], duplicates...),
		"dups_mixed":   append(mixed[:len(rows):len(rows)], duplicates...),
		"dups_of_sent": append(rows[:len(rows):len(rows)], "5\tnew\t1\n"),
		"dups_of_key":  append(mixed[:len(rows):len(rows)], "69999\tnew\t1\n"),
	} {
		t.Run(name, func(t *testing.T) {
			c := connect(t, gateway)
			c.exec(t, "create database "+databaseOf(t))
			c.exec(t, "use "+databaseOf(t))
			createStaged(t, c, "t")
			createStaged(t, c, "plain")
			c.exec(t, "insert into plain values (-1, 'there', 0)")
			before := flushesOf(t).ingested.Load()
			loadRows(t, c, "t", file)
			require.Greater(t, flushesOf(t).ingested.Load(), before)
			staged := flushesOf(t).ingested.Load()
			loadRows(t, c, "plain", file)
			require.Equal(t, staged, flushesOf(t).ingested.Load())
			requireTableConsistent(t, c)
			want := c.ask(t, "select count(*) - 1 from plain")
			require.GreaterOrEqual(t, want, int64(stagedRows))
			require.Equal(t, want, c.ask(t, "select count(*) from t"))
			require.Equal(t, want, c.ask(t, "select count(*) from t natural join plain"))
			if !strings.HasPrefix(name, "dups") {
				requireStatisticsOfAnalyze(t, c)
			}
			c.exec(t, "insert into t (mail) values ('next')")
			require.Equal(t, c.ask(t, "select max(id) from t"), c.ask(t, "select id from t where mail = 'next'"))
			require.Equal(t, want+1,
				c.ask(t, "select table_rows from information_schema.tables where table_schema = database() and table_name = 't'"))
		})
	}
}

// requireStatisticsOfAnalyze checks that a load has given t the distinct counts that ANALYZE finds.
func requireStatisticsOfAnalyze(t *testing.T, c *client) {
	const cardinalities = "select cast(sum(cardinality) as signed) from information_schema.statistics " +
		"where table_schema = database() and table_name = 't'"
	loaded := c.ask(t, cardinalities)
	require.Greater(t, loaded, int64(2*stagedRows))
	c.exec(t, "analyze table t")
	require.Equal(t, c.ask(t, cardinalities), loaded)
}

// A load from server files is staged from the first row, including when duplicates are errors.
func TestStagedServerFile(t *testing.T) {
	parallel(t)
	for name, statement := range map[string]string{
		"load": "load data infile 'many' into table t", "import": `import into t from 'many' with fields_terminated_by='\t'`,
	} {
		t.Run(name, func(t *testing.T) {
			c := inDatabase(t)
			createStaged(t, c, "t")
			before := flushesOf(t).ingested.Load()
			c.exec(t, statement)
			require.Greater(t, flushesOf(t).ingested.Load(), before)
			requireTableConsistent(t, c)
			require.Equal(t, int64(stagedRows), c.ask(t, "select count(*) from t"))
			require.Equal(t, int64(1), c.ask(t, "select min(id) from t"))
		})
	}
}

// A staged load evaluates SET expressions.
func TestStagedLoadEvaluatesSet(t *testing.T) {
	parallel(t)
	c := inDatabase(t)
	c.exec(t, "create table t (id int primary key, mail varchar(20), k int, note text)")
	rows := make([]string, stagedRows)
	for i := range rows {
		rows[i] = fmt.Sprintf("%d\tm%d\t%s\n", i, i, []string{"", `\N`, "7"}[i%3])
	}
	before := flushesOf(t).ingested.Load()
	loadRows(t, c, `t (id, @mail, @k) set mail = upper(@mail), k = nullif(@k, ""), note = concat(@mail, ifnull(@k, "-"))`, rows)
	require.Greater(t, flushesOf(t).ingested.Load(), before)
	requireTableConsistent(t, c)
	require.Equal(t, int64(stagedRows), c.ask(t, "select count(*) from t"))
	require.Zero(t, c.ask(t, `select count(*) from t where not (binary mail = concat('M', id) and k <=> if(id % 3 = 2, 7, null)
		and note = concat('m', id, elt(id % 3 + 1, '', '-', '7')))`))
}

// startStaged starts a load, writes enough rows for it to be staged, and waits until the stage exists.
func startStaged(t *testing.T, c *client) (w *bufio.Writer, end io.Closer, failed <-chan error, job *catalog.Job) {
	createStaged(t, c, "t")
	w, end, failed = startLoad(t, c, "t")
	for i := range stagedRows {
		_, err := w.WriteString(stagedRow(i + 1))
		require.NoError(t, err)
	}
	require.NoError(t, w.Flush())
	require.Eventually(t, func() bool {
		job = latestJob(t, databaseOf(t))
		return job != nil
	}, time.Minute, time.Millisecond)
	return w, end, failed, job
}

// requireStageDiscarded waits until the stage's keys are deleted and its job is cancelled.
func requireStageDiscarded(t *testing.T, job *catalog.Job) {
	require.Eventually(t, func() bool {
		txn, err := serverOf(t).client.Begin(t.Context())
		require.NoError(t, err)
		defer txn.Rollback()
		keys := txn.Scan(t.Context(), kvclient.KeyRange(tablekey.TableRange(job.Table.ID)), false)
		defer keys.Close()
		_, _, some, err := keys.Next()
		require.NoError(t, err)
		return !some && latestJob(t, databaseOf(t)).State == catalog.JobCancelled
	}, time.Minute, 10*time.Millisecond)
}

// Other sessions never see a partial load. Rows that they write during the load are kept, and the loaded rows are added to them.
func TestStagedLoadDuringWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	parallel(t)
	c, other := inDatabase(t), inDatabase(t)
	w, end, failed, job := startStaged(t, c)
	require.Zero(t, other.ask(t, "select count(*) from t"))
	other.exec(t, "insert into t values (5, 'mine', 0)")
	_, err := w.WriteString(stagedRow(stagedRows + 1))
	require.NoError(t, err)
	require.NoError(t, w.Flush())
	require.Equal(t, int64(1), other.ask(t, "select count(*) from t"))
	require.NoError(t, end.Close())
	require.NoError(t, <-failed)
	requireTableConsistent(t, c)
	require.Equal(t, int64(stagedRows+1), c.ask(t, "select count(*) from t"))
	require.Equal(t, int64(5), c.ask(t, "select id from t where mail = 'mine'"))
	requireStageDiscarded(t, job)
}

// Several loads can fill one table concurrently.
func TestStagedLoadsOfOneTable(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	parallel(t)
	c, other := inDatabase(t), inDatabase(t)
	w, end, failed, _ := startStaged(t, c)
	more := make([]string, stagedRows)
	for i := range more {
		more[i] = stagedRow(stagedRows + i + 1)
	}
	loadRows(t, other, "t", more)
	require.NoError(t, w.Flush())
	require.NoError(t, end.Close())
	require.NoError(t, <-failed)
	requireTableConsistent(t, c)
	require.Equal(t, int64(2*stagedRows), c.ask(t, "select count(*) from t"))
}

// A load that is killed leaves the table empty and no staged keys behind.
func TestStagedLoadKilled(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	parallel(t)
	for _, kill := range []string{"kill query", "kill connection"} {
		t.Run(strings.ReplaceAll(kill, " ", "_"), func(t *testing.T) {
			c, other := inDatabase(t), inDatabase(t)
			w, end, failed, job := startStaged(t, c)
			other.exec(t, fmt.Sprintf("%s %d", kill, c.id))
			_, _ = w.WriteString(stagedRow(stagedRows + 1))
			_ = w.Flush() // the reader may be gone
			require.NoError(t, end.Close())
			require.Error(t, <-failed)
			require.Zero(t, other.ask(t, "select count(*) from t"))
			requireStageDiscarded(t, job)
			other.exec(t, "drop table t")
		})
	}
}

// A load onto a full disk reports that error and leaves nothing behind.
func TestStagedLoadOnFullDisk(t *testing.T) {
	parallel(t)
	c := inDatabase(t)
	full := func(*kvbatch.Pairs) error { return kvclient.Permanent(&kvclient.DiskFullError{Stores: []uint64{1}}) }
	flushesOf(t).afterIngest.Store(&full)
	defer flushesOf(t).afterIngest.Store(nil)
	_, end, failed, job := startStaged(t, c)
	require.NoError(t, end.Close())
	requireCode(t, mysql.ErrDiskFull, <-failed)
	require.Zero(t, c.ask(t, "select count(*) from t"))
	requireStageDiscarded(t, job)
}

// If a gateway stops during a load, another gateway removes the staged rows.
func TestStagedLoadGatewayShutdown(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for another gateway to take over")
	}
	parallel(t)
	cfg := serverOf(t).cfg
	cfg.GatewayID, cfg.SlowLog.Path = t.Name(), ""
	gateway := newServer(t, cfg)
	served := make(chan error, 1)
	go func() { served <- gateway.Serve(t.Context()) }()
	other, c := inDatabase(t), connect(t, gateway)
	c.exec(t, "use "+databaseOf(t))
	_, end, failed, job := startStaged(t, c)
	require.NoError(t, gateway.Close())
	require.NoError(t, <-served)
	require.NoError(t, end.Close())
	require.Error(t, <-failed)
	require.Zero(t, other.ask(t, "select count(*) from t"))
	requireStageDiscarded(t, job)
}
