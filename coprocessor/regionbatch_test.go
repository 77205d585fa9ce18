package coprocessor_test

import (
	"sync/atomic"
	"testing"

	"github.com/apache/arrow/go/v17/arrow/array"
	copb "github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/storagetest"
)

// batchRequest asks for the rows of the first segment, and has a task for each of the next three.
func (c *columnTable) batchRequest(plan *tipb.DAGRequest) *copb.Request {
	req, region := c.request(plan), storagetest.Region()
	req.StartTs, req.Ranges = c.ts+5, []*copb.KeyRange{{Start: key(0), End: key(segmentRows)}}
	for i := int64(1); i < 4; i++ {
		req.Tasks = append(req.Tasks, &copb.StoreBatchTask{
			TaskId: uint64(i), RegionId: region.Id, RegionEpoch: region.RegionEpoch, Peer: region.Peers[0],
			Ranges: []*copb.KeyRange{{Start: key(segmentRows * i), End: key(segmentRows * (i + 1))}},
		})
	}
	return req
}

// A batch counts the rows of all its tasks, or returns no rows and names the tasks that it cannot include.
func TestRegionBatchIsAllOrNothing(t *testing.T) {
	withTimedTable(t, 4000, 0, func(t *testing.T, c *columnTable) {
		plan := grouped(false, columnRef(1))
		refused := func(req *copb.Request, want ...uint64) *copb.Response {
			t.Helper()
			resp, err := c.cop.Stream(t.Context(), req, nil, func(executor.Batch) error {
				t.Error("rows of a refused batch")
				return nil
			})
			require.NoError(t, err)
			var ids []uint64
			for _, task := range resp.BatchResponses {
				ids = append(ids, task.TaskId)
			}
			require.Equal(t, want, ids)
			return resp
		}
		require.NotNil(t, refused(c.batchRequest(plan), 1, 2, 3).RegionError, "there are no columns yet")
		c.announce(scan(false))
		c.insert(2500, 2510)
		var count atomic.Int64
		resp, err := c.cop.Stream(t.Context(), c.batchRequest(plan), nil, func(b executor.Batch) error {
			for i := range b.Len() {
				count.Add(b.Cols[0].(*array.Int64).Value(b.Row(i)))
			}
			return nil
		})
		require.NoError(t, err)
		require.Nil(t, resp.RegionError)
		require.EqualValues(t, 4000, count.Load())

		require.NotNil(t, refused(c.batchRequest(scan(false)), 1, 2, 3).RegionError, "it is no aggregation")
		req := c.batchRequest(plan)
		req.Data = []byte{0xff}
		require.NotEmpty(t, refused(req, 1, 2, 3).OtherError)
		c.prewrite(500, 501)
		require.NotNil(t, refused(c.batchRequest(plan)).Locked)
		c.prewrite(3500, 3501)
		req = c.batchRequest(plan)
		req.Tasks[0].RegionId++
		require.NotNil(t, refused(req, 1, 3).RegionError)
	})
}
