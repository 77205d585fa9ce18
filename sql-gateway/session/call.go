package session

import (
	"cmp"
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// call runs a client's CALL statement. The values of OUT and INOUT parameters are assigned to user variables, or sent to the client
// if the argument is a parameter marker of the binary protocol.
func (e *execution) call(stmt *ast.CallStmt) (*result, error) {
	name := program.Name{DB: stmt.Procedure.Schema.O, Name: stmt.Procedure.FnName.O}
	args := make([]interpreter.Value, len(stmt.Procedure.Args))
	into, sent := make([]string, len(args)), make([]bool, len(args))
	e.assignResult()
	for i, x := range stmt.Procedure.Args {
		v, err := evaluator{e}.value(x)
		if err != nil {
			return nil, err
		}
		args[i] = interpreter.Value{Datum: v.val, Type: v.ft, Hex: convert.HexLiteral(x) != nil}
		switch x := x.(type) {
		case *ast.VariableExpr:
			if !x.IsSystem {
				into[i] = strings.ToLower(x.Name)
			}
		case *driver.ParamMarkerExpr:
			if sent[i] = e.using == nil; !sent[i] {
				into[i] = e.using[x.Order]
			}
		}
	}
	e.beforeNested = transaction.Mark{}                        // a failure of the procedure does not undo the whole CALL
	if !e.s.txn.MultiStatement() && e.s.txn.Current() != nil { // evaluating the arguments may have opened a transaction
		if err := e.s.txn.Commit(e.ctx); err != nil {
			return nil, err
		}
	}
	out, err := e.s.callProcedure(e.ctx, name, args, func(i int) bool { return into[i] != "" || sent[i] }, e.w)
	if err != nil {
		return nil, err
	}
	for i, v := range out {
		if v != nil && !sent[i] {
			e.s.setUserVar(into[i], newUserVar(v.Datum, v.Type))
			out[i] = nil
		}
	}
	if err := e.sendParams(stmt, out); err != nil {
		return nil, err
	}
	return &result{ok: wire.OK{Affected: uint64(max(e.s.rowCount, 0))}}, nil
}

// sendParams sends the values of the OUT parameters that a prepared CALL passed as parameter markers.
func (e *execution) sendParams(stmt *ast.CallStmt, out []*interpreter.Value) error {
	var cols []wire.Column
	b := column.Batch{Rows: 1}
	for i, v := range out {
		if v == nil {
			continue
		}
		build := column.NewBuilder(v.Type, 1)
		if err := v.AppendTo(build); err != nil {
			return err
		}
		r := e.s.gw.Catalog.Current().Routine(schema.ProcedureKind, cmp.Or(stmt.Procedure.Schema.O, e.s.db), stmt.Procedure.FnName.O)
		if r == nil || i >= len(r.Params) { // the procedure was dropped while it ran
			return nil
		}
		cols = append(cols, wire.Column{Name: r.Params[i].Name, OrigName: r.Params[i].Name, Type: v.Type})
		b.Cols = append(b.Cols, build.Array())
	}
	if cols == nil || !e.s.conn.Has(mysql.ClientPSMultiResults) { // only clients with this capability expect the values
		return nil
	}
	return e.w.OutParams(cols, b)
}

// Call implements interpreter.Host.
func (h *programHost) Call(ctx context.Context, c *program.Call, args []interpreter.Value) ([]*interpreter.Value, error) {
	return h.s.callProcedure(ctx, c.Name, args, func(i int) bool { return c.Out[i] != nil }, h.w)
}

// callProcedure runs a stored procedure. assignable reports whether the argument at an index can receive a value. The result has
// one element per parameter: the value for OUT and INOUT parameters, nil for the others.
func (s *Session) callProcedure(
	ctx context.Context, name program.Name, args []interpreter.Value, assignable func(int) bool, w *wire.Writer,
) ([]*interpreter.Value, error) {
	r, p, err := s.findRoutine(ctx, schema.ProcedureKind, name)
	if err != nil {
		return nil, err
	}
	if len(args) != len(p.Params) {
		return nil, mysql.NewErr(mysql.ErrSpWrongNoOfArgs, r.Kind, r.DB+"."+r.Name, len(p.Params), len(args))
	}
	for i, param := range p.Params {
		if param.In && args[i].Denied != nil {
			return nil, args[i].Denied
		}
		if param.Out && !assignable(i) {
			return nil, mysql.NewErr(mysql.ErrSpNotVarArg, i+1, r.DB+"."+r.Name)
		}
	}
	if err := s.enterRoutine(r); err != nil {
		return nil, err
	}
	defer s.leaveRoutine(r)
	f := &interpreter.Frame{Params: make([]interpreter.Value, len(args))}
	host := s.programHost(ctx, w, nil)
	host.routine = r.DB + "." + r.Name
	for i, param := range p.Params {
		f.Params[i].Type = param.Type
		if param.In {
			if f.Params[i], err = host.Convert(ctx, param.Variable, args[i]); err != nil {
				return nil, err
			}
		}
	}
	err = s.runAs(&r.Origin, r.DB, r.Security == "DEFINER", func() error {
		_, err := interpreter.Run(ctx, p, host, f)
		return err
	})
	if err != nil {
		return nil, err
	}
	out := make([]*interpreter.Value, len(args))
	for i, param := range p.Params {
		if param.Out {
			out[i] = &f.Params[i]
		}
	}
	return out, nil
}

// findRoutine returns a stored routine and its compiled program. It fails if the session's account may not execute the routine.
func (s *Session) findRoutine(ctx context.Context, kind string, name program.Name) (*schema.Routine, *program.Program, error) {
	if err := s.awaitCatalog(ctx, nil); err != nil {
		return nil, nil, err
	}
	db := cmp.Or(name.DB, s.db)
	if db == "" {
		return nil, nil, mysql.NewErr(mysql.ErrNoDB)
	}
	r := s.gw.Catalog.Current().Routine(kind, db, name.Name)
	if r == nil {
		return nil, nil, mysql.NewErr(mysql.ErrSpDoesNotExist, kind, db+"."+name.Name)
	}
	if !privilege.OnRoutine(s.access(), r, account.Execute) {
		return nil, nil, mysql.NewErr(mysql.ErrProcaccessDenied, "execute", s.account.User, s.account.Host, r.DB+"."+r.Name)
	}
	p, err := s.programs.compiled.Routine(r)
	return r, p, err
}

// enterRoutine records a call of r, and enforces max_sp_recursion_depth for procedures. Functions must not be recursive. After a
// successful call, the caller must call leaveRoutine.
func (s *Session) enterRoutine(r *schema.Routine) error {
	depth := s.programs.running[r.ID]
	switch limit := s.vars.Int("max_sp_recursion_depth"); {
	case depth > 0 && r.Kind == schema.FunctionKind:
		return mysql.NewErr(mysql.ErrSpNoRecursion)
	case int64(depth) > limit:
		return sqlerr.Errorf(mysql.ErrSpRecursionLimit,
			"Recursive limit %d (as set by the max_sp_recursion_depth variable) was exceeded for routine %s", limit, r.Name)
	}
	if s.programs.running == nil {
		s.programs.running = make(map[int64]int)
	}
	s.programs.running[r.ID]++
	return nil
}

func (s *Session) leaveRoutine(r *schema.Routine) { s.programs.running[r.ID]-- }
