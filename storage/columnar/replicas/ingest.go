package replicas

import (
	"bytes"
	"context"
	"errors"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/txn"
)

// Ingestion describes rows that a bulk load is about to ingest into a region that this store leads.
type Ingestion struct {
	Region uint64
	TS     uint64
	Pairs  *kvbatch.Pairs // not empty, in key order
	// Start and End bound the range whose only rows they are meant to be. The ranges of a load's ingestions are adjacent.
	Start, End []byte
	// Scan has the columns to build.
	Scan *tipb.TableScan
}

// errNoSegments means that an ingestion does not qualify for segments.
var errNoSegments = errors.New("the ingestion gets no columnar segments")

// BuildFrom calls ingest, which must ingest exactly in.Pairs at in.TS, and then builds the segments of the range from the same
// pairs. It returns the error of ingest. A build that fails costs only time: the range is built from the row store once the table
// is announced. For the same reason the key space is not registered, which would start builds that the next ingestion discards.
func (m *Manager) BuildFrom(ctx context.Context, in Ingestion, ingest func() error) error {
	if m == nil {
		return ingest()
	}
	in = in.withoutLongJSON()
	t, b, failed := m.beginIngestion(ctx, in)
	if b != nil {
		defer b.Close()
	}
	if err := ingest(); err != nil {
		return err
	}
	if failed == nil {
		failed = m.guarded(func() error {
			defer t.pacer.release()
			return b.LoadIngested(ctx, in.Pairs, columnar.LoadOptions{Columns: t.columns, Pacer: &t.pacer})
		})
	}
	if failed != nil {
		m.host.Logger.Debug("columnar segments of a load will be built later", "region", in.Region, "err", failed)
	}
	return nil
}

// beginIngestion starts the build for an ingestion. The caller closes the build if there is one, also after an error.
func (m *Manager) beginIngestion(ctx context.Context, in Ingestion) (_ *task, _ *columnar.Build, err error) {
	t := m.ingestionTask(in)
	if t == nil {
		return nil, nil, errNoSegments
	}
	b, ts, err := t.begin(ctx, t.start, t.end)
	if err != nil {
		return nil, nil, err
	}
	if ts != in.TS { // the oracle has not allocated it
		return t, b, errNoSegments
	}
	snap, err := m.host.Rows.Snapshot(ctx, txn.RegionOf(t.context()), storage.ReadOptions{ReplicaRead: true, ReadTS: ts})
	if err != nil {
		return t, b, err
	}
	return t, b, errors.Join(b.ExpectIngestion(ctx, snap), snap.Close())
}

// ingestionTask returns a task for the range of an ingestion within its region, or nil if it should have no segments. The task is
// not run as its part's only one, because the ingestions of a load are concurrent. Their builds exclude each other by their ranges.
func (m *Manager) ingestionTask(in Ingestion) *task {
	first, last := in.Pairs.Keys.At(0), in.Pairs.Keys.At(in.Pairs.Len()-1)
	space, ok := SpaceAt(first)
	columns, named := ColumnKeys(&tipb.Executor{Tp: tipb.ExecType_TypeTableScan, TblScan: in.Scan})
	if !ok || space.index != 0 || !named || len(columns) > columnsMax {
		return nil
	}
	if all := space.bounds(); int64(in.Pairs.Len()) < m.opts.RowsMin && len(m.store.Segments(all.Start, all.End)) == 0 {
		return nil
	}
	for _, p := range m.partsOf(space) {
		t := m.backgroundTask(p, missing(columns, nil), shareFull)
		t.start, t.end, t.readTS = storage.MaxKey(t.start, in.Start), storage.MinKey(t.end, in.End), in.TS
		if p.region == in.Region && bytes.Compare(t.start, first) <= 0 && bytes.Compare(last, t.end) < 0 {
			return t
		}
	}
	return nil
}
