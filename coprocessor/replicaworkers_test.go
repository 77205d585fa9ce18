package coprocessor_test

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/coprocessor"
)

// putRows commits the rows [from, to) of the nth of several tables, each of which is a part.
func (c *columnTable) putRows(n int, from, to int64) {
	var keys [][]byte
	for id := from; id < to; id++ {
		keys = append(keys, tablekey.AppendRecordKey(nil, tableID+int64(n), tablekey.IntHandle(id)))
	}
	var enc row.Encoder
	enc.AppendInt64(2, int64(c.ts))
	c.put(&enc, keys...)
}

// announceTables fills tables and announces their columns. It returns their ranges.
func (c *columnTable) announceTables(tables int, rows int64) (ranges []*copb.KeyRange) {
	for n := range tables {
		c.putRows(n, 0, rows)
	}
	for n := range tables {
		all, req := tablekey.RecordRange(tableID+int64(n)), c.request(scan(false))
		req.Tp, req.Ranges = dag.RequestColumns, []*copb.KeyRange{{Start: all.Start, End: all.End}}
		require.Empty(c, c.cop.Handle(context.Background(), req).OtherError)
		ranges = append(ranges, req.Ranges...)
	}
	return ranges
}

// As many builds run at a time as there are workers, and one that does not end holds up no other worker.
func TestWorkersBuildPartsConcurrently(t *testing.T) {
	const tables = 5
	for _, workers := range []int{0, 1, 3} {
		var begun atomic.Int64
		var proceed chan struct{}
		withTimedTable(t, 0, 0, func(t *testing.T, c *columnTable) {
			c.announceTables(tables, 200)
			c.pass(time.Minute)
			running := max(workers, 1)
			require.EqualValues(t, running, begun.Load())
			for done := 1; done <= tables; done++ {
				proceed <- struct{}{}
				require.EqualValues(t, done, c.pass(time.Minute).Built)
				require.EqualValues(t, min(done+running, tables), begun.Load())
			}
		}, func(o *coprocessor.Options) {
			allocate := o.Columnar.TS
			proceed, o.Columnar.Workers = make(chan struct{}), workers
			o.Columnar.TS = func(ctx context.Context) (uint64, error) {
				begun.Add(1)
				select {
				case <-proceed:
				case <-ctx.Done():
				}
				return allocate(ctx)
			}
		})
	}
}

// Scans return the rows of the row store while several workers build, update and merge the segments of several tables.
func TestWorkersAmongChanges(t *testing.T) {
	const tables, rows = 6, 2 * segmentRows
	for _, deltaMax := range []int64{0, 256 << 10} {
		withTimedTable(t, 0, deltaMax, func(t *testing.T, c *columnTable) {
			ranges, rng := c.announceTables(tables, rows), rand.New(rand.NewPCG(uint64(deltaMax), 0))
			for range 30 {
				for n := range tables {
					from := rng.Int64N(rows)
					c.putRows(n, from, from+1+rng.Int64N(200))
				}
				time.Sleep(time.Duration(rng.IntN(8)) * 100 * time.Millisecond) // the scans begin together with maintenance
				ts := c.ts - 2*rng.Uint64N(tables)
				require.True(t, c.answer(c.rows, scan(false), ts, ranges...) == c.answer(c.cop, scan(false), ts, ranges...))
			}
			st := c.pass(time.Minute)
			require.Greater(t, st.Merged, uint64(tables))
			require.Positive(t, st.RowsFromDeltas)
			for _, replica := range c.cop.Replicas().List() {
				require.Zero(t, replica.DeltaRows)
			}
		}, func(o *coprocessor.Options) { o.Columnar.Workers = 4 })
	}
}

// The workers apply the changes of all segments without waiting for a scan.
func TestWorkersApplyAllChanges(t *testing.T) {
	const tables = 6
	withTimedTable(t, 0, 0, func(t *testing.T, c *columnTable) {
		c.announceTables(tables, 200)
		c.pass(time.Minute)
		for n := range tables {
			c.putRows(n, 0, 3)
		}
		c.pass(time.Second)
		list := c.cop.Replicas().List()
		require.Len(t, list, tables)
		for _, replica := range list {
			require.EqualValues(t, 3, replica.DeltaRows)
		}
	}, func(o *coprocessor.Options) { o.Columnar.Workers = 4 })
}
