package coprocessor

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/zonemap"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/columnar/replicas"
)

// preselection uses a columnar replica as an index into the row store (part of optimization.LateMaterialization). JSON, TEXT and
// BLOB columns are not built in advance, and a query that needs a few of their values should not wait until all are.
//
//	TopN(Selection(scan))  =>  TopN(Selection(row scan of the keys of TopN(Selection(blocks without these columns))))
//
// Precondition: the filters do not read the missing columns, are deterministic, and neither warn nor fail. As after any row scan,
// the missing columns are then built in the background.
type preselection struct {
	filters *tipb.Executor       // the selection or the TopN
	keys    []columnar.ColumnKey // of the scan, with NoColumn for those that the filters do not read
}

const (
	// lookupBuildRows is how many rows the blocks must have for each one that is looked up. With fewer, the scan builds the columns.
	lookupBuildRows = 64
	// lookupsMax bounds the memory of the keys.
	lookupsMax = 32 << 10
)

// errNoPreselection means that the filters keep too many rows, or have warnings.
var errNoPreselection = errors.New("the rows of the scan cannot be preselected")

// openPlans divides each range between segments and the row store. It fails if a lock in a segment blocks the scan.
func (s *columnScan) openPlans(ctx context.Context) error {
	if p := s.newPreselection(); p != nil {
		err := s.preselect(ctx, p)
		if _, failed := errors.AsType[*value.Error](err); !failed && !errors.Is(err, errNoPreselection) {
			return err
		}
		s.closePlans() // the scan reports the errors and warnings of the rows that it reaches
	}
	return s.planRanges(ctx, s.keys)
}

// rowFilters returns the last of the selection and the TopN directly above the scan, and the expressions of both.
func (s *columnScan) rowFilters() (last *tipb.Executor, exprs []*tipb.Expr) {
	above := parentOf(s.run.root, s.scan)
	if above.GetTp() == tipb.ExecType_TypeSelection {
		last, exprs, above = above, slices.Clone(above.Selection.Conditions), parentOf(s.run.root, above)
	}
	if above.GetTp() == tipb.ExecType_TypeTopN && len(above.TopN.PartitionBy) == 0 && above.TopN.Limit <= column.BatchSize {
		last = above
		for _, by := range above.TopN.OrderBy {
			exprs = append(exprs, by.Expr)
		}
	}
	return last, exprs
}

// newPreselection returns nil unless a segment lacks a large object that the filters do not read.
func (s *columnScan) newPreselection() *preselection {
	columns := s.scan.TblScan.GetColumns()
	if !slices.ContainsFunc(columns, replicas.IsLargeObject) || !s.x.Enabled(optimization.LateMaterialization) ||
		s.desc || s.claimBlocks != nil || s.run.hasWrites() || rowLimit(s.run.root) < math.MaxUint64 {
		return nil
	}
	filters, exprs := s.rowFilters()
	if filters == nil || slices.ContainsFunc(exprs, expr.IsVolatile) {
		return nil
	}
	var segments []columnar.SegmentInfo
	for _, kr := range s.reader.ranges {
		segments = append(segments, s.run.e.opts.Columnar.Store.Segments(kr.Start, kr.End)...)
	}
	keys, isRead, useful := slices.Clone(s.keys), executor.ColumnsRead(exprs), false
	for i, key := range s.keys {
		missing := slices.ContainsFunc(segments, func(g columnar.SegmentInfo) bool { return !slices.Contains(g.Columns, key) })
		if !isRead(i) {
			keys[i], useful = columnar.NoColumn, useful || missing && replicas.IsLargeObject(columns[i])
		} else if missing && filters.Tp != tipb.ExecType_TypeTopN { // if it kept many rows, a second build would follow
			return nil
		}
	}
	if !useful {
		return nil
	}
	return &preselection{filters, keys}
}

// preselect plans the scan, and replaces its blocks by a span of the row store for each row that passes the filters.
func (s *columnScan) preselect(ctx context.Context, p *preselection) error {
	if err := s.planRanges(ctx, p.keys); err != nil {
		return err
	}
	var blocks []*columnar.Block
	for _, span := range s.servedSpans() {
		blocks = append(blocks, span.Blocks...)
	}
	if len(blocks) == 0 {
		return nil
	}
	passed, err := s.runFilters(ctx, p, blocks)
	if err != nil {
		return err
	}
	for _, plan := range s.plans {
		if err := plan.Restrict(passed); err != nil {
			return err
		}
	}
	for _, b := range blocks {
		s.counts.skipped += int64(b.Rows() - len(passed[b]))
	}
	s.usage.Record(optimization.LateMaterialization)
	return nil
}

// runFilters returns the rows of blocks that pass the filters.
func (s *columnScan) runFilters(
	ctx context.Context, p *preselection, blocks []*columnar.Block,
) (passed map[*columnar.Block][]int32, err error) {
	left := min(rowsOf(blocks)/expr.Threshold(s.x, lookupBuildRows, 2), lookupsMax)
	if blocks, err = zonemap.Keep(s.zones, blocks); err != nil {
		return nil, err
	}
	x := *s.x
	x.Warnings = &expr.Warnings{}
	scan := newPositionScan(s.fields, p.keys, blocks, &x)
	if scan.slot, err = s.run.e.acquire(ctx, s.run.req.GetContext()); err != nil {
		return nil, err
	}
	defer scan.slot.Release()
	leaf := func(*tipb.Executor) (executor.Operator, error) { return scan, nil }
	op, err := executor.Build(p.filters, leaf, &executor.Env{Expr: &x, Memory: s.run.env.Memory})
	if err != nil {
		return nil, err
	}
	passed, at := map[*columnar.Block][]int32{}, slices.Index(p.keys, columnar.NoColumn)
	err = executor.EachBatch(ctx, op, func(b executor.Batch) error {
		if left -= b.Len(); left < 0 {
			return errNoPreselection
		}
		for i := range b.Len() {
			position := b.Cols[at].(*array.Int64).Value(b.Row(i))
			block := blocks[position/column.BatchSize]
			passed[block] = append(passed[block], int32(position%column.BatchSize))
		}
		return nil
	})
	if err == nil && x.Warnings.Total() > 0 {
		err = errNoPreselection
	}
	return passed, errors.Join(err, op.Close())
}

func rowsOf(blocks []*columnar.Block) (rows int) {
	for _, b := range blocks {
		rows += b.Rows()
	}
	return rows
}

// positionScan reads blocks in order. In place of each NoColumn, it returns the positions of the rows: the number of the block
// times column.BatchSize, plus the row.
type positionScan struct {
	blockBatch
	keys      []columnar.ColumnKey
	blocks    []*columnar.Block
	next      int
	slot      *scheduler.Slot
	positions *column.Builder // of the current block; empty until they are loaded
}

func newPositionScan(fields []*tipb.FieldType, keys []columnar.ColumnKey, blocks []*columnar.Block, x *expr.Context) *positionScan {
	fields, position := slices.Clone(fields), &tipb.FieldType{Tp: column.TypeLongLong}
	for i, key := range keys {
		if key == columnar.NoColumn {
			fields[i] = position
		}
	}
	return &positionScan{blockBatch: newBlockBatch(fields, x), keys: keys, blocks: blocks, positions: column.NewBuilder(position, 0)}
}

func (s *positionScan) Fields() []*tipb.FieldType { return s.fields }
func (s *positionScan) Close() error              { return nil }

// Next implements executor.Operator.
func (s *positionScan) Next(ctx context.Context) (executor.Batch, error) {
	return executor.NextLoaded(ctx, s)
}

// NextRows implements executor.Scan.
func (s *positionScan) NextRows(ctx context.Context) (executor.Batch, error) {
	if err := ctx.Err(); err != nil {
		return executor.Batch{}, err
	}
	if s.next == len(s.blocks) {
		return executor.Batch{}, io.EOF
	}
	s.next++
	s.positions.Reset()
	return s.open(s.blocks[s.next-1]), s.slot.Yield(ctx)
}

// Load implements executor.Scan.
func (s *positionScan) Load(col int, sel []int32) error {
	if s.keys[col] != columnar.NoColumn {
		return s.loadColumn(col, sel)
	}
	for row := s.positions.Len(); row < s.block.Rows(); row++ {
		s.positions.AppendInt64(int64((s.next-1)*column.BatchSize + row))
	}
	return s.set(col, s.positions.Array(), nil)
}

// LoadEncoded implements executor.Scan. Only the expressions of the filters call it.
func (s *positionScan) LoadEncoded(col int, sel []int32) error { return s.loadEncoded(col, sel) }
