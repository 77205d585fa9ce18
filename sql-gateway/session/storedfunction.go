package session

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

var (
	_ bind.StoredFuncs = functions{}
	_ expr.StoredFuncs = functions{}
)

// StoredFunc implements bind.StoredFuncs.
func (f functions) StoredFunc(db, name string) (full string, returns *tipb.FieldType, err error) {
	r, _, err := f.e.s.findRoutine(f.e.ctx, schema.FunctionKind, program.Name{DB: db, Name: name})
	if err != nil {
		return "", nil, err
	}
	for e := f.e; e != nil && !slices.Contains(e.calls, r); e = e.owner {
		e.calls = append(e.calls, r)
		e.expectNestedStatements()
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
	r, p, err := s.findRoutine(f.e.ctx, schema.FunctionKind, program.Name{DB: db, Name: name})
	if err != nil {
		return datum.Datum{}, nil, err
	}
	if err := s.acquireSlot(ctx); err != nil { // a statement without tables may have none
		return datum.Datum{}, nil, err
	}
	if len(args) != len(p.Params) {
		return datum.Datum{}, nil, mysql.NewErr(mysql.ErrSpWrongNoOfArgs, r.Kind, r.DB+"."+r.Name, len(p.Params), len(args))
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
	var out interpreter.Value
	err = f.e.runNested("function", func() error {
		return s.runAs(&r.Origin, r.DB, r.Security == "DEFINER", func() (err error) {
			out, err = interpreter.Run(ctx, p, host, frame)
			return err
		})
	})
	if err != nil && ctx.Err() != nil {
		err = errors.Join(ctx.Err(), err)
	}
	return out.Datum, r.Returns, err
}

// WasmFunc implements bind.StoredFuncs.
func (f functions) WasmFunc(db, name string) (*schema.Routine, error) {
	s := f.e.s
	r := s.gw.Catalog.Current().Routine(schema.FunctionKind, cmp.Or(db, s.db), name)
	if r == nil || r.Module == "" {
		return nil, nil
	}
	if !privilege.OnRoutine(s.access(), r, account.Execute) {
		return nil, mysql.NewErr(mysql.ErrProcaccessDenied, "execute", s.account.User, s.account.Host, r.DB+"."+r.Name)
	}
	return r, nil
}

// Module implements show.Source.
func (src source) Module(ctx context.Context, digest string) ([]byte, error) {
	return src.e.s.gw.ReadModule(ctx, digest)
}

// EnterFunction implements bind.StoredFuncs, with the checks and settings of CallStored.
func (f functions) EnterFunction(full string, enter func(*program.Program, uint64) error) error {
	s := f.e.s
	db, name, _ := strings.Cut(full, ".")
	r, p, err := s.findRoutine(f.e.ctx, schema.FunctionKind, program.Name{DB: db, Name: name})
	if err != nil {
		return err
	}
	if err := s.enterRoutine(r); err != nil {
		return err
	}
	defer s.leaveRoutine(r)
	return s.runAs(&r.Origin, r.DB, r.Security == "DEFINER", func() error {
		mode := planner.ExprMode(s.parser.mode)
		if p.Formula != nil && s.assignsStrictly() {
			mode |= expr.ModeStrictResult
		}
		return enter(p, mode)
	})
}
