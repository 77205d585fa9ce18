package session

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// Codes of TiDB for statements that are run in batches.
const (
	codeBatchContext = 8143
	batchStatement   = "BATCH ... LIMIT"
)

// batchDML is BATCH ON column LIMIT n: a change that is made in one transaction after another, each of the rows between two values of the column,
// about n of them. What is done when one fails stays done.
type batchDML struct{ *execution }

func (e batchDML) run(stmt *ast.NonTransactionalDMLStmt) (*result, error) {
	s := e.s
	switch {
	case s.txn.MultiStatement():
		return nil, sqlError(codeBatchContext, "non-transactional DML can only run in auto-commit mode")
	case stmt.DryRun != ast.NoDryRun:
		return nil, errNotSupported(batchStatement + " DRY RUN")
	case stmt.Limit == 0:
		return nil, sqlError(codeBatchContext, "Non-transactional DML, batch size should be positive")
	case len(e.params) > 0:
		return nil, errNotSupported(batchStatement + " with parameters")
	}
	s.txn.Rollback() // the one of the statement itself
	e.txn = nil
	key, ft, err := e.column(stmt)
	if err != nil {
		return nil, err
	}
	jobs, affected := 0, uint64(0)
	job := func(bounds string, params ...wire.Param) error {
		change, err := e.between(stmt.DMLStmt, bounds)
		if err != nil {
			return err
		}
		_, n, err := e.s.runOwn(e.ctx, change, params...)
		if err != nil {
			return fmt.Errorf("job %d, after %d rows of others: %w", jobs+1, affected, err)
		}
		jobs, affected = jobs+1, affected+n
		return nil
	}
	if ft.Flag&column.FlagNotNull == 0 {
		if err := job(key + " IS NULL"); err != nil {
			return nil, err
		}
	}
	above, from := key+" IS NOT NULL", []wire.Param(nil)
	for {
		end, err := e.end(stmt, key, above, from)
		if err != nil {
			return nil, err
		}
		if end == nil {
			err = job(above, from...)
		} else {
			to := wire.Param{Value: *end, Type: ft}
			err = job(above+" AND "+key+" <= ?", append(from[:len(from):len(from)], to)...)
			above, from = key+" > ?", []wire.Param{to}
		}
		if err != nil {
			return nil, err
		}
		if end == nil {
			break
		}
	}
	e.m.affected = affected
	t := show.NewResult("number of jobs", "job status")
	t.Add(fmt.Sprint(jobs), "all succeeded")
	return memoryResult(t)
}

// column is what the rows are told apart by: that which the statement names, else the first of their keys.
func (e batchDML) column(stmt *ast.NonTransactionalDMLStmt) (name string, ft *tipb.FieldType, err error) {
	refs, ok := stmt.DMLStmt.TableRefsJoin()
	if !ok || refs.Right != nil {
		return "", nil, errNotSupported(batchStatement + " with several tables")
	}
	source, ok := refs.Left.(*ast.TableSource)
	if !ok {
		return "", nil, errNotSupported(batchStatement + " with several tables")
	}
	table, ok := source.Source.(*ast.TableName)
	if !ok {
		return "", nil, errNotSupported(batchStatement + " with a derived table")
	}
	def, err := e.s.srv.catalog.Current().Table(cmp.Or(table.Schema.O, e.s.db), table.Name.O)
	if err != nil {
		return "", nil, err
	}
	alias := cmp.Or(source.AsName.O, table.Name.O)
	var col *schema.Column
	switch handles := def.HandleColumns(); {
	case stmt.ShardColumn != nil && !strings.EqualFold(stmt.ShardColumn.Name.O, planner.RowIDName):
		if col = def.Column(stmt.ShardColumn.Name.L); col == nil {
			return "", nil, errCode(mysql.ErrBadField, stmt.ShardColumn.Name.O, "batch clause")
		}
	case len(handles) > 0:
		col = def.Columns[handles[0]]
	default:
		return sqlquote.Identifier(alias) + "." + planner.RowIDName, &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagNotNull}, nil
	}
	return sqlquote.Identifier(alias) + "." + sqlquote.Identifier(col.Name), col.Type, nil
}

// end is the value up to which there are as many rows as a batch has; nil: there are fewer.
func (e batchDML) end(stmt *ast.NonTransactionalDMLStmt, key, above string, from []wire.Param) (*datum.Datum, error) {
	find, err := e.s.prepareOwn(fmt.Sprintf("SELECT %s FROM DUAL WHERE %s ORDER BY %s LIMIT %d, 1", key, above, key, stmt.Limit-1))
	if err != nil {
		return nil, err
	}
	refs, _ := stmt.DMLStmt.TableRefsJoin()
	query := *find.node.(*ast.SelectStmt)
	query.From = &ast.TableRefsClause{TableRefs: refs}
	query.Where = bothHold(stmt.DMLStmt.WhereExpr(), query.Where)
	find.node = &query
	rows, _, err := e.s.runOwn(e.ctx, find, from...)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return &rows[0][0], nil
}

// between is the change for the rows for which a condition holds, too.
func (e batchDML) between(dml ast.StmtNode, bounds string) (*ownStatement, error) {
	cond, err := e.s.prepareOwn("SELECT 1 FROM DUAL WHERE " + bounds)
	if err != nil {
		return nil, err
	}
	where := cond.node.(*ast.SelectStmt).Where
	switch stmt := dml.(type) { // the tree is the statement's, which may be run again
	case *ast.DeleteStmt:
		c := *stmt
		c.Where, dml = bothHold(c.Where, where), &c
	case *ast.UpdateStmt:
		c := *stmt
		c.Where, dml = bothHold(c.Where, where), &c
	case *ast.InsertStmt:
		c := *stmt
		query := *c.Select.(*ast.SelectStmt) // as TableRefsJoin has checked
		query.Where = bothHold(query.Where, where)
		c.Select, dml = &query, &c
	}
	return &ownStatement{e.s, &statement{node: dml, text: e.text}}, nil
}

func bothHold(a, b ast.ExprNode) ast.ExprNode {
	if a == nil {
		return b
	}
	return &ast.BinaryOperationExpr{Op: opcode.LogicAnd, L: &ast.ParenthesesExpr{Expr: a}, R: &ast.ParenthesesExpr{Expr: b}}
}
