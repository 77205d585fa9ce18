package coprocessor_test

import (
	"context"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/storage/storagetest"
)

// analyzeLocked runs an ANALYZE that hits a lock on the last row, and therefore cannot build columns. unlock commits that row.
func (c *columnTable) analyzeLocked(rows int64) (unlock func()) {
	c.Helper()
	keys := c.prewrite(rows-1, rows)
	c.ts++
	got, _ := c.analyze(0, rows, &tipb.AnalyzeColumnsReq{SampleSize: 10})
	require.Zero(c, got.GetCount())
	require.Zero(c, c.cop.Columns().Built)
	return func() {
		resp, err := c.txn.Commit(context.Background(), &kvrpcpb.CommitRequest{
			Context: storagetest.Context(), StartVersion: c.ts, CommitVersion: c.ts + 1, Keys: keys,
		})
		require.NoError(c, err)
		require.Nil(c, resp.Error)
		c.ts++
	}
}

// Columns that ANALYZE could not build are built when the store is idle, and the first query reads them.
func TestIdleStoreBuildsColumns(t *testing.T) {
	const rows, now = 6000, 1000
	c := newColumnTable(t, rows, 5000, func(o *coprocessor.Options) {
		o.ColumnsIdle, o.TS = time.Millisecond, func(context.Context) (uint64, error) { return now, nil }
	})
	c.analyzeLocked(rows)()
	require.Eventually(t, func() bool { return c.cop.Columns().Segments == 1 }, time.Minute, time.Millisecond)
	before := c.cop.Columns().RowsFromRows
	require.Equal(t, c.answer(c.rows, scan(false), now), c.answer(c.cop, scan(false), now))
	require.Equal(t, before, c.cop.Columns().RowsFromRows)
}

// A query neither waits for an idle build nor falls back to a row scan. It preempts the build and builds its own columns.
func TestQueryPreemptsIdleBuild(t *testing.T) {
	const rows = 33_000
	begun := make(chan struct{}, 1)
	c := newColumnTable(t, rows, 5000, func(o *coprocessor.Options) {
		o.ColumnsIdle, o.TS = time.Millisecond, func(ctx context.Context) (uint64, error) {
			begun <- struct{}{}
			<-ctx.Done()
			return 0, ctx.Err()
		}
	})
	unlock := c.analyzeLocked(rows)
	<-begun
	unlock()
	before := c.cop.Columns().RowsFromRows
	require.Equal(t, c.answer(c.rows, scan(false), c.ts), c.answer(c.cop, scan(false), c.ts))
	st := c.cop.Columns()
	require.EqualValues(t, 1, st.Built)
	require.Equal(t, before, st.RowsFromRows)
}
