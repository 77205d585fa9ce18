package session

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

var (
	_ planner.StoredFuncs = functions{}
	_ expr.StoredFuncs    = functions{}
)

// StoredFunc implements planner.StoredFuncs.
func (f functions) StoredFunc(db, name string) (full string, returns *tipb.FieldType, err error) {
	r, _, err := f.e.s.findRoutine(schema.FunctionKind, program.Name{DB: db, Name: name})
	if err != nil {
		return "", nil, err
	}
	return r.DB + "." + r.Name, r.Returns, nil
}

// CallStored implements expr.StoredFuncs.
func (f functions) CallStored(name string, args []datum.Datum, types []*tipb.FieldType) (datum.Datum, *tipb.FieldType, error) {
	s, ctx := f.e.s, f.e.ctx
	name, definer := scalar.CalledFunction(name)
	if definer != "" {
		defer statementAuthorizer(f).ActAs(definer)()
	}
	db, name, _ := strings.Cut(name, ".")
	r, p, err := s.findRoutine(schema.FunctionKind, program.Name{DB: db, Name: name})
	if err != nil {
		return datum.Datum{}, nil, err
	}
	if len(args) != len(p.Params) {
		return datum.Datum{}, nil, errCode(mysql.ErrSpWrongNoOfArgs, r.Kind, r.DB+"."+r.Name, len(p.Params), len(args))
	}
	if err := s.enterRoutine(r); err != nil {
		return datum.Datum{}, nil, err
	}
	defer s.leaveRoutine(r)
	frame := &interpreter.Frame{Params: make([]interpreter.Value, len(args))}
	host := s.programHost(ctx, nil, f.e)
	for i, param := range p.Params {
		if frame.Params[i], err = host.Convert(ctx, param.Variable, interpreter.Value{Datum: args[i], Type: types[i]}); err != nil {
			return datum.Datum{}, nil, err
		}
	}
	leave := triggerRunner(f).enter("function")
	defer leave()
	var out interpreter.Value
	callerMode := s.parser.mode
	err = s.runAs(&r.Origin, r.DB, r.Security == "DEFINER", func() (err error) {
		if s.parser.mode != callerMode {
			host = s.programHost(ctx, nil, f.e)
		}
		out, err = interpreter.Run(ctx, p, host, frame)
		return err
	})
	if err != nil && ctx.Err() != nil {
		err = errors.Join(ctx.Err(), err)
	}
	return out.Datum, r.Returns, err
}

// functionReads implements dml.Env.FunctionReads. It assumes that views and tables with triggers read t.
func (s *Session) functionReads(name string, t *schema.Table) bool {
	now := s.srv.catalog.Current()
	return s.functionUses(name, func(db string, uses *program.Uses) bool {
		return slices.ContainsFunc(uses.Tables, func(n program.Name) bool {
			other, err := now.Table(cmp.Or(n.DB, db), n.Name)
			return strings.EqualFold(n.Name, t.Name) || err == nil && (other.View != nil || len(other.Triggers) > 0)
		})
	})
}

// FunctionWrites implements bind.FunctionWriters.
func (f functions) FunctionWrites(name string) bool {
	return f.e.s.functionUses(name, func(_ string, uses *program.Uses) bool { return uses.Writes })
}

// functionUses reports whether test holds for the function with a qualified name, or for a routine that it calls. It assumes so for
// routines that it cannot inspect. db is the routine's database.
func (s *Session) functionUses(full string, test func(db string, uses *program.Uses) bool) bool {
	now, seen := s.srv.catalog.Current(), map[int64]bool{}
	var visit func(kind, db string, names []program.Name) bool
	visit = func(kind, db string, names []program.Name) bool {
		return slices.ContainsFunc(names, func(name program.Name) bool {
			name.DB = cmp.Or(name.DB, db)
			r := now.Routine(kind, name.DB, name.Name)
			if r == nil || seen[r.ID] {
				return false
			}
			seen[r.ID] = true
			_, p, err := s.findRoutine(kind, name)
			return err != nil || test(r.DB, &p.Uses) ||
				visit(schema.FunctionKind, r.DB, p.Uses.Functions) || visit(schema.ProcedureKind, r.DB, p.Uses.Procedures)
		})
	}
	db, name, _ := strings.Cut(full, ".")
	return visit(schema.FunctionKind, db, []program.Name{{Name: name}})
}
