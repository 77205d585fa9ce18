package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/files/tabular"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/load"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// IMPORT INTO fills an empty table. FROM SELECT it is an INSERT; from files it is a LOAD DATA whose rows come from package tabular, the reader of
// `scree import`, in the form that LOAD DATA takes without options.

// ServerFiles are the files that statements may read on this machine.
type ServerFiles interface {
	// Find gives the files that a path with wildcards in its last part names, in order.
	Find(path string) ([]tabular.File, error)
	// Dir is the directory that they are below; empty: there are none.
	Dir() string
}

// importStatement gives the statement that does the work of an IMPORT INTO.
func importStatement(stmt *ast.ImportIntoStmt) ast.StmtNode {
	if stmt.Select == nil {
		return &ast.LoadDataStmt{
			FileLocRef: ast.FileLocServerOrRemote, Path: stmt.Path, Table: stmt.Table,
			ColumnsAndUserVars: stmt.ColumnsAndUserVars, ColumnAssignments: stmt.ColumnAssignments,
		}
	}
	insert := &ast.InsertStmt{Table: &ast.TableRefsClause{TableRefs: &ast.Join{Left: &ast.TableSource{Source: stmt.Table}}}, Select: stmt.Select}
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
	for _, name := range options.idle {
		e.s.warn("Note", mysql.ErrUnknown, "The option "+name+" has no effect: Scree decides that by itself")
	}
	if err := e.checkEmpty(e.imports.Table); err != nil {
		return nil, err
	}
	e.importing = options
	if e.imports.Select != nil {
		ok, err := e.change(p)
		return &result{ok: ok}, err
	}
	job := e.s.srv.imports.begin(e.s, e.imports)
	options.job = job
	ok, err := e.change(p)
	e.s.srv.imports.end(job, ok.Affected, err)
	if err != nil {
		return nil, err
	}
	return memoryResult(importJobRows(e.s, job.ID))
}

// checkEmpty refuses a table that has rows.
func (e importInto) checkEmpty(name *ast.TableName) error {
	t, err := tables{e.execution}.Table(name.Schema.L, name.Name.L)
	if err != nil {
		return err
	}
	txn, err := e.transaction(e.ctx)
	if err != nil {
		return err
	}
	for _, id := range t.PhysicalIDs() {
		r := tablekey.RecordRange(id)
		rows := txn.Scan(e.ctx, kvclient.KeyRange{Start: r.Start, End: r.End}, false)
		_, _, found, err := rows.Next()
		rows.Close()
		if err != nil {
			return err
		}
		if found {
			return sqlError(codePrecheck, "PreCheck failed: target table is not empty")
		}
	}
	return nil
}

// codePrecheck is TiDB's ErrLoadDataPreCheckFailed.
const codePrecheck = 8173

// serverFile runs a LOAD DATA of files that the gateway reads itself.
func (c change) serverFile(stmt *ast.LoadDataStmt) (res *dml.Result, err error) {
	files, done, err := c.findFiles(stmt.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errNoFile(shownPath(stmt.Path))
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	if c.importing != nil {
		return c.importFiles(stmt, files)
	}
	if len(files) != 1 {
		return nil, errNoFile(shownPath(stmt.Path))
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

var errNoServerFiles = sqlError(mysql.ErrOptionPreventsStatement, "The server reads no files of its own, as secure-file-priv names no directory: "+
	"LOAD DATA LOCAL and `scree import` read the client's")

// importFiles finds out what the files hold, and loads that.
func (c change) importFiles(stmt *ast.LoadDataStmt, files []tabular.File) (*dml.Result, error) {
	t, err := tables{c.execution}.Table(stmt.Table.Schema.L, stmt.Table.Name.L)
	if err != nil {
		return nil, err
	}
	target, places := importTarget(t, stmt.ColumnsAndUserVars)
	o := c.importing.reading
	target.Skip, target.Escapes = o.Target.Skip, o.Target.Escapes
	running := c.s.groups.running.Load()
	o.Target, o.Read = target, func(n int) {
		c.importing.job.read(n)
		_ = running.Yield(c.ctx) // it fails with the context, as reading will
	}
	found, err := tabular.Survey(c.ctx, files, o)
	if err != nil {
		return nil, sqlError(mysql.ErrUnknown, "%s", err)
	}
	own := *stmt
	own.ColumnsAndUserVars = nil
	for _, column := range found.Columns {
		place := places[strings.ToLower(column.Name)]
		if place == nil { // a Parquet file or JSON has names of its own
			place = &ast.ColumnNameOrUserVar{ColumnName: &ast.ColumnName{Name: ast.NewCIStr(column.Name)}}
		}
		own.ColumnsAndUserVars = append(own.ColumnsAndUserVars, place)
	}
	utf8 := "utf8mb4"
	own.Charset = &utf8
	return c.pipe(&own, found)
}

// pipe loads the rows while they are read.
func (c change) pipe(stmt *ast.LoadDataStmt, from *tabular.Table) (*dml.Result, error) {
	in, out := io.Pipe()
	ctx, cancel := context.WithCancel(c.ctx)
	written := make(chan error, 1)
	go func() {
		err := from.Write(ctx, out, nil)
		out.CloseWithError(err) // nil is the end of the file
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

// importTarget says which columns the cells of a record are for, and what LOAD DATA calls them by their names there.
func importTarget(t *schema.Table, list []*ast.ColumnNameOrUserVar) (*tabular.Target, map[string]*ast.ColumnNameOrUserVar) {
	target, places := new(tabular.Target), make(map[string]*ast.ColumnNameOrUserVar)
	if len(list) == 0 {
		for _, i := range t.Listed() {
			if c := t.Columns[i]; c.Generated == nil {
				list = append(list, &ast.ColumnNameOrUserVar{ColumnName: &ast.ColumnName{Name: ast.NewCIStr(c.Name)}})
			}
		}
	}
	for i, place := range list {
		name, text := "", true
		if place.ColumnName == nil {
			name = fmt.Sprintf("@%d", i+1)
		} else {
			name = place.ColumnName.Name.O
			for _, c := range t.Named() {
				if strings.EqualFold(c.Name, name) {
					text = c.IsString()
				}
			}
		}
		target.Columns = append(target.Columns, tabular.TargetColumn{Name: name, Text: text})
		places[strings.ToLower(name)] = place
	}
	return target, places
}
