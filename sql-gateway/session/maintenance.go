package session

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/exec/maintenance"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// tableMaintenance runs ANALYZE, CHECK, CHECKSUM, OPTIMIZE and REPAIR TABLE.
type tableMaintenance struct{ *execution }

var _ maintenance.Session = tableMaintenance{}

// run executes the statement. As in MySQL, all of them except CHECKSUM TABLE commit the open transaction first.
func (e tableMaintenance) run() (*result, error) {
	names, use := maintenance.Tables(e.node)
	for _, name := range names { // a refused statement neither commits nor processes its first tables
		if _, err := e.planContext().AuthorizeTable(name, use); err != nil {
			return nil, err
		}
	}
	if stmt, ok := e.node.(*ast.AnalyzeTableStmt); ok {
		if err := e.checkAnalyze(stmt); err != nil {
			return nil, err
		}
	}
	t, _ := e.node.(*dialect.TableStmt)
	if t == nil || t.Op != "checksum" {
		if err := e.s.txn.Commit(e.ctx); err != nil {
			return nil, err
		}
	}
	if t != nil && (t.Op == "optimize" || t.Op == "repair") { // they wait for LOCK INSTANCE FOR BACKUP, as in MySQL
		release, err := e.shareInstance()
		if err != nil {
			return nil, err
		}
		defer release()
	}
	return resultOrError(maintenance.Run(e.ctx, e, e.node))
}

// Table implements maintenance.Session.
func (e tableMaintenance) Table(name *ast.TableName) (*schema.Table, error) {
	c := e.planContext()
	if _, admin := e.node.(*ast.AdminStmt); admin { // it requires SUPER instead
		c.Authorizer = trustedTables{statementAuthorizer{e.execution}}
	}
	_, use := maintenance.Tables(e.node)
	g, err := c.Table(name, use)
	if err != nil {
		return nil, err
	}
	return g.Table, nil
}

// resolvedTable is the schema of an internal query of def, whose name is not looked up again.
type resolvedTable struct {
	tables
	def *schema.Table
}

// Table implements bind.Schema.
func (t resolvedTable) Table(db, name string) (*schema.Table, error) {
	if db == t.def.DB && name == t.def.Name {
		return t.def, nil
	}
	return t.tables.Table(db, name)
}

// Row implements maintenance.Session.
func (e tableMaintenance) Row(ctx context.Context, t *schema.Table, query string) ([]string, error) {
	node, err := e.s.parseNode(query)
	if err != nil {
		return nil, err
	}
	hints := e.s.applyHints(ctx, &statement{node: node})
	defer hints.restore()
	with := e.planContext()
	with.LocksReads = false // it locks at most its ranges
	with.Files = new(bind.UnopenedFiles)
	with.Schema, with.Authorizer = resolvedTable{tables{e.execution}, t}, trustedTables{statementAuthorizer{e.execution}}
	p, err := e.optimize(with, node)
	if err != nil {
		return nil, err
	}
	res := &result{columns: p.columns}
	if stmt, ok := e.node.(*dialect.TableStmt); ok && stmt.Op == "checksum" && with.RangeLocks && e.s.txn.LocksReads() {
		res, err = e.lockingRead(p)
		e.txn.EndStatement() // all rows have been read
	} else {
		res.rows, err = p.open(e.execution)
	}
	if err != nil {
		return nil, err
	}
	row, err := onlyRow(ctx, res)
	texts := make([]string, len(row))
	for i, d := range row {
		texts[i] = string(d.AppendText(nil, p.columns[i].Type))
	}
	return texts, err
}

// Env implements maintenance.Session.
func (e tableMaintenance) Env(ctx context.Context) (*dml.Env, error) {
	txn, err := e.reads.Transaction(ctx)
	if err != nil {
		return nil, err
	}
	return &dml.Env{Plan: e.planContext(), Runtime: &e.reads, Txn: txn.Txn}, nil
}

// Analyze implements maintenance.Session.
func (e tableMaintenance) Analyze(ctx context.Context, t *schema.Table) error {
	s := e.s
	err := maintenance.Analyzer{
		Client: s.gw.Client, Catalog: s.gw.Catalog, Plan: e.planContext(), Control: s.resourceControl,
		Concurrency: int(s.vars.At(sysvar.TiDBDistSQLScanConcurrency).Int),
	}.Analyze(ctx, t)
	if err != nil {
		return err
	}
	return s.txn.Commit(ctx)
}

// Warn implements maintenance.Session.
func (e tableMaintenance) Warn(err error) {
	known := clienterr.Of(e.ctx, err)
	e.s.warn("Error", known.Code, known.Message)
}

// split runs SPLIT TABLE.
func (e *execution) split(stmt *ast.SplitRegionStmt) (*result, error) {
	return resultOrError(maintenance.Split{
		Client: e.s.gw.Client, Placement: e.s.gw.Placement.Driver, Plan: e.unlockedContext(), Vars: e.s.vars,
		Eval: evaluator{e}.Eval,
	}.Run(e.ctx, stmt))
}

// checkAnalyze rejects the unsupported forms of ANALYZE TABLE.
func (e *execution) checkAnalyze(stmt *ast.AnalyzeTableStmt) error {
	if stmt.HistogramOperation != ast.HistogramOperationNop {
		return sqlerr.NotSupported("this form of ANALYZE TABLE")
	}
	if len(stmt.AnalyzeOpts) > 0 || len(stmt.IndexNames) > 0 || stmt.IndexFlag || stmt.Incremental ||
		stmt.ColumnChoice == ast.ColumnList || stmt.ColumnChoice == ast.PredicateColumns {
		e.s.warn("Warning", schema.CodeNoEffect,
			"ANALYZE TABLE looks at all columns and indexes in one way: its options have no effect in Scree")
	}
	return e.s.txn.CheckSnapshot()
}
