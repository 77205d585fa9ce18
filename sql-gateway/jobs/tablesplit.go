package jobs

import (
	"context"
	"log/slog"
	"sync"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

// TableSplitter splits regions at both ends of the records of each table that a statement scans at large. The placement driver then
// spreads the table over the stores. Other tables keep sharing regions with their indexes and neighbors, which lets more
// transactions commit in one phase. It is safe for concurrent use.
type TableSplitter struct {
	client *kvclient.Client
	log    *slog.Logger
	queue  chan int64
	known  sync.Map // IDs of the tables that are queued or split
}

// NewTableSplitter returns a splitter with an empty queue.
func NewTableSplitter(client *kvclient.Client, log *slog.Logger) *TableSplitter {
	return &TableSplitter{client: client, log: log, queue: make(chan int64, 64)}
}

// note queues the table of a large scan, unless it has been split. It does not wait.
func (s *TableSplitter) note(req *exec.ReadRequest) {
	if req.Scanned < cost.SpreadRows || req.Index != nil || req.Table.Partitioning != nil {
		return
	}
	if _, ok := s.known.LoadOrStore(req.Table.ID, true); ok {
		return
	}
	select {
	case s.queue <- req.Table.ID:
	default:
		s.known.Delete(req.Table.ID)
	}
}

// run splits the queued tables until ctx ends. A table that is not split is queued again by its next scan.
func (s *TableSplitter) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case id := <-s.queue:
			if !s.Split(ctx, id) {
				s.known.Delete(id)
			}
		}
	}
}

// Split splits the regions of one table, if there are several stores in other processes. It reports whether it has done so.
func (s *TableSplitter) Split(ctx context.Context, table int64) (ok bool) {
	if stores, remote := s.client.ExchangeStores(ctx); stores < 2 || !remote {
		return false
	}
	records := tablekey.RecordRange(table)
	err := s.client.Split(ctx, [][]byte{records.Start, records.End})
	if err != nil && ctx.Err() == nil {
		s.log.Warn("cannot split regions at the bounds of a large table", "table", table, "err", err)
	}
	return err == nil
}
