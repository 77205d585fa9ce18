// Package importer bulk-loads sorted key-value pairs into a store as SSTables, which raft replicates unchanged
// (raftstore.Store.Ingest). This bypasses locks and the memtable, and needs almost no compaction. Use it only for keys that no one
// else reads or writes until the caller publishes them, such as those of a new index or table.
//
// Callers in the same process use Service.ImportPairs. Others use Client.ImportPairs, which speaks TiKV's import_sstpb.ImportSST
// protocol: Write makes the store build and stage SSTables, and Ingest or MultiIngest replicates them. The raft log carries the
// contents of the SSTables rather than their names, so only the leader's store needs them, and it stages them in memory.
//
// ImportRows also has the leader make columnar segments from the pairs. Over the network it adds the header columnsHeader and the
// range of the SSTMeta to Write.
package importer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/import_sstpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/historytoken"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar/replicas"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/txn"
)

// Replicator is the part of raftstore.Store that the importer uses.
type Replicator interface {
	NewTableWriter() *raftstore.TableWriter
	Ingest(ctx context.Context, at storage.Region, t *raftstore.Tables, o storage.WriteOptions) error
}

// Service imports pairs into one store. It is safe for concurrent use. The ImportSST methods that it does not define return
// Unimplemented.
type Service struct {
	import_sstpb.UnimplementedImportSSTServer
	raft    Replicator
	history historytoken.Revoker
	columns *replicas.Manager
	staged  staging
	log     *slog.Logger
}

var _ import_sstpb.ImportSSTServer = (*Service)(nil)

// New returns a service. columns is nil if the store has no columnar replicas. now is the clock by which staged SSTables expire.
func New(
	raft Replicator, history historytoken.Revoker, columns *replicas.Manager, now func() time.Time, log *slog.Logger,
) *Service {
	return &Service{
		raft: raft, history: history, columns: columns, staged: staging{now: now, tables: map[string]stagedTables{}}, log: log,
	}
}

// ImportPairs implements kvclient.Importer.
func (s *Service) ImportPairs(ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs) (*errorpb.Error, error) {
	return s.ImportRows(ctx, at, ts, pairs, kvclient.Segments{})
}

// ImportRows implements kvclient.RowImporter.
func (s *Service) ImportRows(
	ctx context.Context, at *kvrpcpb.Context, ts uint64, pairs *kvbatch.Pairs, segments kvclient.Segments,
) (*errorpb.Error, error) {
	source, err := s.segmentSource(segments, pairs)
	if err != nil {
		return nil, err
	}
	b := s.newBuilder(ts)
	for i := range pairs.Len() {
		if err := b.add(pairs.Keys.At(i), pairs.Values.At(i)); err != nil {
			b.w.Abort()
			return nil, err
		}
	}
	tables, err := b.finish(source)
	if err != nil {
		return nil, err
	}
	defer tables.Recycle()
	return s.ingest(ctx, at, tables)
}

// segmentSource decodes a request for the segments of pairs. It returns nil if none are wanted, or if the store has none.
func (s *Service) segmentSource(segments kvclient.Segments, pairs *kvbatch.Pairs) (*replicas.Ingestion, error) {
	if segments.Scan == nil || s.columns == nil {
		return nil, nil
	}
	source := &replicas.Ingestion{Pairs: pairs, Start: segments.Range.Start, End: segments.Range.End, Scan: new(tipb.TableScan)}
	if err := source.Scan.Unmarshal(segments.Scan); err != nil {
		return nil, fmt.Errorf("decode the columns of an ingestion: %w", err)
	}
	return source, nil
}

// builder builds SSTables of committed values.
type builder struct {
	mvcc.Importer
	w    *raftstore.TableWriter
	rows tablekey.Range // see tables
}

func (b *builder) add(key, value []byte) error {
	if len(key) >= tablekey.RecordPrefixLen && key[tablekey.RecordPrefixLen-1] == 'r' && bytes.Compare(key, b.rows.End) >= 0 {
		if id := tablekey.TableID(key); id != 0 {
			if b.rows.End = tablekey.RecordRange(id).End; b.rows.Start == nil {
				b.rows.Start = tablekey.RecordPrefix(id)
			}
		}
	}
	return b.Add(key, value)
}

// finish completes the SSTables. source is nil, or has the pairs that were added.
func (b *builder) finish(source *replicas.Ingestion) (*tables, error) {
	if source != nil {
		source.TS = b.TS
	}
	t, err := b.w.Finish()
	return &tables{Tables: t, rows: b.rows, source: source}, err
}

func (s *Service) newBuilder(ts uint64) *builder {
	w := s.raft.NewTableWriter()
	return &builder{Importer: mvcc.Importer{TS: ts, Put: w.Put}, w: w}
}

// ingest replicates SSTables. It returns a region error if the client can safely retry, for example on another store.
func (s *Service) ingest(ctx context.Context, at *kvrpcpb.Context, t *tables) (_ *errorpb.Error, err error) {
	replicate := func() error {
		return s.raft.Ingest(ctx, txn.RegionOf(at), t.Tables, storage.WriteOptions{DiskFullOpt: at.GetDiskFullOpt()})
	}
	invalidating := func() error { return s.history.Around(ctx, t.rows, replicate) }
	switch {
	case t.rows.Start == nil:
		err = replicate()
	case t.source == nil:
		err = invalidating()
	default:
		source := *t.source
		source.Region = at.GetRegionId()
		err = s.columns.BuildFrom(ctx, source, invalidating)
	}
	var region *storage.RegionError
	if errors.As(err, &region) && !errors.Is(err, storage.ErrUndetermined) {
		return region.Pb, nil
	}
	if err != nil && ctx.Err() == nil {
		s.log.Warn("cannot ingest tables", "region", at.GetRegionId(), "err", err)
	}
	return nil, err
}
