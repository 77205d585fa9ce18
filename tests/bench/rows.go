package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/tpch"
)

// rowFiles are rows in files, a table each: all servers load the same ones, and what is measured is the
// server and its client, not the generator, which takes a core for itself.
type rowFiles string

var _ tpch.Source = rowFiles("")

// writeRows runs the generator, once in the process.
func writeRows(dir string, scale tpch.Scale) (rowFiles, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	return rowFiles(dir), rowFiles(dir).generate(scale)
}

func (d rowFiles) generate(scale tpch.Scale) error {
	gen := tpch.NewGenerator(scale)
	for _, group := range tpch.Tables {
		if err := d.write(gen, group); err != nil {
			return fmt.Errorf("generate %v: %w", group, err)
		}
	}
	return nil
}

// write leaves nothing to be written to the disk while the first server loads.
func (d rowFiles) write(gen *tpch.Generator, group []string) error {
	var files []*os.File
	out := map[string]io.Writer{}
	for _, table := range group {
		f, err := os.Create(d.path(table))
		if err != nil {
			return err
		}
		defer f.Close()
		files, out[table] = append(files, f), f
	}
	err := gen.Generate(group, out)
	for _, f := range files {
		err = errors.Join(err, f.Sync())
	}
	return err
}

func (d rowFiles) path(table string) string { return filepath.Join(string(d), table+".tbl") }

// Generate implements tpch.Source.
func (d rowFiles) Generate(group []string, out map[string]io.Writer) error {
	var g errgroup.Group
	for table, w := range out {
		if !slices.Contains(group, table) {
			continue
		}
		g.Go(func() error {
			f, err := os.Open(d.path(table))
			if err != nil {
				return err
			}
			defer f.Close()
			_, err = io.Copy(w, f)
			if c, ok := w.(io.Closer); ok && err == nil {
				err = c.Close() // this table's LOAD DATA ends, whatever the others still read
			}
			return err
		})
	}
	return g.Wait()
}

// rowWriter writes lines of fields. It keeps the first error.
type rowWriter struct {
	out  *bufio.Writer
	line []byte
	rows int // written so far
	err  error
}

// row writes values as they are printed, nil as NULL.
func (w *rowWriter) row(values ...any) {
	for i, v := range values {
		if i > 0 {
			w.line = append(w.line, '|')
		}
		switch v := v.(type) {
		case nil:
			w.line = append(w.line, `\N`...)
		case int:
			w.line = strconv.AppendInt(w.line, int64(v), 10)
		default:
			w.line = fmt.Append(w.line, v)
		}
	}
	w.end()
}

func (w *rowWriter) end() {
	_, err := w.out.Write(append(w.line, '\n'))
	w.line, w.rows, w.err = w.line[:0], w.rows+1, cmp.Or(w.err, err)
}

// writeTable makes the file of a table, and leaves nothing of it to be written to the disk later.
func (d rowFiles) writeTable(table string, write func(*rowWriter)) error {
	f, err := os.Create(d.path(table))
	if err != nil {
		return err
	}
	w := &rowWriter{out: bufio.NewWriterSize(f, 1<<16)}
	write(w)
	return errors.Join(w.err, w.out.Flush(), f.Sync(), f.Close())
}
