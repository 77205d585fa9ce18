package tabular

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
)

// parquetMagic is the first four bytes of a Parquet file.
const parquetMagic = "PAR1"

// isParquet reports whether the file begins with parquetMagic.
func (f File) isParquet(ctx context.Context) (bool, error) {
	r, err := f.decompress(ctx, nil)
	if err != nil {
		return false, err
	}
	head, err := r.Peek(len(parquetMagic))
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return string(head) == parquetMagic, errors.Join(err, r.Close())
}

// withParquet opens a Parquet file and calls fn. The library panics on a corrupt file; withParquet returns the panic as an error.
func (f File) withParquet(ctx context.Context, read func(n int), fn func(*file.Reader) error) (err error) {
	raw, err := f.Open()
	if err != nil {
		return err
	}
	defer func() {
		if damage := recover(); damage != nil {
			err = fmt.Errorf("%s is damaged: %v", f.Name, damage)
		}
		err = errors.Join(err, raw.Close())
	}()
	seekable, ok := raw.(parquet.ReaderAtSeeker)
	if !ok {
		return fmt.Errorf("%s: a Parquet file has to be on disk", f.Name)
	}
	r, err := file.NewParquetReader(&progressReaderAt{seekable, progressReader{ctx: ctx, read: read}})
	if err != nil {
		return fmt.Errorf("%s: %w", f.Name, err)
	}
	return fn(r)
}

// progressReaderAt is a progressReader for random access.
type progressReaderAt struct {
	parquet.ReaderAtSeeker
	progressReader
}

// ReadAt implements io.ReaderAt.
func (m *progressReaderAt) ReadAt(p []byte, at int64) (int, error) {
	return m.count(m.ReaderAtSeeker.ReadAt(p, at))
}

// readParquetSchema reads the column names and types from the file's schema.
func (l *layout) readParquetSchema(ctx context.Context) error {
	return l.file.withParquet(ctx, nil, func(r *file.Reader) error {
		schema := r.MetaData().Schema
		for i := range schema.NumColumns() {
			c := schema.Column(i)
			if c.MaxRepetitionLevel() > 0 || len(c.ColumnPath()) > 1 {
				return fmt.Errorf("%s: column %s is nested: not supported", l.file.Name, c.Path())
			}
			l.names, l.declared = append(l.names, c.Name()), append(l.declared, parquetType(c))
		}
		return nil
	})
}

// parquetRows implements rows for a Parquet file.
func (l *layout) parquetRows(ctx context.Context, read func(n int), fn func(cells [][]byte, line int) error) error {
	return l.file.withParquet(ctx, read, func(r *file.Reader) error {
		line := 1
		for group := range r.NumRowGroups() {
			columns, err := openColumns(r.RowGroup(group), len(l.names))
			if err != nil {
				return fmt.Errorf("%s: %w", l.file.Name, err)
			}
			for range r.MetaData().RowGroups[group].GetNumRows() {
				cells, err := columns.next()
				if err != nil {
					return fmt.Errorf("%s: row %d: %w", l.file.Name, line, err)
				}
				if err := fn(cells, line); err != nil {
					return err
				}
				line++
			}
		}
		return nil
	})
}

// columnReaders reads the columns of one row group.
type columnReaders struct {
	readers []func(dst []byte) ([]byte, error)
	cells   [][]byte
}

func openColumns(group *file.RowGroupReader, n int) (*columnReaders, error) {
	c := &columnReaders{cells: make([][]byte, n)}
	for i := range n {
		chunk, err := group.Column(i)
		if err != nil {
			return nil, err
		}
		c.readers = append(c.readers, cellReader(chunk))
		c.cells[i] = make([]byte, 0, 16) // non-nil, because a nil cell is NULL
	}
	return c, nil
}

// next returns the cells of the next row.
func (c *columnReaders) next() ([][]byte, error) {
	for i, read := range c.readers {
		var err error
		if c.cells[i], err = read(c.cells[i][:0]); err != nil {
			return nil, err
		}
	}
	return c.cells, nil
}
