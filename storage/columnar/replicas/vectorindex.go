package replicas

import (
	"context"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/vectorindex"
)

// A store learns of vector indexes as it does of columns: a table scan names them, in an announcement or in a search. Only a
// gateway's announcement removes them.

var metrics = [vectorindex.Metrics]tipb.VectorDistanceMetric{
	vectorindex.Euclidean:            tipb.VectorDistanceMetric_L2,
	vectorindex.Cosine:               tipb.VectorDistanceMetric_COSINE,
	vectorindex.NegativeInnerProduct: tipb.VectorDistanceMetric_INNER_PRODUCT,
}

// VectorIndexes returns the valid vector indexes that a scan names. keys are those of its columns.
func VectorIndexes(scan *tipb.Executor, keys []columnar.ColumnKey) (indexes []columnar.VectorIndex) {
	for _, info := range scan.GetTblScan().GetUsedColumnarIndexes() {
		ann := info.GetAnnQueryInfo()
		metric := slices.Index(metrics[:], ann.GetDistanceMetric())
		col := slices.IndexFunc(ScannedColumns(scan), func(c *tipb.ColumnInfo) bool {
			return metric >= 0 && c.ColumnId == ann.Column.ColumnId && c.Tp == column.TypeMySQLVector && c.ColumnLen > 0
		})
		if col >= 0 {
			indexes = append(indexes, columnar.VectorIndex{Column: keys[col], Metric: vectorindex.Metric(metric)})
		}
	}
	return indexes
}

// nameIndexes is the inverse of VectorIndexes, for a scan of ScanOf.
func nameIndexes(scan *tipb.Executor, keys []columnar.ColumnKey, indexes []columnar.VectorIndex) {
	for _, index := range indexes {
		if col := slices.Index(keys, index.Column); col >= 0 && scan.TblScan != nil {
			ann := &tipb.ANNQueryInfo{DistanceMetric: metrics[index.Metric], Column: *scan.TblScan.Columns[col]}
			scan.TblScan.UsedColumnarIndexes = append(scan.TblScan.UsedColumnarIndexes, &tipb.ColumnarIndexInfo{
				IndexType: tipb.ColumnarIndexType_TypeVector, Index: &tipb.ColumnarIndexInfo_AnnQueryInfo{AnnQueryInfo: ann},
			})
		}
	}
}

// NoteSearch records that a search of the key spaces has asked for an index.
func (m *Manager) NoteSearch(spaces []KeySpace, index columnar.VectorIndex) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, space := range spaces {
		m.addIndexes(m.addColumns(space, []columnar.ColumnKey{index.Column}, false), index)
	}
}

// addIndexes has the new ones of the indexes built in the background. The caller holds m.mu.
func (m *Manager) addIndexes(s *spaceState, indexes ...columnar.VectorIndex) {
	for _, index := range indexes {
		if !slices.Contains(s.indexes, index) {
			s.indexes = append(slices.Clip(s.indexes), index)
			m.requestCheck(s)
		}
	}
}

// indexJobs returns a job for each index that a segment of the part lacks or has in a stale form. It drops the unwanted ones.
func (m *Manager) indexJobs(p partRange, s *spaceState) (jobs []job) {
	for _, g := range m.store.Segments(p.start, p.end) {
		for _, have := range g.Indexes {
			if !slices.Contains(s.indexes, have.VectorIndex) {
				m.store.DropIndex(g.Start, g.End, have.VectorIndex)
			}
		}
		for _, index := range s.indexes {
			if g.Rows == 0 || !slices.Contains(g.Columns, index.Column) ||
				slices.Contains(g.Indexes, columnar.IndexInfo{VectorIndex: index}) {
				continue
			}
			t := m.backgroundTask(p, nil, shareScanned)
			j := job{task: t, rank: rankIndex, work: func(ctx context.Context) error {
				return m.store.BuildIndex(ctx, g.Start, index, &t.pacer)
			}}
			if slices.Contains(g.Indexes, columnar.IndexInfo{VectorIndex: index, Stale: true}) {
				j.rank = rankLoad
			}
			if p.isLeader {
				j.weight = 1
			}
			jobs = append(jobs, j)
		}
	}
	return jobs
}
