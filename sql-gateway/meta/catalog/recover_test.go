package catalog

import (
	"context"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// The most recently dropped table of a name can be recovered once, with its counters, under the same or a new name. A truncated
// table can be recovered next to its successor. After a purge, no table can be recovered and the records are gone.
func TestRecoverDroppedTableUntilPurge(t *testing.T) {
	ctx, f := context.Background(), newFixture(t)
	recover := func(name, newName string) error {
		_, err := f.Recover(ctx, &ast.TableName{Schema: ast.NewCIStr("test"), Name: ast.NewCIStr(name)}, newName)
		return err
	}
	f.run(t, "create table a (id int auto_increment primary key, x int unique)",
		"create table b (a int, foreign key (a) references a (id))")
	a, err := f.Current().Table("test", "a")
	require.NoError(t, err)
	next, err := f.NextAutoInc(ctx, a, 5)
	require.NoError(t, err)
	f.run(t, "drop table b, a")
	require.NoError(t, recover("A", ""))
	back, err := f.Current().Table("test", "a")
	require.NoError(t, err)
	require.Equal(t, a.ID, back.ID)
	require.Len(t, back.Indexes, 2)
	after, err := f.NextAutoInc(ctx, back, 1)
	require.NoError(t, err)
	require.GreaterOrEqual(t, after, next+5)
	require.NoError(t, recover("b", ""))
	b, err := f.Current().Table("test", "b")
	require.NoError(t, err)
	require.Len(t, b.ForeignKeys, 1)
	require.ErrorContains(t, recover("b", ""), "Can't find dropped or truncated table 'test.b'")

	f.run(t, "drop table b", "truncate table a")
	require.ErrorContains(t, recover("a", ""), "already exists")
	require.NoError(t, recover("a", "old"))
	old, err := f.Current().Table("test", "old")
	require.NoError(t, err)
	require.Equal(t, a.ID, old.ID)
	fresh, err := f.Current().Table("test", "a")
	require.NoError(t, err)
	require.NotEqual(t, a.ID, fresh.ID)

	ts := f.run(t)
	f.run(t, "drop table old")
	require.NoError(t, f.Purge(ctx, ts), "too early")
	require.NoError(t, recover("old", ""))
	ts = f.run(t, "drop table old, a")
	require.NoError(t, f.Purge(ctx, ts))
	for _, name := range []string{"old", "a", "b"} {
		require.ErrorContains(t, recover(name, ""), "Can't find")
	}
	txn, err := f.store.Begin(ctx)
	require.NoError(t, err)
	defer txn.Rollback()
	for _, prefix := range []string{droppedPrefix, autoIncPrefix, rowIDPrefix} {
		require.NoError(t, scanRecords(ctx, txn, prefix, func(key []byte, _ *any) error { t.Errorf("%q is left", key); return nil }))
	}
}

// A truncated table is recovered next to its successor, which keeps the names of the constraints and triggers.
func TestRecoverTruncatedTableRenamesConstraints(t *testing.T) {
	ctx, f := context.Background(), newFixture(t)
	f.run(t, "create table a (id int primary key, up int, x int check (x > 0), "+
		"constraint named foreign key (up) references a (id), foreign key (x) references a (id), "+
		"constraint positive check (up > 0))")
	require.NoError(t, f.CreateTrigger(ctx, "test", "a",
		&schema.Trigger{Name: "tr", Timing: schema.Before, Event: schema.OnInsert}, schema.TriggerOrder{}))
	f.run(t, "truncate table a")
	warnings, err := f.Recover(ctx, &ast.TableName{Schema: ast.NewCIStr("test"), Name: ast.NewCIStr("a")}, "old")
	require.NoError(t, err)
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0].Message, "'tr'")
	old, err := f.Current().Table("test", "old")
	require.NoError(t, err)
	require.Empty(t, old.Triggers)
	names := make(map[string]bool)
	for _, k := range old.ForeignKeys {
		names[k.Name] = true
		require.Equal(t, "old", k.RefTable)
	}
	for _, c := range old.Checks {
		names[c.Name] = true
	}
	require.Equal(t, map[string]bool{"old_ibfk_1": true, "old_ibfk_2": true, "old_chk_1": true, "old_chk_2": true}, names)
	owner, _ := f.Current().Trigger("test", "tr")
	require.Equal(t, "a", owner.Name)
}

// TTL is disabled for a recovered table, so its expired rows stay until the user enables it again.
func TestRecoverDisablesTTL(t *testing.T) {
	ctx, f := context.Background(), newFixture(t)
	f.run(t, "create table a (id int primary key, seen datetime) ttl = seen + interval 1 day", "drop table a")
	warnings, err := f.Recover(ctx, &ast.TableName{Schema: ast.NewCIStr("test"), Name: ast.NewCIStr("a")}, "")
	require.NoError(t, err)
	require.Len(t, warnings, 1)
	a, err := f.Current().Table("test", "a")
	require.NoError(t, err)
	require.False(t, a.TTL.Enable)
	require.Equal(t, "1", a.TTL.Interval)
}
