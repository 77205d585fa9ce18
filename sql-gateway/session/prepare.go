package session

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/exec/maintenance"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/paramtype"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// prepared is a prepared statement, of the protocol or of PREPARE.
type prepared struct {
	s       *Session
	node    ast.StmtNode // nil between executions, if another session has prepared the same text
	from    *description // what that session has learned of it; nil: there was none
	text    string
	db      string   // the current database at the time of preparation
	into    []string // see statement.into
	markers int      // ? in the text
	limits  []int    // see limitParams
	columns []wire.Column
	places  []*tipb.FieldType // see ParamTypes
	digest  *insight.Digest
	kept    planCache
}

var _ wire.Statement = (*prepared)(nil)

// Prepare implements wire.Session.
func (s *Session) Prepare(ctx context.Context, text string) (wire.Statement, error) {
	if err := s.admitText(ctx, text, true); err != nil {
		return nil, err
	}
	var p *prepared
	err := executor.Guarded(func() (err error) {
		p, err = s.prepare(ctx, s.fromClient(text))
		return err
	})
	if err != nil {
		return nil, s.refuse(ctx, err)
	}
	return p, nil
}

func (s *Session) prepare(ctx context.Context, text string) (*prepared, error) {
	s.gw.Catalog.AwaitEpochBriefly(ctx) // each execution is authorized again
	text = s.skipLaterComments(text)
	key := planKey{text, s.parseSettings()}
	if d := s.gw.descriptions.get(key); d != nil && d.validFor(ctx, s) {
		return d.prepared(s, key), nil
	}
	node, err := s.parseNode(text)
	if isNotOneStatement(err) {
		return nil, sqlerr.Errorf(mysql.ErrParse, "Can not prepare multiple statements")
	}
	if err != nil {
		return nil, err
	}
	switch node.(type) {
	case *ast.PrepareStmt, *ast.ExecuteStmt, *ast.DeallocateStmt, *ast.LoadDataStmt:
		return nil, mysql.NewErr(mysql.ErrUnsupportedPs)
	}
	st := newStatement(node)
	p := &prepared{s: s, node: st.tree(), text: text, into: st.into, digest: s.gw.Insight.Digest(text, s.parser.mode)}
	p.db, p.kept.key, p.markers = s.db, key, astutil.NumberMarkers(p.node)
	if p.markers > math.MaxUint16 {
		return nil, mysql.NewErr(mysql.ErrPsManyParam)
	}
	p.limits = limitParams(p.node)
	return p, p.describe(ctx)
}

// describe finds the columns of the statement's result, with NULLs for the parameters. What cannot be planned so is described at execution;
// what names unknown or forbidden tables or columns fails now.
func (p *prepared) describe(ctx context.Context) error {
	st, by := p.with(placeholders(p.markers, p.limits)), p.s.authContext()
	if err := p.s.checkPrivileges(st); err != nil {
		return err
	}
	e := p.s.newExecution(ctx, st, new(measurement), nil, 1)
	if err := bind.ResolveChange(e.unlockedContext(), e.node); failsPreparation(ctx, err) {
		return err
	}
	columns, reusable, err := e.describe()
	p.places = p.inferPlaces(ctx)
	if !p.s.txn.Underway() {
		p.s.txn.Rollback()
	}
	if failsPreparation(ctx, err) {
		return err
	} else if err != nil {
		return nil
	}
	if p.into == nil && st.exports == nil {
		p.columns = columns
	}
	p.share(by, reusable)
	return nil
}

// failsPreparation reports whether err, which may be nil, does not depend on the values of parameters. Others are left to
// the execution.
func failsPreparation(ctx context.Context, err error) bool {
	code := clienterr.Code(ctx, err)
	return err != nil && (clienterr.IsRefusal(code) || slices.Contains([]uint16{
		mysql.ErrNoSuchTable, mysql.ErrBadField, mysql.ErrBadDB, mysql.ErrNoDB, mysql.ErrNonUniq, mysql.ErrUnknownTable,
		mysql.ErrFieldSpecifiedTwice, mysql.ErrWrongValueCountOnRow,
	}, code))
}

// describe gives the columns of the statement's result without executing it, nil where it has none, and the plan that they come of if
// other sessions can use it.
func (e *execution) describe() ([]wire.Column, *planner.Reusable, error) {
	c := e.planContext()
	c.AsOf = c.AsOf || mayContainAsOf(e.text) // what time that is shows at execution; until then the present has to do
	var (
		columns []wire.Column
		err     error
	)
	if e.returns != nil {
		fields, _, err := bind.Returning(c, e.syntax().(*ast.InsertStmt), e.returns)
		return wireColumns(fields), nil, err
	}
	switch stmt := e.node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt:
		p, err := e.optimize(c, stmt)
		if err != nil {
			return nil, nil, err
		}
		return p.columns, p.reusable, nil
	case *ast.ShowStmt:
		var fields []logical.Field
		fields, err = show.Fields(source{e}, stmt)
		columns = wireColumns(fields)
	case *dialect.TableStmt, *ast.AnalyzeTableStmt:
		columns = wireColumns(maintenance.Fields(stmt))
	case *ast.AdminStmt:
		columns = wireColumns(show.AdminFields(stmt))
		if res := maintenance.AdminResult(stmt); res != nil {
			columns = wireColumns(res.Fields)
		}
	case *ast.AddQueryWatchStmt:
		columns = wireColumns(watchAddResult().Fields)
	case *dialect.BackupStmt:
		columns = wireColumns(show.BackupResult(stmt.Kind).Fields)
	case *ast.ExplainStmt:
		columns, err = e.describeExplain(c, stmt)
	}
	return columns, nil, err
}

// placeholders are parameters to plan with: NULLs, and numbers for the counts of rows, which take nothing else.
func placeholders(markers int, limits []int) []wire.Param {
	params := make([]wire.Param, markers)
	for i := range params {
		params[i].Type = untypedNull
	}
	for _, i := range limits {
		params[i] = intParam(1)
	}
	return params
}

var untypedNull = &tipb.FieldType{Tp: column.TypeNull}

func intParam(n int64) wire.Param {
	return wire.Param{Value: datum.NewInt64(n), Type: &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagBinary, Charset: "binary", Collate: -63}}
}

// limitParams are the parameters that count rows: in LIMIT clauses, in ROWS frames, and in window functions such as NTILE.
func limitParams(stmt ast.StmtNode) []int {
	var out []int
	add := func(count ast.Node) {
		astutil.Each(count, func(m *driver.ParamMarkerExpr) { out = append(out, m.Order) })
	}
	astutil.Each(stmt, func(n ast.Node) {
		switch n := n.(type) {
		case *ast.Limit:
			add(n)
		case *ast.FrameClause:
			if n.Type == ast.Rows {
				add(n)
			}
		case *ast.WindowFuncExpr:
			if count := bind.WindowCount(n); count != nil {
				add(count)
			}
		}
	})
	return out
}

// with is the statement with values for its markers.
func (p *prepared) with(params []wire.Param) *statement { return p.fill(new(statement), params) }

// fill is with in the memory of st.
func (p *prepared) fill(st *statement, params []wire.Param) *statement {
	*st = statement{text: p.text, into: p.into, params: params, digest: p.digest, cache: &p.kept, prepared: true}
	st.setTree(p.node)
	return st
}

// forClient is fill for an execution by the client, who may have changed the current database or SET NAMES since the preparation.
func (p *prepared) forClient(st *statement, params []wire.Param) *statement {
	p.fill(st, params)
	st.collation = p.kept.key.collation
	switch p.node.(type) {
	case *ast.UseStmt, *ast.DropDatabaseStmt: // these act on the session's current database
	default:
		st.db = &p.db
	}
	return st
}

// NumParams implements wire.Statement.
func (p *prepared) NumParams() int { return p.markers }

// Columns implements wire.Statement.
func (p *prepared) Columns() []wire.Column { return p.columns }

// Execute implements wire.Statement.
func (p *prepared) Execute(ctx context.Context, params []wire.Param, w *wire.Writer) error {
	p.paramsFromClient(params)
	for _, i := range p.limits {
		// Clients without types of their own, such as JavaScript's, send numbers as text.
		if params[i].Value.Kind() == datum.Bytes {
			if n, err := strconv.ParseInt(string(params[i].Value.Bytes()), 10, 64); err == nil {
				params[i] = intParam(n)
			}
		}
	}
	if err := p.parse(); err != nil {
		return p.s.refuse(ctx, err)
	}
	err := p.s.execute(ctx, p.forClient(&p.s.executing, params), w)
	p.s.executing = statement{}
	p.releaseTree()
	return err
}

// Close implements wire.Statement.
func (p *prepared) Close() {}

// resolve gives the statement that is to be executed: for EXECUTE the prepared one that it names, with its values.
func (s *Session) resolve(st *statement) (*statement, error) {
	stmt, ok := st.node.(*ast.ExecuteStmt)
	if !ok {
		return st, nil
	}
	p, err := s.findPrepared(stmt.Name, "EXECUTE")
	if err != nil {
		return st, err
	}
	if len(stmt.UsingVars) != p.markers {
		return st, mysql.NewErr(mysql.ErrWrongArguments, "EXECUTE")
	}
	params, using := make([]wire.Param, p.markers), make([]string, p.markers)
	for i, x := range stmt.UsingVars {
		using[i] = strings.ToLower(x.(*ast.VariableExpr).Name)
		v := s.userVar(using[i])
		if v.ft == nil {
			v.ft = untypedNull
		}
		params[i] = inCharsetOf(p.kept.key.collation, wire.Param{Value: v.val, Type: v.ft})
	}
	if err := p.parse(); err != nil {
		return st, err
	}
	executed := p.forClient(new(statement), params)
	executed.using, executed.byProgram = using, st.inProgram
	return executed, nil
}

func (s *Session) findPrepared(name, command string) (*prepared, error) {
	p := s.prepared[compat.FoldName(name)]
	if p == nil {
		return nil, mysql.NewErr(mysql.ErrUnknownStmtHandler, name, command)
	}
	return p, nil
}

// ParamTypes implements wire.Statement. Each parameter has the type of its place, if that has one. Some drivers convert their
// values to these types; the statement accepts any type.
func (p *prepared) ParamTypes() []*tipb.FieldType { return p.places }

func (p *prepared) inferPlaces(ctx context.Context) []*tipb.FieldType {
	types := make([]*tipb.FieldType, p.markers)
	if p.markers == 0 {
		return types
	}
	e := p.s.newExecution(ctx, p.with(placeholders(p.markers, p.limits)), new(measurement), nil, 1)
	c := e.unlockedContext()
	c.AsOf, c.Files = c.AsOf || mayContainAsOf(p.text), statementFiles{e}
	_ = executor.Guarded(func() error {
		paramtype.Infer(c, p.node)
		return nil
	})
	for i := range types {
		types[i] = c.PlaceType(i)
	}
	for _, i := range p.limits {
		types[i] = intParam(0).Type
	}
	return types
}
