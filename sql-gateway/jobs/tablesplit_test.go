package jobs

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
)

func largeScan(table int64) *exec.ReadRequest {
	return &exec.ReadRequest{Table: &schema.Table{ID: table}, Scanned: cost.SpreadRows}
}

// Only large scans of the records of unpartitioned tables queue a table, and only once. One that finds the queue full is
// queued later.
func TestTableSplitterQueue(t *testing.T) {
	t.Parallel()
	s := NewTableSplitter(nil, nil)
	small, index, partitioned := largeScan(1), largeScan(1), largeScan(1)
	small.Scanned--
	index.Index = new(schema.Index)
	partitioned.Table.Partitioning = new(schema.Partitioning)
	for _, req := range []*exec.ReadRequest{small, index, partitioned} {
		s.note(req)
	}
	require.Empty(t, s.queue)
	last := int64(cap(s.queue))
	for id := range last + 1 {
		s.note(largeScan(id))
		s.note(largeScan(id))
	}
	for id := range last {
		require.Equal(t, id, <-s.queue)
	}
	require.Empty(t, s.queue)
	s.note(largeScan(0))
	s.note(largeScan(last))
	require.Len(t, s.queue, 1)
	require.Equal(t, last, <-s.queue)
}
