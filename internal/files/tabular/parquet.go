package tabular

import (
	"context"
	"errors"
	"fmt"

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
	file, err := parquet.Open(raw, raw.size)
	if err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	return fn(file)
}

// detectParquet reads the column names and types from the file's schema.
func (l *layout) detectParquet(ctx context.Context) error {
	hints := new(parquetHints)
	l.format = "Parquet"
	l.scan = func(ctx context.Context, read func(n int), fn func(*record) error) error {
		return l.scanParquet(ctx, hints, read, fn)
	}
	return l.file.withParquet(ctx, nil, func(file *parquet.File) error {
		for _, n := range file.Fields {
			if hasVariant(n) {
				return fmt.Errorf("%s: column %s: the Parquet type VARIANT is not supported", l.file.Name, shorten(n.Name))
			}
			declared := "JSON"
			if !isNested(n) {
				declared = leafOf(n).declared
			}
			l.names, l.declared = append(l.names, n.Name), append(l.declared, declared)
		}
		*hints = l.readHints(file)
		return nil
	})
}

func isNested(n *parquet.Node) bool { return len(n.Children) > 0 || n.Is(format.Repeated) }

func hasVariant(n *parquet.Node) bool {
	_, is := n.LogicalType.Value.(*format.VariantType)
	for _, child := range n.Children {
		is = is || hasVariant(child)
	}
	return is
}

// scanParquet implements layout.scan for a Parquet file.
func (l *layout) scanParquet(ctx context.Context, hints *parquetHints, read func(n int), fn func(*record) error) error {
	return l.file.withParquet(ctx, read, func(file *parquet.File) error {
		a := newAssembler(file.Fields)
		for i := range a.leaves {
			if own, ok := hints.leaves[i]; ok {
				a.leaves[i] = own
			}
		}
		var stopped error
		err := file.Rows(func(columns []*parquet.Column) error {
			if err := a.readRow(columns); err != nil {
				return err
			}
			hints.addIndex(&a.record, len(file.Fields))
			if stopped = fn(&a.record); stopped == nil && a.record.line%4096 == 0 { // a few bytes can hold many rows
				stopped = context.Cause(ctx)
			}
			return stopped
		})
		if cause := context.Cause(ctx); err != nil && cause != nil {
			return cause
		} else if err != nil && stopped == nil {
			return fmt.Errorf("%s: row %d: %w", l.file.Name, max(a.record.line, 1), err)
		}
		return err
	})
}
