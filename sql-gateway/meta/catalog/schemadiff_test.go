package catalog

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// countingStore counts the reads of its transactions.
type countingStore struct {
	Store
	gets, scans int
}

type countingTxn struct {
	Txn
	store *countingStore
}

func (s *countingStore) Begin(ctx context.Context) (Txn, error) {
	txn, err := s.Store.Begin(ctx)
	return countingTxn{txn, s}, err
}

func (s *countingStore) BeginAt(ts uint64) Txn { return countingTxn{s.Store.BeginAt(ts), s} }

func (t countingTxn) Get(ctx context.Context, key []byte) ([]byte, error) {
	t.store.gets++
	return t.Txn.Get(ctx, key)
}

func (t countingTxn) Scan(ctx context.Context, r kvclient.KeyRange, reverse bool) kvclient.Iterator {
	if kind := diffKindOf(r.Start); kind == tablePrefix || kind == accountPrefix {
		t.store.scans++
	}
	return t.Txn.Scan(ctx, r, reverse)
}

// newFollower returns a catalog that holds no lease, so that changes do not wait for it, and that has the virtual table d0.t0.
func newFollower(t *testing.T, store Store) (*Catalog, *countingStore) {
	counted := &countingStore{Store: store}
	c := newCatalog(counted, Options{Virtual: []*schema.Table{{ID: -1, DB: "d0", Name: "t0", Virtual: true}}})
	require.NoError(t, c.load(t.Context()))
	counted.gets, counted.scans = 0, 0
	return c, counted
}

// requireLoaded compares a follower's schema and accounts with a full load.
func requireLoaded(t *testing.T, c *Catalog, store Store, history ...string) {
	t.Helper()
	full, _ := newFollower(t, store)
	requireSame(t, full.Current(), c.Current(), history)
	requireSame(t, full.Accounts(), c.Accounts(), history)
}

// requireSameDefinitions compares the definitions that a gateway has written with those decoded from their records. The garbage
// collector must be off: a snapshot has only a weak pointer to a written definition until its first lookup.
func requireSameDefinitions(t *testing.T, c *Catalog, history []string) {
	t.Helper()
	loaded, err := Read(t.Context(), c.store)
	require.NoError(t, err)
	requireSame(t, c.Current().TableIDs(), loaded.TableIDs(), history)
	for _, id := range loaded.TableIDs() {
		require.Equal(t, c.Current().ByID(id).Clone(), loaded.ByID(id).Clone(), "after %s", history) // clones have no memos
	}
	runtime.GC()
}

func requireSame(t *testing.T, want, got any, history []string) {
	t.Helper()
	if !reflect.DeepEqual(want, got) {
		t.Fatalf("%T differs from a full load after:\n%s", got, strings.Join(history, "\n"))
	}
}

// randomChanges are statements in which $d stands for a database, $t for a table, and $n for a small number.
var randomChanges = []string{
	"create database $d", "create database $d", "drop database $d", "alter database $d charset latin1",
	"create table $t (id int primary key, a int)", "create table $t (id int primary key, a int)", "create table $t like $t",
	"create table $t (id int primary key, a int, constraint f$n foreign key (a) references $t (id))",
	"create table $t (id int primary key, a int, foreign key (a) references $t (id))",
	"create table $t (id int primary key, a int) partition by range (id) (partition p values less than (9), " +
		"partition q values less than (99))",
	"alter table $t exchange partition p with table $t", "alter table $t truncate partition q",
	"alter table $t add column c$n int", "alter table $t add index (a)", "alter table $t modify a bigint",
	"alter table $t rename column id to k", "alter table $t rename to $t", "alter table $t drop foreign key f$n",
	"alter table $t add constraint f$n foreign key (a) references $t (id)", "alter table $t placement policy p$n",
	"rename table $t to $t", "rename table $t to test.x, $t to $t, test.x to $t",
	"drop table $t", "truncate $t", "recover table $t",
	"create user u$n", "create user u$n@h$n", "drop user u$n", "rename user u$n to u$n", "grant u$n to u$n",
	"create resource group g$n ru_per_sec = 1$n", "drop resource group g$n",
	"trigger $t r$n", "procedure $d p$n", "procedure $d p$n", "drop-procedure $d p$n", "policy p$n", "drop-policy p$n", "watch $n",
}

func randomChange(rng *rand.Rand) string {
	text := randomChanges[rng.IntN(len(randomChanges))]
	for strings.Contains(text, "$") {
		text = strings.Replace(text, "$t", "$d.t$n", 1)
		text = strings.Replace(text, "$d", []string{"test", "test", "test", "d0", "d1", "D1"}[rng.IntN(6)], 1)
		text = strings.Replace(text, "$n", fmt.Sprint(rng.IntN(4)), 1)
	}
	return text
}

// execChange runs an element of randomChanges.
func (f *fixture) execChange(ctx context.Context, text string) (err error) {
	switch words := strings.Fields(text); words[0] {
	case "trigger":
		db, table, _ := strings.Cut(words[1], ".")
		return f.CreateTrigger(ctx, db, table, &schema.Trigger{Name: words[2]}, schema.TriggerOrder{})
	case "procedure":
		return f.CreateRoutine(ctx, words[1], &schema.Routine{Kind: schema.ProcedureKind, Name: words[2]}, true)
	case "drop-procedure":
		return f.DropRoutine(ctx, schema.ProcedureKind, words[1], words[2])
	case "policy":
		_, err = f.CreatePolicy(ctx, &schema.Policy{Name: words[1], Followers: 2}, true, false)
		return err
	case "drop-policy":
		_, err = f.DropPolicy(ctx, words[1], false)
		return err
	case "watch":
		_, err = f.AddRunawayWatch(ctx, schema.RunawayWatch{Text: words[1]})
		return err
	}
	stmt, err := parser.New().ParseOneStmt(text, "", "")
	if err != nil {
		panic(err)
	}
	accounts := func(fn func(*account.Draft) error) {
		_, err = f.ChangeAccounts(ctx, &account.Context{Plugin: "mysql_native_password"}, fn)
	}
	switch stmt := stmt.(type) {
	case *ast.CreateUserStmt:
		accounts(func(d *account.Draft) error { return d.CreateUsers(stmt) })
	case *ast.DropUserStmt:
		accounts(func(d *account.Draft) error { return d.DropUsers(stmt) })
	case *ast.RenameUserStmt:
		accounts(func(d *account.Draft) error { return d.RenameUsers(stmt) })
	case *ast.GrantRoleStmt:
		accounts(func(d *account.Draft) error { return d.GrantRoles(stmt, false) })
	case *ast.AlterDatabaseStmt:
		err = f.AlterDatabase(ctx, stmt.Name.O, stmt)
	case *ast.RecoverTableStmt:
		qualify(stmt)
		_, err = f.Recover(ctx, stmt.Table, "")
	case *ast.CreateResourceGroupStmt:
		_, err = f.CreateResourceGroup(ctx, stmt)
	case *ast.DropResourceGroupStmt:
		_, err = f.DropResourceGroup(ctx, stmt)
	default:
		_, err = f.exec(text)
	}
	return err
}

// After random changes, the schema and the accounts that diffs give are those of a full load. That holds for one change and for
// many at once, for past versions, and across flashbacks and changes without a diff.
func TestDiffsGiveFullLoad(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // for requireSameDefinitions
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			ctx, rng, f := t.Context(), rand.New(rand.NewPCG(seed, 0)), newGateways(t, 1)[0]
			eager, counted := newFollower(t, f.store)
			lazy, _ := newFollower(t, f.store)
			var history []string
			times := []uint64{f.run(t)}
			for len(history) < 150 {
				text := randomChange(rng)
				f.unchecked = rng.IntN(2) == 0
				switch rng.IntN(150) {
				case 0:
					text = "flashback"
					require.NoError(t, PutBack(ctx, f.store, times[rng.IntN(len(times))]))
					require.NoError(t, f.reload(ctx))
				case 1, 2:
					f.schemaChanger.gateway = "" // writes no diff, like an earlier release
					fallthrough
				default:
					err := f.execChange(ctx, text)
					if f.schemaChanger.gateway = f.id; err != nil {
						continue
					}
				}
				history, times = append(history, text), append(times, f.run(t))
				require.NoError(t, eager.reload(ctx))
				requireLoaded(t, eager, f.store, history...)
				if rng.IntN(8) > 0 {
					continue
				}
				requireSameDefinitions(t, f.Catalog, history)
				require.NoError(t, lazy.reload(ctx))
				requireLoaded(t, lazy, f.store, history...)
				ts := times[max(len(times)-1-rng.IntN(20), 0)]
				got, err := lazy.At(ctx, ts)
				require.NoError(t, err)
				want, err := readFrom(ctx, f.store.BeginAt(ts), lazy.virtual)
				require.NoError(t, err)
				requireSame(t, want, got, history)
			}
			require.Less(t, counted.scans, len(history)/4, "most changes are applied as diffs")
		})
	}
}

// addTables adds copies of table t in one change.
func (f *fixture) addTables(t *testing.T, n int) {
	require.NoError(t, f.change(t.Context(), nil, func(e *edit) (err error) {
		for i := 0; i < n && err == nil; i++ {
			table := f.table(t).Clone()
			table.Name, table.Checks = fmt.Sprint("many", i), []*schema.Check{{Name: fmt.Sprint("check", i)}}
			if err = e.assignIDs(table); err == nil {
				err = e.putTable(table)
			}
		}
		return err
	}))
}

// A change reads the same number of records, and allocates about as much, among few and among many tables.
func TestChangeCostIsIndependentOfSchemaSize(t *testing.T) {
	cost := func(tables int) (gets int, allocated uint64) {
		ctx, f := t.Context(), newGateways(t, 1)[0]
		f.addTables(t, tables)
		require.NoError(t, createUser(ctx, f.Catalog, "first"))
		follower, counted := newFollower(t, f.store)
		log := &History{Store: counted}
		log.last.Store(f.Current())
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for _, text := range []string{
			"create table p (id int primary key, a int, foreign key (a) references p (id))", "rename table p to q", "drop table q",
			"create user u", "drop user u", "procedure test p", "create database d", "drop database d",
		} {
			require.NoError(t, f.execChange(ctx, text))
			require.NoError(t, follower.reload(ctx))
			_, err := log.At(ctx, f.run(t))
			require.NoError(t, err)
		}
		runtime.ReadMemStats(&after)
		require.Zero(t, counted.scans)
		return counted.gets, after.TotalAlloc - before.TotalAlloc
	}
	fewGets, fewBytes := cost(10)
	manyGets, manyBytes := cost(4000)
	require.Equal(t, fewGets, manyGets)
	require.Less(t, manyBytes, 2*fewBytes)
}

// Diffs take bounded space. A gateway that has missed more changes than there are slots, or a very large one, scans all records.
func TestDiffsAreBounded(t *testing.T) {
	ctx, f := t.Context(), newGateways(t, 1)[0]
	require.NoError(t, createUser(ctx, f.Catalog, "first"))
	follower, counted := newFollower(t, f.store)
	require.NoError(t, createUser(ctx, f.Catalog, "second"))
	for range diffSlots {
		require.NoError(t, f.execChange(ctx, "procedure test p"))
	}
	require.NoError(t, follower.reload(ctx))
	require.Equal(t, 2, counted.scans, "tables and accounts")
	requireLoaded(t, follower, f.store)

	f.addTables(t, 4000)
	require.NoError(t, follower.reload(ctx))
	require.Equal(t, 3, counted.scans)
	require.Len(t, follower.Current().Tables("test"), 4001)
	diffs, err := firstKeys(ctx, f.store.BeginAt(f.run(t)), keysOf(diffPrefix), 2*diffSlots)
	require.NoError(t, err)
	require.Len(t, diffs, diffSlots)
}

// After a change without a diff, such as one of an earlier release, the unchanged tables keep their entries.
func TestChangeWithoutDiffKeepsOtherTables(t *testing.T) {
	ctx, f := t.Context(), newGateways(t, 1)[0]
	f.addTables(t, 20)
	follower, _ := newFollower(t, f.store)
	before := follower.Current()
	f.schemaChanger.gateway = ""
	for _, text := range []string{"drop table many3", "create table u (a int)", "alter table t add b int"} {
		require.NoError(t, f.execChange(ctx, text))
	}
	require.NoError(t, follower.reload(ctx))
	require.Len(t, slices.Collect(follower.Current().ChangedSince(before)), 3)
	requireLoaded(t, follower, f.store)
}

// information_schema.TABLES reads the AUTO_INCREMENT counters of the requested tables, and few others.
func TestPeekAutoIncsSkipsOtherTables(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	require.NoError(t, f.inTxn(ctx, func(txn Txn) (err error) {
		for id := uint64(100); id < 1100 && err == nil; id++ {
			err = txn.Set(metaKey(autoIncPrefix, int64(id)), binary.BigEndian.AppendUint64(nil, id))
		}
		return err
	}))
	before := f.store.read.Load()
	next, err := f.PeekAutoIncs(ctx, []int64{1099, 2000, 100, 99, 101})
	require.NoError(t, err)
	for id, want := range map[int64]uint64{99: 1, 100: 100, 101: 101, 1099: 1099, 2000: 1} {
		require.Equal(t, want, next(&schema.Table{ID: id, AutoIncStart: 1}))
	}
	require.Less(t, f.store.read.Load()-before, int64(200))
}

// A log backup finds the new data of a schema change without reading or decoding the other tables.
func TestVisibleFollowsDiffs(t *testing.T) {
	ctx, f := t.Context(), newGateways(t, 1)[0]
	f.addTables(t, 50)
	before, err := VisibleAt(ctx, f.store, f.run(t))
	require.NoError(t, err)
	table := mustExec(t, f, "alter table t add index (a)")
	index, read := kvclient.IndexRange(table.ID, table.Indexes[0].ID), f.store.read.Load()
	now, err := before.At(ctx, f.store, f.run(t))
	require.NoError(t, err)
	require.Equal(t, []kvclient.KeyRange{index}, now.Since(before))
	require.True(t, now.Has(index.Start))
	require.False(t, before.Has(index.Start))
	require.Less(t, f.store.read.Load()-read, int64(10))
	require.EqualValues(t, 2, now.schema.DecodedTables())
}

// The number of regions does not grow with that of the tables in a large schema.
func TestLargeSchemaSharesRegions(t *testing.T) {
	f := newGateways(t, 1)[0]
	require.Len(t, f.store.splits, 1)
	f.addTables(t, ownRegionTablesMax)
	mustExec(t, f, "create table u (a int)")
	require.Len(t, f.store.splits, 1)
}
