package autoid

import (
	"context"
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// counters is an in-memory store for transactions that run one at a time.
type counters map[string][]byte

func (c counters) begin(context.Context) (Txn, error) {
	return &memTxn{store: c, writes: make(counters)}, nil
}

func (c counters) autoInc(table int64) uint64 {
	return binary.BigEndian.Uint64(c[string(counterKey(AutoIncPrefix, table))])
}

type memTxn struct {
	Txn           // Scan is not implemented
	store, writes counters
}

func (t *memTxn) Get(_ context.Context, key []byte) ([]byte, error) { return t.store[string(key)], nil }
func (t *memTxn) Set(key, val []byte) error                         { t.writes[string(key)] = val; return nil }
func (t *memTxn) Commit(context.Context) error                      { maps.Copy(t.store, t.writes); return nil }
func (t *memTxn) Rollback()                                         {}

func TestReleaseUnusedRewindsOnlyTheLatestRange(t *testing.T) {
	store, table := make(counters), &schema.Table{ID: 100}
	first, second := New(store.begin), New(store.begin)
	v, err := first.NextAutoInc(t.Context(), table, 1)
	require.NoError(t, err)
	require.EqualValues(t, 1, v)
	v, err = second.NextAutoInc(t.Context(), table, 1)
	require.NoError(t, err)
	require.EqualValues(t, 2+BatchSize, v)

	require.NoError(t, first.ReleaseUnused(t.Context()))
	require.Equal(t, v+1+BatchSize, store.autoInc(table.ID))
	require.NoError(t, second.ReleaseUnused(t.Context()))
	require.Equal(t, v+1, store.autoInc(table.ID))
}

// A statement that waits for another statement's reservation stops waiting when its context is cancelled.
func TestWaitForRangeEndsWithContext(t *testing.T) {
	a, table := New(make(counters).begin), &schema.Table{ID: 100}
	require.True(t, a.get(RowIDPrefix, table.ID).use.TryAcquire(1))
	require.True(t, a.get(AutoIncPrefix, table.ID).use.TryAcquire(1))
	for name, wait := range map[string]func(context.Context) error{
		"row id":         func(ctx context.Context) error { _, err := a.NextRowID(ctx, table, 1); return err },
		"auto increment": func(ctx context.Context) error { return a.BumpAutoInc(ctx, table, 7) },
	} {
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- wait(ctx) }()
		cancel()
		require.ErrorIs(t, <-ended, context.Canceled, name)
	}
}

// Ordered values exceed all earlier ones, generated or explicit, at whichever gateway. Few are lost, and none if there is only one.
func TestOrderedValuesIncreaseAcrossGateways(t *testing.T) {
	id := &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagAutoIncr}
	table := &schema.Table{ID: 100, Columns: []*schema.Column{{Type: id}}}
	for _, count := range []int{1, 3} {
		store, random := make(counters), rand.New(rand.NewPCG(1, 2))
		var gateways []*Allocator
		for range count {
			a := New(store.begin)
			a.Ordered = func() bool { return true }
			gateways = append(gateways, a)
		}
		var greatest, used uint64
		a := gateways[0]
		for range 5000 {
			if random.IntN(8) == 0 {
				a = gateways[random.IntN(count)]
			}
			n := 1 + random.Uint64N(3)
			if used += n; random.IntN(5) == 0 {
				greatest += n
				require.NoError(t, a.BumpAutoInc(t.Context(), table, greatest))
				continue
			}
			next, err := a.PeekAutoInc(t.Context(), table)
			require.NoError(t, err)
			first, err := a.NextAutoInc(t.Context(), table, n)
			require.NoError(t, err)
			require.Greater(t, first, greatest)
			require.Equal(t, max(next, 1), first)
			greatest = first + n - 1
		}
		require.LessOrEqual(t, greatest, min(uint64(count), 2)*used)
	}
}
