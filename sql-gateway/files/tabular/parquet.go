package tabular

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/internal/files/parquet"
)

// withParquet opens a Parquet file and calls fn.
func (f File) withParquet(ctx context.Context, read func(n int), fn func(*parquet.File) error) (err error) {
	raw, err := f.openRandom(ctx, read, "a Parquet file", parquet.Magic)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, raw.Close()) }()
	file, err := parquet.Open(raw, raw.size, &raw.held)
	if err != nil {
		return f.wrap(err)
	}
	return fn(file)
}

// parquetFile reads the rows of a Parquet file, with what its key-value metadata adds to them.
type parquetFile struct {
	*layout
	// leaves overrides the meaning of leaf columns, by their indexes.
	leaves map[int]leaf
	// julian has the leaf columns whose early days are converted from Spark's legacy calendar.
	julian map[int]bool
	// index, if not nil, is an additional last column.
	index *parquet.RangeIndex
}

// detectParquet reads the column names and types from the file's schema.
func (l *layout) detectParquet(ctx context.Context) error {
	p := &parquetFile{layout: l, leaves: make(map[int]leaf)}
	l.format, l.scan = "Parquet", p.scanRows
	return l.file.withParquet(ctx, nil, p.describe)
}

// describe takes the names and types of the columns from a schema and its metadata.
func (p *parquetFile) describe(file *parquet.File) error {
	for _, n := range file.Fields {
		if hasVariant(n) {
			return fmt.Errorf("%s: column %s: the Parquet type VARIANT is not supported", p.file.Name, shorten(n.Name))
		}
		declared := "JSON"
		if !isNested(n) {
			declared = leafOf(n).declared
		}
		p.reportLeaves(n, file.Leaves[n.First:n.End])
		p.names, p.declared = append(p.names, n.Name), append(p.declared, declared)
	}
	p.readGeometries(file)
	p.readHints(file)
	return nil
}

// reportLeaves reports the leaves of a column whose Parquet type has no counterpart in SQL.
func (l *layout) reportLeaves(column *parquet.Node, leaves []*parquet.Node) {
	for _, n := range leaves {
		name := shorten(column.Name)
		clock, _ := logicalType(n).(*format.TimeType)
		decimal, _ := logicalType(n).(*format.DecimalType)
		_, isGeometry := annotatedCRS(n)
		switch applied := annotatedLeaf(n).append != nil; {
		case isGeometry && isBinaryColumn(column):
		case applied && clock != nil && clock.IsAdjustedToUTC:
			l.report("column %s has times of day that are marked as UTC; they are stored unchanged, without a time zone", name)
		case applied && decimal != nil && decimal.Scale > 0 && isNested(column):
			l.report("column %s has nested decimals; JSON numbers have no scale, so 1.10 becomes 1.1", name)
		case n.Type.V == format.Int96:
			l.report("column %s has INT96 timestamps, which have no time zone; most writers mean UTC", name)
		case applied && n.ConvertedType.Valid && n.ConvertedType.V == deprecated.Interval:
			l.report("column %s has intervals, which are stored as ISO 8601 text, such as P1M2DT3.000S", name)
		case !applied && annotationOf(n) != "":
			l.report("column %s has a Parquet annotation (%s) that is not supported for %s; its underlying values are stored",
				name, annotationOf(n), n.Type.V)
		}
	}
}

// annotationOf names the annotation of a leaf. It returns "" if there is none, or one that does not change the meaning of values.
func annotationOf(n *parquet.Node) string {
	integer := n.Type.V == format.Int32 || n.Type.V == format.Int64
	switch logicalType(n).(type) {
	case *format.NullType:
		return ""
	case *format.IntType:
		if integer {
			return ""
		}
	case nil:
		if n.UnknownType {
			return "unknown"
		}
		if c := n.ConvertedType; c.Valid && (!integer || c.V < deprecated.Int8 || c.V > deprecated.Int64) {
			return fmt.Sprintf("number %d", c.V)
		}
		return ""
	}
	return strings.ToUpper(strings.TrimSuffix(strings.TrimPrefix(fmt.Sprintf("%T", logicalType(n)), "*format."), "Type"))
}

func isNested(n *parquet.Node) bool { return len(n.Children) > 0 || n.Is(format.Repeated) }

func hasVariant(n *parquet.Node) bool {
	_, is := n.LogicalType.Value.(*format.VariantType)
	return is || slices.ContainsFunc(n.Children, hasVariant)
}

func (p *parquetFile) newAssembler(file *parquet.File) *assembler {
	a := &assembler{fields: file.Fields, held: p.file.held()}
	for i, n := range file.Leaves {
		if a.leaves = append(a.leaves, p.leaves[i]); a.leaves[i].append == nil {
			a.leaves[i] = leafOf(n)
		}
	}
	return a
}

// addIndex adds the cell of the pandas index to a record, if that is a column.
func (p *parquetFile) addIndex(r *record) {
	if p.index != nil {
		r.cells = append(r.cells, cell{strconv.AppendInt(nil, p.index.Start+int64(r.line-1)*p.index.Step, 10), numeric})
	}
}

// scanRows implements layout.scan.
func (p *parquetFile) scanRows(ctx context.Context, read func(n int), fn func(*record) error) error {
	return p.file.withParquet(ctx, read, func(file *parquet.File) error {
		a := p.newAssembler(file)
		defer a.held.Release()
		var stopped error
		err := file.Rows(p.file.Memory, func(columns []*parquet.Column) error {
			if err := a.readRow(columns); err != nil {
				return err
			}
			p.addIndex(&a.record)
			if stopped = fn(&a.record); stopped == nil && a.record.line%4096 == 0 { // a few bytes can hold many rows
				stopped = context.Cause(ctx)
			}
			return stopped
		})
		if cause := context.Cause(ctx); err != nil && cause != nil {
			return cause
		} else if err != nil && stopped == nil {
			return fmt.Errorf("%s: row %d: %w", p.file.Name, max(a.record.line, 1), err)
		}
		return err
	})
}
