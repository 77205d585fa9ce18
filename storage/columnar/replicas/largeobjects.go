package replicas

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/txn"
)

// Large objects are built when a scan first asks for them. JSON in short rows is an exception: such documents usually hold
// attributes that queries filter by, and cost no more than other strings.

const (
	// shortRowBytes is the average size of rows up to which their JSON columns are built in advance.
	shortRowBytes = 1 << 10
	// sampledRows is the number of a region's rows that decide it.
	sampledRows = 256
)

// IsLargeObject reports whether a column may be too costly to build before a scan asks for it.
func IsLargeObject(c *tipb.ColumnInfo) bool {
	switch c.Tp {
	case column.TypeJSON, column.TypeBlob, column.TypeMedBlob, column.TypeLongBlob, column.TypeGeometry:
		return true
	}
	return false
}

func isJSON(c *tipb.ColumnInfo) bool { return c.Tp == column.TypeJSON }

// hasVectors reports whether a table may have a vector index, which needs all columns.
func hasVectors(columns []*tipb.ColumnInfo) bool {
	return slices.ContainsFunc(columns, func(c *tipb.ColumnInfo) bool { return c.Tp == column.TypeMySQLVector })
}

func areShort(rows *kvbatch.Pairs) bool {
	n := rows.Len()
	return n > 0 && int(rows.Values.Ends[n]-rows.Values.Ends[0]) <= n*shortRowBytes
}

// without returns list, which has an element for each of the columns, without those to omit.
func without[T any](list []T, columns []*tipb.ColumnInfo, omit func(*tipb.ColumnInfo) bool) (kept []T) {
	for i, x := range list {
		if !omit(columns[i]) {
			kept = append(kept, x)
		}
	}
	return kept
}

// announcedColumns returns those keys of an announcement that are to be built. Followers leave the choice of JSON to their leaders.
func (m *Manager) announcedColumns(
	ctx context.Context, plan *tipb.DAGRequest, keys []columnar.ColumnKey, space KeySpace, kr *coprocessor.KeyRange,
) (_ []columnar.ColumnKey, err error) {
	columns := ScannedColumns(plan.Executors[0])
	inUse, isFollower := plan.Flags&dag.ColumnsInUse != 0, plan.Flags&dag.ColumnsFromLeader != 0
	withJSON := inUse && (isFollower || hasVectors(columns))
	if !withJSON && !isFollower && slices.ContainsFunc(columns, isJSON) {
		if withJSON, err = m.hasShortRows(ctx, space, kr.Start); err != nil {
			return nil, err
		}
	}
	return without(keys, columns, func(c *tipb.ColumnInfo) bool {
		if isJSON(c) {
			return !withJSON
		}
		return IsLargeObject(c) && !inUse
	}), nil
}

// hasShortRows samples the first part that ends after start.
func (m *Manager) hasShortRows(ctx context.Context, space KeySpace, start []byte) (_ bool, err error) {
	parts := m.partsOf(space)
	at := slices.IndexFunc(parts, func(p partRange) bool { return bytes.Compare(start, p.end) < 0 })
	if at < 0 {
		return false, nil
	}
	t := task{partRange: parts[at]}
	snap, err := m.host.Rows.Snapshot(ctx, txn.RegionOf(t.context()), storage.ReadOptions{ReplicaRead: true})
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, snap.Close()) }()
	rows, err := mvcc.NewScanner(snap, t.start, t.end, mvcc.ReadOptions{TS: mvcc.TSMax, Isolation: kvrpcpb.IsolationLevel_RC})
	if err != nil {
		return false, err
	}
	var sample kvbatch.Pairs
	_, err = rows.NextBatch(&sample, sampledRows)
	return areShort(&sample), errors.Join(err, rows.Close())
}

// withoutLongJSON omits the JSON columns of an ingestion whose rows are long.
func (in Ingestion) withoutLongJSON() Ingestion {
	columns := in.Scan.GetColumns()
	if !slices.ContainsFunc(columns, isJSON) || areShort(in.Pairs) || hasVectors(columns) {
		return in
	}
	scan := *in.Scan
	in.Scan, scan.Columns = &scan, without(columns, columns, isJSON)
	return in
}
