// Package importinto runs IMPORT INTO, which fills an empty table.
//
// IMPORT INTO ... FROM SELECT runs as an INSERT. An import from files runs as a LOAD DATA: package tabular, which `scree import`
// also uses, reads the files and converts them to the default format of LOAD DATA.
package importinto

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Statement returns the LOAD DATA or INSERT statement that implements an IMPORT INTO.
func Statement(stmt *ast.ImportIntoStmt) ast.StmtNode {
	if stmt.Select == nil {
		return &ast.LoadDataStmt{
			FileLocRef: ast.FileLocServerOrRemote, Path: stmt.Path, Table: stmt.Table,
			ColumnsAndUserVars: stmt.ColumnsAndUserVars, ColumnAssignments: stmt.ColumnAssignments,
		}
	}
	insert := &ast.InsertStmt{
		Table:  &ast.TableRefsClause{TableRefs: &ast.Join{Left: &ast.TableSource{Source: stmt.Table}}},
		Select: stmt.Select,
	}
	for _, c := range stmt.ColumnsAndUserVars {
		insert.Columns = append(insert.Columns, c.ColumnName)
	}
	return insert
}

// Import is one execution of IMPORT INTO.
type Import struct {
	table       *schema.Table // the target; see Begin
	readOptions tabular.Options
	warn        func(schema.Warning)
	job         *job // nil for FROM SELECT
}

// Begin sets the target table. It returns an error if scan finds a row there.
func (i *Import) Begin(ctx context.Context, t *schema.Table, scan catalog.Scanner) error {
	i.table = t
	found, err := catalog.HasRows(ctx, t, scan)
	if found {
		return sqlerr.Errorf(codePrecheck, "PreCheck failed: target table is not empty")
	}
	return err
}

// WithRemainingRows extends the error of a failed import if the table has committed rows. That can happen in a table that cannot be
// staged, which is loaded in batches. If the check itself fails, the import's error is the one to report.
func (i *Import) WithRemainingRows(ctx context.Context, client *kvclient.Client, failure error) error {
	ts, err := client.TS(ctx)
	if err != nil {
		return failure
	}
	if found, _ := catalog.HasRows(ctx, i.table, client.Snapshot(ts).Scan); !found {
		return failure
	}
	extended := *clienterr.Of(ctx, failure)
	extended.Message += "; the table keeps the rows of earlier batches or of other sessions: check them before you retry"
	return &extended
}

// codePrecheck is TiDB's ErrLoadDataPreCheckFailed.
const codePrecheck = 8173

// Loader runs LOAD DATA on a file.
type Loader func(stmt *ast.LoadDataStmt, file io.Reader) (*dml.Result, error)

// Load detects the format and columns of the files, and passes their rows to load. stmt is the result of Statement. Load calls
// yield between reads, which may delay a background task.
func (i *Import) Load(
	ctx context.Context, stmt *ast.LoadDataStmt, files []tabular.File, load Loader, yield func(context.Context) error,
) (*dml.Result, error) {
	t := i.table
	target, destinations := importTarget(t, stmt.ColumnsAndUserVars)
	o := i.readOptions
	target.EmptyIsNull = o.Target.EmptyIsNull
	o.Defaults = make(map[string]bool)
	generated := make(map[string]bool)
	for _, column := range t.Named() {
		name := strings.ToLower(column.Name)
		o.Defaults[name] = column.HasDefault && !column.DefaultNull || column.DefaultExpr != "" || column.DefaultGenerated != ""
		generated[name] = column.Generated != nil
		o.ExistingColumns = append(o.ExistingColumns, tabular.ExistingColumn{Name: column.Name, Comment: column.Comment})
	}
	o.Target, o.Read = target, func(n int) {
		i.job.bytes.Add(int64(n))
		_ = yield(ctx) // it fails only if the context ends, which also fails the read
	}
	found, err := tabular.Survey(ctx, files, o)
	if refusal, ok := errors.AsType[*value.Error](err); ok && refusal.Code == value.CodeMemoryQuota {
		return nil, refusal
	} else if err != nil {
		return nil, sqlerr.Errorf(mysql.ErrUnknown, "%s", err)
	}
	for _, finding := range found.Warnings() {
		i.warn(schema.Warning{Code: mysql.ErrUnknown, Message: finding})
	}
	own := *stmt
	own.ColumnsAndUserVars = nil
	for _, column := range found.Columns {
		dest := destinations[strings.ToLower(column.Name)]
		if generated[strings.ToLower(column.Name)] && (dest == nil || dest.UserVar == nil) {
			i.warn(schema.Warnf(mysql.ErrUnknown, "column %s was left out, because the table generates it", column.Name))
		}
		if dest == nil { // Parquet and JSON files supply their own column names
			if len(stmt.ColumnsAndUserVars) > 0 && !generated[strings.ToLower(column.Name)] {
				i.warn(schema.Warnf(mysql.ErrUnknown,
					"column %s was loaded by its name, though the column list lacks it; list @%[1]s to leave it out", column.Name))
			}
			dest = &ast.ColumnNameOrUserVar{ColumnName: &ast.ColumnName{Name: ast.NewCIStr(column.Name)}}
		}
		own.ColumnsAndUserVars = append(own.ColumnsAndUserVars, dest)
	}
	if err := checkImportVariables(stmt, own.ColumnsAndUserVars); err != nil {
		return nil, err
	}
	utf8 := "utf8mb4"
	own.Charset = &utf8
	return loadThroughPipe(ctx, &own, found, load)
}

// loadThroughPipe runs LOAD DATA on the rows of from, which another goroutine converts and writes to a pipe.
func loadThroughPipe(ctx context.Context, stmt *ast.LoadDataStmt, from *tabular.Table, load Loader) (*dml.Result, error) {
	in, out := io.Pipe()
	ctx, cancel := context.WithCancel(ctx)
	written := make(chan error, 1)
	go func() {
		err := from.Write(ctx, out, nil)
		out.CloseWithError(err) // a nil error signals EOF
		written <- err
	}()
	res, err := load(stmt, in)
	cancel()
	in.CloseWithError(io.ErrClosedPipe)
	if werr := <-written; err == nil && werr != nil {
		return nil, werr
	}
	return res, err
}
