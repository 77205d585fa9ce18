package distsql

import (
	"context"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/kvclient"
)

// AnnounceRows is the size from which a table is announced. Smaller tables are about as fast to scan as rows.
const AnnounceRows = 32 << 10

// Announce sends each scan to the leaders of all regions of its physical table, so that they build the columnar replicas of its
// columns. It does not wait for the builds. A region that fails does not stop the others.
func Announce(ctx context.Context, c *kvclient.Client, scans []*tipb.TableScan) error {
	var workers errgroup.Group
	workers.SetLimit(c.Concurrency())
	for _, scan := range scans {
		if err := sendColumns(ctx, c, scanPlan(scan), kvclient.KeyRange(tablekey.RecordRange(scan.TableId)), &workers); err != nil {
			return errors.Join(err, workers.Wait())
		}
	}
	return workers.Wait()
}

// AnnounceInUse has the stores keep the columns of scan, also those that an announcement would omit for their type. JSON
// in long rows is still omitted.
func AnnounceInUse(ctx context.Context, c *kvclient.Client, scan *tipb.TableScan) error {
	var workers errgroup.Group
	workers.SetLimit(c.Concurrency())
	plan := scanPlan(scan)
	plan.Flags = dag.ColumnsInUse
	err := sendColumns(ctx, c, plan, kvclient.KeyRange(tablekey.RecordRange(scan.TableId)), &workers)
	return errors.Join(err, workers.Wait())
}

// sendColumns starts a dag.RequestColumns for each region of a range.
func sendColumns(ctx context.Context, c *kvclient.Client, plan *tipb.DAGRequest, kr kvclient.KeyRange, g *errgroup.Group) error {
	data, err := encodePlan(c, plan)
	if err != nil {
		return fmt.Errorf("encode DAG: %w", err)
	}
	ts, err := c.TS(ctx)
	if err != nil {
		return err
	}
	tasks, err := c.Tasks(ctx, c.NewBackoff(), []kvclient.KeyRange{kr})
	if err != nil {
		return err
	}
	r := &regionRequest{
		client: c, snap: c.Snapshot(ts), tp: dag.RequestColumns, data: data,
		call: callCoprocessor, handle: func(*coprocessor.Response) error { return nil },
	}
	for _, t := range tasks {
		g.Go(func() error { return executor.Guarded(func() error { return r.run(ctx, t) }) })
	}
	return nil
}

// scanPlan returns a plan that outputs all columns of scan.
func scanPlan(scan *tipb.TableScan) *tipb.DAGRequest {
	plan := &tipb.DAGRequest{Executors: []*tipb.Executor{{Tp: tipb.ExecType_TypeTableScan, TblScan: scan}}}
	for i := range scan.Columns {
		plan.OutputOffsets = append(plan.OutputOffsets, uint32(i))
	}
	return plan
}
