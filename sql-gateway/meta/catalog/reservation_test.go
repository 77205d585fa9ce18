package catalog

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// createTemporary creates a temporary table in a new session and returns the session's catalog.
func createTemporary(t *testing.T, c *Catalog, text string) *Catalog {
	t.Helper()
	stmt, err := parser.New().ParseOneStmt(text, "", "")
	require.NoError(t, err)
	db, err := c.Current().Database("test")
	require.NoError(t, err)
	own := c.NewTemporary(func() bool { return false }, func() bool { return false })
	_, err = own.CreateTemporary(context.Background(), db, stmt.(*ast.CreateTableStmt), schema.Model{})
	require.NoError(t, err)
	return own
}

// The rows of temporary tables are deleted when their session ends. If the gateway dies, another gateway deletes them, or the same
// one after a restart.
func TestTemporaryTableRowsAreDeleted(t *testing.T) {
	ctx := context.Background()
	store := newMemStore()
	open := func(id string) *Catalog {
		c, err := Open(ctx, store, Options{ID: id, Now: time.Now})
		require.NoError(t, err)
		return c
	}
	a, b := open("a"), open("b")
	version := b.Current().Version

	own := createTemporary(t, a, "create table x (id int primary key)")
	x, err := a.Temporary(own, "test", "X")
	require.NoError(t, err)
	require.True(t, schema.IsTemporary(x.ID))
	require.Equal(t, x, a.ByID(x.ID))
	first, err := a.NextAutoInc(ctx, x, 1)
	require.NoError(t, err)
	require.EqualValues(t, 1, first)
	require.NoError(t, own.DropAll(ctx))
	require.Equal(t, tablekey.TableRange(x.ID).Start, store.deleted[len(store.deleted)-1].Start)
	require.Nil(t, a.ByID(x.ID))

	left := createTemporary(t, a, "create table y (id int primary key)")
	y, err := a.Temporary(left, "test", "y")
	require.NoError(t, err)
	require.NoError(t, b.renewLease(ctx))
	require.Equal(t, version, b.Current().Version, "temporary tables must not change the schema version")
	count := len(store.deleted)
	require.NoError(t, a.reserved.sweepAbandoned(ctx))
	require.NoError(t, b.reserved.sweepAbandoned(ctx))
	require.Len(t, store.deleted, count, "the owning gateway is alive")

	covered := func() bool {
		for _, r := range store.deleted[count:] {
			if key := tablekey.RecordPrefix(y.ID); string(r.Start) <= string(key) && string(key) < string(r.End) {
				return true
			}
		}
		return false
	}
	restarted := open("a")
	require.NoError(t, restarted.reserved.sweepAbandoned(ctx))
	require.True(t, covered(), "the same gateway after a restart")

	createTemporary(t, restarted, "create table z (id int primary key)")
	count = len(store.deleted)
	store.pass(leaseTime + reservationGrace)
	require.NoError(t, b.reserved.sweepAbandoned(ctx))
	require.Len(t, store.deleted, count+1, "another gateway")
	require.NoError(t, b.reserved.sweepAbandoned(ctx))
	require.Len(t, store.deleted, count+1)
}

// A gateway loses its temporary tables when its lease has been expired for longer than the grace period.
func TestTemporaryTablesAreLostWithTheLease(t *testing.T) {
	ctx := context.Background()
	store := newMemStore()
	c, err := Open(ctx, store, Options{ID: "a", Now: time.Now})
	require.NoError(t, err)
	own := createTemporary(t, c, "create table x (id int primary key)")
	store.pass(leaseTime + reservationGrace)
	require.NoError(t, c.renewLease(ctx))
	_, err = c.Temporary(own, "test", "x")
	require.ErrorIs(t, err, errSchemaChanged)
}

// Releases up to commit bcf81b7 store reservations under the routine prefix. Abandoned ones are deleted with their rows; live ones
// and routines remain.
func TestLegacyReservationsAreSwept(t *testing.T) {
	ctx := context.Background()
	store := newMemStore()
	c, err := Open(ctx, store, Options{ID: "a", Now: time.Now})
	require.NoError(t, err)
	require.NoError(t, c.CreateRoutine(ctx, "test", &schema.Routine{Name: "p", Kind: schema.ProcedureKind, Body: "SELECT 1"}, false))
	_, err = Open(ctx, store, Options{ID: "old", Now: time.Now})
	require.NoError(t, err)
	const used, abandoned = schema.TemporaryFirst, 5000
	require.NoError(t, inTxn(ctx, c.store, func(txn Txn) error {
		return errors.Join(kvutil.SetJSON(txn, metaKey(routinePrefix, used), reservation{"old", temporaryBlock}),
			kvutil.SetJSON(txn, metaKey(routinePrefix, abandoned), reservation{"gone", 1}))
	}))
	left := func() (ids []int64) {
		txn, err := store.Begin(ctx)
		require.NoError(t, err)
		require.NoError(t, scanRecords(ctx, txn, routinePrefix, func(key []byte, _ *any) error {
			id, _, err := memcmp.DecodeInt64(key[len(routinePrefix):])
			ids = append(ids, id)
			return err
		}))
		return ids
	}
	procedure := c.Current().Routine(schema.ProcedureKind, "test", "p").ID
	require.Equal(t, []int64{procedure, abandoned, used}, left())
	require.NoError(t, c.reserved.sweepAbandoned(ctx))
	require.Equal(t, []int64{procedure, used}, left())
	require.Len(t, store.deleted, 1)
	require.Equal(t, tablekey.TableRange(abandoned).Start, store.deleted[0].Start)
	store.pass(leaseTime + reservationGrace)
	require.NoError(t, c.reserved.sweepAbandoned(ctx))
	require.Equal(t, []int64{procedure}, left())
}

// Two reservations of one gateway choose the same id. The retry of the loser must not make the winner look abandoned.
func TestConcurrentReservations(t *testing.T) {
	ctx, store := t.Context(), newMemStore()
	c, err := Open(ctx, store, Options{ID: "a", Now: time.Now})
	require.NoError(t, err)
	next := func(txn Txn) (int64, error) { return (&edit{ctx: ctx, txn: txn}).newID() }
	var winner int64
	loser, err := c.reserved.reserveIDs(ctx, 1, func(txn Txn) (_ int64, err error) {
		if winner == 0 {
			winner, err = c.reserved.reserveIDs(ctx, 1, next)
			require.NoError(t, err)
		}
		return next(txn)
	})
	require.NoError(t, err)
	require.Equal(t, winner+1, loser)
	require.NoError(t, c.reserved.sweepAbandoned(ctx))
	require.Empty(t, store.deleted)
}
