// Package batchdml runs non-transactional DML (BATCH ON column LIMIT n). It divides the rows into ranges of about n rows by the
// shard column, and runs the statement on each range in its own transaction. If a batch fails, the earlier batches stay
// committed.
package batchdml

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

const (
	// codeBatchContext is TiDB's error code for non-transactional DML that cannot run as requested.
	codeBatchContext = 8143
	batchStatement   = "BATCH ... LIMIT"
)

// Runner runs one statement in a session that has no open transaction.
type Runner struct {
	// Plan resolves the statement's table. It must take no locks.
	Plan *bind.Context
	// Parse parses a statement and numbers its parameter markers.
	Parse func(text string) (ast.StmtNode, error)
	// Execute authorizes a statement and runs it in its own transaction. It returns the rows of a query, or the number of rows that
	// DML affected.
	Execute func(node ast.StmtNode, params ...wire.Param) (rows [][]datum.Datum, affected uint64, err error)
}

// Check returns an error if a statement cannot run. inTransaction reports whether the session is outside autocommit mode.
func Check(stmt *ast.NonTransactionalDMLStmt, inTransaction, hasParams bool) error {
	switch {
	case inTransaction:
		return sqlerr.Errorf(codeBatchContext, "non-transactional DML can only run in auto-commit mode")
	case stmt.DryRun != ast.NoDryRun:
		return sqlerr.NotSupported(batchStatement + " DRY RUN")
	case stmt.Limit == 0:
		return sqlerr.Errorf(codeBatchContext, "Non-transactional DML, batch size should be positive")
	case hasParams:
		return sqlerr.NotSupported(batchStatement + " with parameters")
	}
	return nil
}

// Run runs a statement that has passed Check. It returns the numbers of batches and of affected rows.
func (r Runner) Run(stmt *ast.NonTransactionalDMLStmt) (jobs int, affected uint64, err error) {
	key, ft, err := r.shardColumn(stmt)
	if err != nil {
		return 0, 0, err
	}
	job := func(bounds string, params ...wire.Param) error {
		change, err := r.restrict(stmt.DMLStmt, bounds)
		if err != nil {
			return err
		}
		_, n, err := r.Execute(change, params...)
		if err != nil {
			return fmt.Errorf("job %d failed after earlier jobs affected %d rows: %w", jobs+1, affected, err)
		}
		jobs, affected = jobs+1, affected+n
		return nil
	}
	if ft.Flag&column.FlagNotNull == 0 {
		if err := job(key + " IS NULL"); err != nil {
			return 0, 0, err
		}
	}
	above, from := key+" IS NOT NULL", []wire.Param(nil)
	for {
		end, err := r.batchEnd(stmt, key, above, from)
		if err != nil {
			return 0, 0, err
		}
		if end == nil {
			err = job(above, from...)
			return jobs, affected, err
		}
		to := wire.Param{Value: *end, Type: ft}
		if err := job(above+" AND "+key+" <= ?", append(from[:len(from):len(from)], to)...); err != nil {
			return 0, 0, err
		}
		above, from = key+" > ?", []wire.Param{to}
	}
}

// shardColumn returns the qualified name and the type of the column that divides the rows into batches. It is the column that the
// statement names, or else the first column of the record key.
func (r Runner) shardColumn(stmt *ast.NonTransactionalDMLStmt) (name string, ft *tipb.FieldType, err error) {
	refs, ok := stmt.DMLStmt.TableRefsJoin()
	if !ok || refs.Right != nil {
		return "", nil, sqlerr.NotSupported(batchStatement + " with several tables")
	}
	source, ok := refs.Left.(*ast.TableSource)
	if !ok {
		return "", nil, sqlerr.NotSupported(batchStatement + " with several tables")
	}
	table, ok := source.Source.(*ast.TableName)
	if !ok {
		return "", nil, sqlerr.NotSupported(batchStatement + " with a derived table")
	}
	g, err := r.Plan.Table(table, privilege.Use{Need: account.Select})
	if err != nil {
		return "", nil, err
	}
	def, alias := g.Table, cmp.Or(source.AsName.O, table.Name.O)
	var col *schema.Column
	switch handles := def.HandleColumns(); {
	case stmt.ShardColumn != nil && !strings.EqualFold(stmt.ShardColumn.Name.O, bind.RowIDName):
		if col = def.Column(stmt.ShardColumn.Name.L); col == nil {
			return "", nil, mysql.NewErr(mysql.ErrBadField, stmt.ShardColumn.Name.O, "batch clause")
		}
	case len(handles) > 0:
		col = def.Columns[handles[0]]
	default:
		rowID := &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagNotNull}
		return sqlquote.Identifier(alias) + "." + bind.RowIDName, rowID, nil
	}
	return sqlquote.Identifier(alias) + "." + sqlquote.Identifier(col.Name), col.Type, nil
}

// batchEnd returns the inclusive upper bound of the next batch, whose lower bound is the condition above with the parameters from.
// It returns nil if the remaining rows do not fill a batch.
func (r Runner) batchEnd(stmt *ast.NonTransactionalDMLStmt, key, above string, from []wire.Param) (*datum.Datum, error) {
	text := fmt.Sprintf("SELECT %s FROM DUAL WHERE %s ORDER BY %s LIMIT %d, 1", key, above, key, stmt.Limit-1)
	find, err := r.Parse(text)
	if err != nil {
		return nil, err
	}
	refs, _ := stmt.DMLStmt.TableRefsJoin()
	query := *find.(*ast.SelectStmt)
	query.From = &ast.TableRefsClause{TableRefs: refs}
	query.Where = astutil.And(stmt.DMLStmt.WhereExpr(), query.Where)
	rows, _, err := r.Execute(&query, from...)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return &rows[0][0], nil
}

// restrict returns a copy of dml with the condition bounds added to its WHERE clause.
func (r Runner) restrict(dml ast.StmtNode, bounds string) (ast.StmtNode, error) {
	cond, err := r.Parse("SELECT 1 FROM DUAL WHERE " + bounds)
	if err != nil {
		return nil, err
	}
	where := cond.(*ast.SelectStmt).Where
	switch stmt := dml.(type) { // copy the nodes: the original tree may be executed again
	case *ast.DeleteStmt:
		c := *stmt
		c.Where, dml = astutil.And(c.Where, where), &c
	case *ast.UpdateStmt:
		c := *stmt
		c.Where, dml = astutil.And(c.Where, where), &c
	case *ast.InsertStmt:
		c := *stmt
		query := *c.Select.(*ast.SelectStmt) // TableRefsJoin has checked the type
		query.Where = astutil.And(query.Where, where)
		c.Select, dml = &query, &c
	}
	return dml, nil
}
