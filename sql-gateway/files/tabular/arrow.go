package tabular

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/files/arrowfile"
	"github.com/scree-db/scree/internal/files/parquet"
)

// arrowFile reads the rows of an Arrow file or stream. They have the types and cells of the same table in a Parquet file.
type arrowFile struct {
	parquetFile
	stream bool
	schema *arrow.Schema
	// columns is the schema in Parquet's terms, and values has the encoder of each of its leaves.
	columns parquet.File
	values  []plainEncoder
}

// open opens the file and calls fn.
func (f *arrowFile) open(ctx context.Context, read func(n int), fn func(*arrowfile.Reader) error) (err error) {
	var r *arrowfile.Reader
	var closer io.Closer
	held := f.file.held()
	defer held.Release()
	if f.stream {
		raw, failure := f.file.decompress(ctx, read)
		if failure != nil {
			return failure
		}
		closer = raw
		r, err = arrowfile.OpenStream(raw, &held)
	} else {
		raw, failure := f.file.openRandom(ctx, read, "an Arrow file", arrowfile.FileMagic)
		if failure != nil {
			return failure
		}
		closer = raw
		r, err = arrowfile.OpenFile(raw, raw.size, &held)
	}
	if err = f.file.wrap(err); err == nil {
		err = fn(r)
	}
	return errors.Join(err, closer.Close())
}

// detectArrow reads the column names and types from the file's schema.
func (l *layout) detectArrow(ctx context.Context, stream bool) error {
	f := &arrowFile{parquetFile: parquetFile{layout: l, leaves: make(map[int]leaf)}, stream: stream}
	l.format, l.scan = "Arrow", f.scanRows
	return f.open(ctx, nil, func(r *arrowfile.Reader) error {
		f.schema, f.columns.Metadata = r.Schema, r.Schema.Metadata().ToMap()
		delete(f.columns.Metadata, parquet.ArrowKey)
		for _, field := range r.Schema.Fields() {
			n, err := f.addNode(field)
			if err != nil {
				return fmt.Errorf("%s: column %s: %w", l.file.Name, shorten(field.Name), err)
			}
			f.columns.Fields = append(f.columns.Fields, n)
		}
		if _, ok := f.columns.Metadata[parquet.PandasKey]; ok { // its index must have as many values as there are rows
			if err := f.eachBatch(r, func(b arrow.Record) error { f.columns.NumRows += b.NumRows(); return nil }); err != nil {
				return err
			}
		}
		if err := f.describe(&f.columns); err != nil {
			return err
		}
		for i, field := range r.Fields {
			f.applyArrowField(i, &f.columns, field)
		}
		return nil
	})
}

func (f *arrowFile) eachBatch(r *arrowfile.Reader, fn func(arrow.Record) error) error {
	for {
		batch, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return f.file.wrap(err)
		}
		if err := fn(batch); err != nil {
			return err
		}
	}
}

// scanRows implements layout.scan.
func (f *arrowFile) scanRows(ctx context.Context, read func(n int), fn func(*record) error) error {
	a := arrowAssembler{assembler: f.newAssembler(&f.columns), values: f.values}
	defer a.held.Release()
	return f.open(ctx, read, func(r *arrowfile.Reader) error {
		if !r.Schema.Equal(f.schema) {
			return f.file.wrap(errChanged)
		}
		return f.eachBatch(r, func(batch arrow.Record) error {
			for row := range int(batch.NumRows()) {
				if err := arrowfile.Guard(func() error { return a.readRow(batch.Columns(), row) }); err != nil {
					return fmt.Errorf("%s: row %d: %w", f.file.Name, a.record.line, err)
				}
				f.addIndex(&a.record)
				if err := fn(&a.record); err != nil {
					return err
				}
				if a.record.line%4096 == 0 && ctx.Err() != nil { // a few bytes can hold many rows
					return context.Cause(ctx)
				}
			}
			return nil
		})
	})
}

// arrowAssembler makes records of Arrow arrays.
type arrowAssembler struct {
	*assembler
	values []plainEncoder
	plain  []byte
}

func (a *arrowAssembler) readRow(columns []arrow.Array, row int) error {
	r := &a.record
	a.buf, *r = a.buf[:0], record{cells: r.cells[:0], line: r.line + 1}
	for i, n := range a.fields {
		begin, f := len(a.buf), absent
		switch values, at := resolve(columns[i], row); {
		case values == nil:
		case isNested(n):
			f = document
			a.appendJSON(n, values, at, false)
		case a.encode(n, values, at):
			a.buf, f = a.leaves[n.First].append(a.buf, a.plain)
		}
		if !a.hasRoom(0) {
			return a.err
		}
		if f == document {
			f = documentCell(r, a.buf[begin:]).form
		}
		r.cells = append(r.cells, cell{a.buf[begin:], f})
	}
	return nil
}

// resolve returns the place of a value, which may be in a dictionary. The array is nil if the value is NULL.
func resolve(values arrow.Array, at int) (arrow.Array, int) {
	if values.DataType().ID() == arrow.NULL || values.IsNull(at) {
		return nil, 0
	}
	if d, ok := values.(*array.Dictionary); ok {
		return resolve(d.Dictionary(), d.GetValueIndex(at))
	}
	return values, at
}

// encode puts a value of a leaf into a.plain, and reports whether the row has room for it.
func (a *arrowAssembler) encode(n *parquet.Node, values arrow.Array, at int) bool {
	a.plain = a.values[n.First](a.plain[:0], values, at)
	return a.hasRoom(len(a.plain))
}

// appendJSON appends a value within a nested column, as a string if it is a key.
func (a *arrowAssembler) appendJSON(n *parquet.Node, values arrow.Array, at int, key bool) {
	values, at = resolve(values, at)
	switch v := values.(type) {
	case nil:
		if a.buf = append(a.buf, "null"...); key {
			a.fail(fmt.Errorf("%w: a key of a map is NULL", arrowfile.ErrDamaged))
		}
	case *array.Struct:
		a.appendItems("{}", 0, int64(len(n.Children)), func(i int) {
			a.buf = append(value.AppendJSONQuoted(a.buf, []byte(validName(n.Children[i].Name))), ':')
			a.appendJSON(n.Children[i], v.Field(i), at, false)
		})
	case array.ListLike:
		begin, end := v.ValueOffsets(at)
		item := n.Children[0]
		if m, ok := v.(*array.Map); ok && !isNested(item.Children[0]) {
			a.appendItems("{}", begin, end, func(i int) {
				a.appendJSON(item.Children[0], m.Keys(), i, true)
				a.buf = append(a.buf, ':')
				a.appendJSON(item.Children[1], m.Items(), i, false)
			})
		} else {
			a.appendItems("[]", begin, end, func(i int) { a.appendJSON(item, v.ListValues(), i, false) })
		}
	default:
		if a.encode(n, values, at) {
			a.appendScalar(n, a.plain, key)
		}
	}
}

// appendItems calls item for a range of indexes, between two brackets.
func (a *arrowAssembler) appendItems(brackets string, begin, end int64, item func(i int)) {
	a.buf = append(a.buf, brackets[0])
	for i := begin; i < end && a.hasRoom(1); i++ {
		if i > begin {
			a.buf = append(a.buf, ',')
		}
		item(int(i))
	}
	a.buf = append(a.buf, brackets[1])
}
