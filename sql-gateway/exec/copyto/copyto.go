// Package copyto runs COPY ... TO, which writes the rows of a query to files.
//
//	options    the format and the target, from the statement
//	source     the query's batches, with TIMESTAMPs in UTC
//	partition  the file of each row, for PARTITION_BY
//	writer     collects rows in chunks, which the query's workers encode, and writes these in order
//
// Package export has the formats. An objectstore.Output keeps the files invisible until all are complete.
package copyto

import (
	"context"
	"errors"
	"io/fs"
	"syscall"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Query is the running query of a COPY statement.
type Query struct {
	// Rows has a column for each of Fields, and then those of Instants.
	Rows   executor.Operator
	Fields []export.Field
	// Instants maps the position of a TIMESTAMP, which is in Zone, to that of the same value in UTC. It need not have all.
	Instants map[int]int
	Zone     *time.Location
	Env      *executor.Env
	Warn     func(message string)
	// Confirm is called after the last row. If it fails, nothing is published.
	Confirm func() error
}

// Run writes the rows of a query as a statement says, and returns their number. It closes q.Rows.
func Run(ctx context.Context, stmt *dialect.CopyStmt, q Query, files serverfiles.Access) (rows uint64, err error) {
	in := newSource(q)
	defer func() { err = clientError(errors.Join(err, in.Close())) }()
	o, err := parseOptions(stmt)
	if err != nil {
		return 0, err
	}
	layout, err := newLayout(q.Fields, o)
	if err != nil {
		return 0, err
	}
	encoder, err := o.encoder(layout.fields, q.Warn)
	if err != nil {
		return 0, err
	}
	out, err := files.Output(ctx, stmt.Target, o.output)
	if err != nil {
		return 0, err
	}
	published := false
	defer func() {
		if failure := out.Close(ctx); failure != nil && published {
			q.Warn("The export is complete, but its temporary files remain: " + failure.Error())
		} else {
			err = errors.Join(err, failure)
		}
	}()
	w := newWriter(ctx, encoder, layout.fields, out, q.Env)
	defer w.close()
	if o.output.Divided {
		err = writePartitions(ctx, w, in, layout, q.Env)
	} else {
		err = writeFile(ctx, w, in)
	}
	for _, step := range []func() error{w.flush, in.Close, q.Confirm, func() error { return out.Publish(ctx) }} {
		if err == nil {
			err = step()
		}
	}
	published = err == nil
	return w.rows, err
}

func writeFile(ctx context.Context, w *writer, in executor.Operator) error {
	f := w.begin("")
	if err := executor.EachBatch(ctx, in, func(b executor.Batch) error { return w.add(f, b) }); err != nil {
		return err
	}
	return w.end(f)
}

// clientError gives the errors of formats and outputs their MySQL codes.
func clientError(err error) error {
	if exists, ok := errors.AsType[*objectstore.ExistsError](err); ok && exists.Why == "" {
		return sqlerr.Errorf(mysql.ErrFileExists, "%s; the option OVERWRITE replaces it", err)
	}
	switch {
	case errors.Is(err, fs.ErrExist):
		return sqlerr.Errorf(mysql.ErrFileExists, "%s", err)
	case errors.As(err, new(*export.ValueError)):
		return sqlerr.Errorf(mysql.ErrTruncatedWrongValueForField, "%s", err)
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return sqlerr.Errorf(mysql.ErrDiskFull, "Disk full: %s", err)
	}
	return err
}
