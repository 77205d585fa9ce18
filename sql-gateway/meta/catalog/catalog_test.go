package catalog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/autoid"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/storage/kvclient"
)

type fixture struct {
	id    string // empty: without other gateways
	store *memStore
	*Catalog
	copied    []string // indexes, and tables that were written anew
	copyErr   error
	unchecked bool // foreign_key_checks is off
}

// fakeCopier notes what it is to write.
type fakeCopier struct {
	f   *fixture
	job *Job
}

func (c *fakeCopier) Copy(context.Context, int) (bool, error) {
	if c.job.Rewrites() {
		c.f.copied = append(c.f.copied, c.job.Table.Name)
		return true, c.f.copyErr
	}
	for _, ix := range c.job.Table.Indexes {
		if slices.Contains(c.job.Build, ix.ID) {
			c.f.copied = append(c.f.copied, c.job.Table.Name+"."+ix.Name)
		}
	}
	return true, c.f.copyErr
}

func (c *fakeCopier) Apply(context.Context, int64, uint64) error { return nil }
func (c *fakeCopier) Verify(context.Context) error               { return nil }
func (c *fakeCopier) NeedsLock() string                          { return "" }
func (c *fakeCopier) Warnings() []schema.Warning                 { return nil }
func (c *fakeCopier) Close()                                     {}

func newFixture(t *testing.T) *fixture {
	f := &fixture{store: newMemStore()}
	f.reopen(t)
	return f
}

func (f *fixture) reopen(t *testing.T) {
	var err error
	f.Catalog, err = Open(context.Background(), f.store, Options{
		RecoveryEpoch: f.store.recoveryEpoch,
		ID:            f.id, Now: func() time.Time { return time.Unix(1_700_000_000, 0) },
		Copier:    func(_ context.Context, job *Job) (Copier, error) { return &fakeCopier{f, job}, nil },
		CheckRows: func(context.Context, *schema.Table, []*schema.ForeignKey, []*schema.Table) error { return nil },
	})
	require.NoError(t, err)
	f.loadWait = func() <-chan time.Time { return nil } // a renewal awaits the load, however busy the machine is
}

func (f *fixture) inTxn(ctx context.Context, do func(Txn) error) error {
	return inTxn(ctx, f.store, do)
}

// qualify puts the tables of a statement in database test, as exec/ddl does. The parent of a foreign key follows its child.
func qualify(stmt ast.Node) {
	astutil.Inspect(stmt, func(n ast.Node) bool {
		if name, ok := n.(*ast.TableName); ok && name.Schema.O == "" {
			name.Schema = ast.NewCIStr("test")
		}
		_, parent := n.(*ast.ReferenceDef)
		return !parent
	})
}

// exec runs one DDL statement in database test.
func (f *fixture) exec(sql string) (warnings []schema.Warning, err error) {
	stmt, err := parser.New().ParseOneStmt(sql, "", "")
	if err != nil {
		return nil, err
	}
	qualify(stmt)
	ctx := context.Background()
	if f.unchecked {
		ctx = schema.WithoutForeignKeyChecks(ctx)
	}
	switch stmt := stmt.(type) {
	case *ast.CreateDatabaseStmt:
		return f.CreateDatabase(ctx, stmt)
	case *ast.DropDatabaseStmt:
		_, warnings, err = f.DropDatabase(ctx, stmt)
		return warnings, err
	case *ast.CreateTableStmt:
		return f.CreateTable(ctx, stmt)
	case *ast.DropTableStmt:
		return f.DropTables(ctx, stmt)
	case *ast.TruncateTableStmt:
		return f.Truncate(ctx, stmt.Table)
	case *ast.RenameTableStmt:
		return nil, f.RenameTables(ctx, stmt.TableToTables)
	case *ast.AlterTableStmt:
		return f.AlterTable(ctx, stmt, Settings{})
	default:
		return nil, fmt.Errorf("no DDL: %T", stmt)
	}
}

// TestScripts runs DDL statements and prints what became of them: SHOW CREATE TABLE, or the error. Every statement is
// followed by a look at a catalog that was opened anew, which must be the same.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		f := newFixture(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "ddl":
				f.unchecked = d.HasArg("unchecked")
				return f.script(t, d.Input)
			case "show":
				return f.show(d.CmdArgs[0].Key)
			case "handle":
				tbl, err := f.Current().Table("test", d.CmdArgs[0].Key)
				require.NoError(t, err)
				return fmt.Sprintf("int %d, common %v, columns %v\n", tbl.IntHandle, tbl.CommonHandle, tbl.HandleColumns())
			default:
				t.Fatalf("no command %s", d.Cmd)
				return ""
			}
		})
	})
}

func (f *fixture) script(t *testing.T, text string) string {
	var out strings.Builder
	for _, sql := range strings.Split(text, ";") {
		if strings.TrimSpace(sql) == "" {
			continue
		}
		warnings, err := f.exec(sql)
		for _, w := range warnings {
			fmt.Fprintf(&out, "warning %d: %s\n", w.Code, w.Message)
		}
		var e *mysql.SQLError
		if errors.As(err, &e) {
			fmt.Fprintf(&out, "error %d: %s\n", e.Code, e.Message)
		} else {
			require.NoError(t, err)
		}
	}
	before := f.Current()
	f.reopen(t)
	require.Equal(t, before.Version, f.Current().Version)
	require.Equal(t, before.Databases(), f.Current().Databases())
	require.Equal(t, before.TableIDs(), f.Current().TableIDs())
	for _, db := range before.Databases() {
		require.Equal(t, before.Tables(db.Name), f.Current().Tables(db.Name))
	}
	if out.Len() == 0 {
		return "ok\n"
	}
	return out.String()
}

func (f *fixture) show(name string) string {
	t, err := f.Current().Table("test", name)
	if err != nil {
		return err.Error() + "\n"
	}
	return schema.CreateTableText(t, 0) + "\n"
}

func mustExec(t *testing.T, f *fixture, sql string) *schema.Table {
	_, err := f.exec(sql)
	require.NoError(t, err)
	tbl, err := f.Current().Table("test", "t")
	require.NoError(t, err)
	return tbl
}

// addRow writes the key of a row.
func (f *fixture) addRow(t *testing.T, tbl *schema.Table) {
	t.Helper()
	require.NoError(t, f.inTxn(t.Context(), func(txn Txn) error { return txn.Set(tablekey.AppendRecordKey(nil, tbl.ID, []byte("1")), []byte("row")) }))
}

// Where there are no rows, an index is there at once.
func TestIndexOfEmptyTable(t *testing.T) {
	f := newFixture(t)
	mustExec(t, f, "create table t (a int, b int)")
	indexed := mustExec(t, f, "alter table t add index (a)")
	require.Len(t, indexed.Indexes, 1)
	require.NotZero(t, indexed.SchemaTS, "earlier there may have been rows")
	require.Empty(t, f.copied)
	f.addRow(t, indexed)
	mustExec(t, f, "alter table t add index (b)")
	require.Equal(t, []string{"t.b"}, f.copied)
}

// TestIndexFailure: an index whose entries cannot be written is not published, and leaves no entries.
func TestIndexFailure(t *testing.T) {
	f := newFixture(t)
	before := mustExec(t, f, "create table t (a int, b int)")
	f.addRow(t, before)
	f.copyErr = errors.New("disk full")
	_, err := f.exec("alter table t add index (a)")
	require.ErrorIs(t, err, f.copyErr)
	after, err := f.Current().Table("test", "t")
	require.NoError(t, err)
	require.Equal(t, schema.CreateTableText(before, 0), schema.CreateTableText(after, 0))
	require.Zero(t, after.JobID)
	require.Contains(t, f.store.deleted, kvclient.IndexRange(after.ID, 1))
	jobs, err := f.Jobs(t.Context())
	require.NoError(t, err)
	require.Len(t, jobs, 1)
	require.Equal(t, JobCancelled, jobs[0].State)
	require.Equal(t, "disk full", jobs[0].Error)
	f.copyErr = nil
	after = mustExec(t, f, "alter table t add index (a), add unique index u (b, a)")
	require.Equal(t, []string{"t.a", "t.a", "t.u"}, f.copied)
	require.Len(t, after.Indexes, 2)
	require.Positive(t, after.SchemaTS)
}

// TestSplitFailure: a table without a region of its own is a table.
func TestSplitFailure(t *testing.T) {
	f := newFixture(t)
	f.store.splitErr = errors.New("no leader")
	warnings, err := f.exec("create table t (a int)")
	require.NoError(t, err)
	require.Len(t, warnings, 1)
	require.Len(t, f.store.splits, 1)
}

// TestIDs: values of several gateways on one cluster, and of one before and after a restart, are all different, and
// explicit values are jumped over.
func TestIDs(t *testing.T) {
	f := newFixture(t)
	tbl := mustExec(t, f, "create table t (a int primary key auto_increment) auto_increment = 7")
	ctx := context.Background()
	first, err := f.NextAutoInc(ctx, tbl, 3)
	require.NoError(t, err)
	require.Equal(t, uint64(7), first)
	next, err := f.NextAutoInc(ctx, tbl, 1)
	require.NoError(t, err)
	require.Equal(t, uint64(10), next)
	require.NoError(t, f.BumpAutoInc(ctx, tbl, 5))
	require.NoError(t, f.BumpAutoInc(ctx, tbl, 1_000_000))
	next, err = f.NextAutoInc(ctx, tbl, 1)
	require.NoError(t, err)
	require.Equal(t, uint64(1_000_001), next)
	for _, start := range []uint64{1_000_010, 3_000_000, 5} { // within the range that is reserved, beyond it, and back: the table is empty
		tbl = mustExec(t, f, fmt.Sprint("alter table t auto_increment = ", start))
		next, err = f.NextAutoInc(ctx, tbl, 1)
		require.NoError(t, err)
		require.Equal(t, start, next)
	}

	seen := make(map[uint64]bool)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for range 3 {
		other, err := Open(ctx, f.store, Options{})
		require.NoError(t, err)
		wg.Go(func() {
			for range 5 {
				v, err := other.NextAutoInc(ctx, tbl, autoid.BatchSize/2)
				require.NoError(t, err)
				mu.Lock()
				for i := range uint64(autoid.BatchSize / 2) {
					require.False(t, seen[v+i])
					seen[v+i] = true
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	require.NoError(t, f.BumpAutoInc(ctx, tbl, 1<<63))
	_, err = f.NextAutoInc(ctx, tbl, 1)
	require.Error(t, err)
}

// Small columns do not run out of values because gateways come, go and work side by side.
func TestIDsOfSmallColumns(t *testing.T) {
	ctx, f := context.Background(), newFixture(t)
	var tables []*schema.Table
	for _, kind := range []string{"tinyint", "smallint"} {
		f.run(t, "create table "+kind+"s (a "+kind+" primary key auto_increment)")
		table, err := f.Current().Table("test", kind+"s")
		require.NoError(t, err)
		tables = append(tables, table)
	}
	tiny, small := tables[0], tables[1]
	for range 60 {
		for _, f := range []*Catalog{f.Catalog, openAgain(t, f)} {
			v, err := f.NextAutoInc(ctx, tiny, 1)
			require.NoError(t, err)
			require.LessOrEqual(t, v, uint64(120))
			v, err = f.NextAutoInc(ctx, small, 1)
			require.NoError(t, err)
			require.Less(t, v, uint64(2000))
		}
	}
}

func openAgain(t *testing.T, f *fixture) *Catalog {
	c, err := Open(context.Background(), f.store, Options{Now: time.Now})
	require.NoError(t, err)
	return c
}

func TestStats(t *testing.T) {
	f := newFixture(t)
	tbl := mustExec(t, f, "create table t (a int primary key, b int)")
	require.Equal(t, -1.0, f.RowCount(tbl))
	f.AddRows(map[int64]int64{tbl.ID: 10})
	f.AddRows(map[int64]int64{tbl.ID: -3})
	require.Equal(t, 7.0, f.RowCount(tbl))
	require.NoError(t, f.FlushStats(context.Background()))
	f.reopen(t)
	require.Equal(t, 7.0, f.RowCount(tbl))
	before, err := f.BeginAnalyze(context.Background(), tbl)
	require.NoError(t, err)
	found := &statistics.Table{Rows: 8, Columns: map[int64]*statistics.Column{2: {Distinct: 4}}}
	require.NoError(t, f.SetStats(context.Background(), before, found))
	f.reopen(t)
	require.Equal(t, 8.0, f.RowCount(tbl))
	st, _ := f.Stats(tbl.ID)
	require.Equal(t, found, st.Values)
	_, err = f.exec("drop table t")
	require.NoError(t, err)
	require.Equal(t, -1.0, f.RowCount(tbl))
}

// A table is stale once much of it changed and it was left alone, and is told once.
func TestStale(t *testing.T) {
	f := newFixture(t)
	tbl := mustExec(t, f, "create table t (a int primary key, b int)")
	_, err := f.exec("create table small (a int)")
	require.NoError(t, err)
	small, err := f.Current().Table("test", "small")
	require.NoError(t, err)
	share := 0.5
	stale := func(quiet time.Duration) (names []string) {
		for _, t := range f.Stale(quiet, share) {
			names = append(names, t.Name)
		}
		return names
	}
	f.AddRows(map[int64]int64{tbl.ID: 1000, small.ID: 7})
	require.Empty(t, stale(time.Hour))
	require.Equal(t, []string{"t"}, stale(0))
	require.Empty(t, stale(0))

	before, err := f.BeginAnalyze(context.Background(), tbl)
	require.NoError(t, err)
	f.AddRows(map[int64]int64{tbl.ID: 200}) // while ANALYZE reads
	require.NoError(t, f.SetStats(context.Background(), before, &statistics.Table{Rows: 1000}))
	st, _ := f.Stats(tbl.ID)
	require.EqualValues(t, 1200, st.Rows)
	require.EqualValues(t, 200, st.Changed)
	require.Empty(t, stale(0))
	share = 0.1
	require.Equal(t, []string{"t"}, stale(time.Hour), "with another share, without another write")
	require.Empty(t, stale(0))
	share = 0.5
	f.AddRows(map[int64]int64{tbl.ID: -500})
	require.NoError(t, f.FlushStats(context.Background()))
	f.reopen(t)
	require.Equal(t, []string{"t"}, stale(time.Hour), "statistics that were stale before a restart")
}

// TestTwoGateways changes the schema from two catalogs in turn: each sees the other's changes before its own.
func TestTwoGateways(t *testing.T) {
	f := newFixture(t)
	other := &fixture{store: f.store}
	other.reopen(t)
	for i := range 4 {
		gw := []*fixture{f, other}[i%2]
		_, err := gw.exec(fmt.Sprintf("create table t%d (a int)", i))
		require.NoError(t, err)
	}
	_, err := f.exec("create table t3 (a int)")
	var e *mysql.SQLError
	require.ErrorAs(t, err, &e)
	require.Equal(t, uint16(mysql.ErrTableExists), e.Code)
	require.Len(t, other.Current().Tables("test"), 4)
}
