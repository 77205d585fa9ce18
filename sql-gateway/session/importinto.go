package session

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/files/tabular"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/load"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// IMPORT INTO fills an empty table. IMPORT INTO ... FROM SELECT runs as an INSERT. An import from files runs as a LOAD DATA:
// package tabular, which `scree import` also uses, reads the files and converts them to the default format of LOAD DATA.

// ServerFiles provides the files on the gateway's machine that statements may read.
type ServerFiles interface {
	// Find returns, in order, the files that match path. The last element of path may contain wildcards.
	Find(path string) ([]tabular.File, error)
	// Dir returns the directory that contains the files, or "" if no files may be read.
	Dir() string
}

// importStatement returns the LOAD DATA or INSERT statement that implements an IMPORT INTO.
func importStatement(stmt *ast.ImportIntoStmt) ast.StmtNode {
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

// importInto runs an IMPORT INTO.
type importInto struct{ *execution }

func (e importInto) run(p *plan) (*result, error) {
	if e.s.txn.MultiStatement() {
		return nil, errNotSupported("IMPORT INTO in a transaction")
	}
	options, err := importOptionsOf(e.imports)
	if err != nil {
		return nil, err
	}
	for _, name := range options.ignored {
		e.s.warn("Note", mysql.ErrUnknown, "The option "+name+" has no effect: Scree chooses this setting automatically")
	}
	target, err := e.planContext().Table(e.imports.Table, privilege.Use{Need: account.Insert, Writes: true})
	if err != nil {
		return nil, err
	}
	if err := e.checkEmpty(target.Table); err != nil {
		return nil, err
	}
	e.importing, options.table = options, target.Table
	if e.imports.Select != nil {
		ok, err := e.change(p)
		return &result{ok: ok}, err
	}
	job := e.s.srv.imports.begin(e.s, e.imports)
	options.job = job
	ok, err := e.change(p)
	if err != nil {
		err = e.withRemainingRows(err)
	}
	e.s.srv.imports.end(job, ok.Affected, err)
	if err != nil {
		return nil, err
	}
	return memoryResult(importJobRows(e.s, job.ID))
}

// checkEmpty returns an error if the table has rows.
func (e importInto) checkEmpty(t *schema.Table) error {
	txn, err := e.reads.Transaction(e.ctx)
	if err != nil {
		return err
	}
	found, err := e.hasRows(t, txn.Scan)
	if found {
		return sqlError(codePrecheck, "PreCheck failed: target table is not empty")
	}
	return err
}

// rangeScanner is the Scan method of a transaction or a snapshot.
type rangeScanner func(ctx context.Context, r kvclient.KeyRange, reverse bool) kvclient.Iterator

// hasRows reports whether scan finds a row in the table.
func (e importInto) hasRows(t *schema.Table, scan rangeScanner) (bool, error) {
	for _, id := range t.PhysicalIDs() {
		r := tablekey.RecordRange(id)
		rows := scan(e.ctx, kvclient.KeyRange{Start: r.Start, End: r.End}, false)
		_, _, found, err := rows.Next()
		rows.Close()
		if found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// withRemainingRows extends the error of a failed import if the table has committed rows. That can happen in a table that cannot be
// staged, which is loaded in batches. If the check itself fails, the import's error is the one to report.
func (e importInto) withRemainingRows(failure error) error {
	ts, err := e.s.srv.client.TS(e.ctx)
	if err != nil {
		return failure
	}
	if found, _ := e.hasRows(e.importing.table, e.s.srv.client.Snapshot(ts).Scan); !found {
		return failure
	}
	extended := *toSQLError(e.ctx, failure)
	extended.Message += "; the table keeps the rows of earlier batches or of other sessions: check them before you retry"
	return &extended
}

// codePrecheck is TiDB's ErrLoadDataPreCheckFailed.
const codePrecheck = 8173

// serverFile runs LOAD DATA without LOCAL, or IMPORT INTO from files. The gateway reads the files itself.
func (c change) serverFile(stmt *ast.LoadDataStmt) (res *dml.Result, err error) {
	files, done, err := c.findFiles(stmt.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errNoFile(redactedPath(stmt.Path))
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	if c.importing != nil {
		return c.importFiles(stmt, files)
	}
	if len(files) != 1 {
		return nil, errNoFile(redactedPath(stmt.Path))
	}
	in, err := files[0].Open()
	if err != nil {
		return nil, err
	}
	res, err = load.Run(c.ctx, c.env, stmt, in, load.Options{Staging: c.staging()})
	return res, errors.Join(err, in.Close())
}

func errNoFile(path string) error {
	return sqlError(mysql.ErrFileNotFound, "File '%s' not found", path)
}

var errNoServerFiles = sqlError(mysql.ErrOptionPreventsStatement,
	"Reading server files is disabled because secure-file-priv is not set: "+
		"use LOAD DATA LOCAL or `scree import` to read client files")

// importFiles detects the format and columns of the files, and loads their rows.
func (c change) importFiles(stmt *ast.LoadDataStmt, files []tabular.File) (*dml.Result, error) {
	t := c.importing.table
	target, destinations := importTarget(t, stmt.ColumnsAndUserVars)
	o := c.importing.readOptions
	target.EmptyIsNull = o.Target.EmptyIsNull
	o.Defaults = make(map[string]bool)
	generated := make(map[string]bool)
	for _, column := range t.Named() {
		name := strings.ToLower(column.Name)
		o.Defaults[name] = column.HasDefault && !column.DefaultNull || column.DefaultExpr != "" || column.DefaultGenerated != ""
		generated[name] = column.Generated != nil
		o.ExistingColumns = append(o.ExistingColumns, tabular.ExistingColumn{Name: column.Name, Comment: column.Comment})
	}
	running := c.s.groups.running.Load()
	o.Target, o.Read = target, func(n int) {
		c.importing.job.read(n)
		_ = running.Yield(c.ctx) // Yield fails only if the context ends, which also fails the read
	}
	found, err := tabular.Survey(c.ctx, files, o)
	if err != nil {
		return nil, sqlError(mysql.ErrUnknown, "%s", err)
	}
	for _, finding := range found.Warnings() {
		c.s.warn("Warning", mysql.ErrUnknown, finding)
	}
	own := *stmt
	own.ColumnsAndUserVars = nil
	for _, column := range found.Columns {
		dest := destinations[strings.ToLower(column.Name)]
		if generated[strings.ToLower(column.Name)] && (dest == nil || dest.UserVar == nil) {
			c.s.warn("Warning", mysql.ErrUnknown, "column "+column.Name+" was left out, because the table generates it")
		}
		if dest == nil { // Parquet and JSON files supply their own column names
			if len(stmt.ColumnsAndUserVars) > 0 && !generated[strings.ToLower(column.Name)] {
				c.s.warn("Warning", mysql.ErrUnknown, "column "+column.Name+" was loaded by its name, though the column list lacks it; "+
					"list @"+column.Name+" to leave it out")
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
	return c.loadThroughPipe(&own, found)
}

// loadThroughPipe runs LOAD DATA on the rows of from, which another goroutine converts and writes to a pipe.
func (c change) loadThroughPipe(stmt *ast.LoadDataStmt, from *tabular.Table) (*dml.Result, error) {
	in, out := io.Pipe()
	ctx, cancel := context.WithCancel(c.ctx)
	written := make(chan error, 1)
	go func() {
		err := from.Write(ctx, out, nil)
		out.CloseWithError(err) // a nil error signals EOF
		written <- err
	}()
	res, err := load.Run(c.ctx, c.env, stmt, in, load.Options{Staging: c.staging()})
	cancel()
	in.CloseWithError(io.ErrClosedPipe)
	if werr := <-written; err == nil && werr != nil {
		return nil, werr
	}
	return res, err
}
