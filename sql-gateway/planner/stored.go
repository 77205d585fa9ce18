package planner

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// StoredFunc implements bind.StoredFuncs. A plan that calls a stored function is not cached. One that calls a built-in function
// because no stored function has the name is valid while that remains so.
func (v recordingVars) StoredFunc(db, name string) (string, *tipb.FieldType, error) {
	s, ok := v.Vars.(bind.StoredFuncs)
	if !ok {
		return "", nil, sqlerr.New(mysql.ErrSpDoesNotExist, "FUNCTION", name)
	}
	full, returns, err := s.StoredFunc(db, name)
	if db != "" || !bind.IsNoSuchFunction(err) {
		v.deps.singleUse = true
	} else if !slices.Contains(v.deps.absentFuncs, name) {
		v.deps.absentFuncs = append(v.deps.absentFuncs, name)
	}
	return full, returns, err
}

// FunctionWrites implements bind.FunctionWriters.
func (v recordingVars) FunctionWrites(full string) bool {
	s, ok := v.Vars.(bind.FunctionWriters)
	return ok && s.FunctionWrites(full)
}

// FunctionLocks implements bind.FunctionWriters.
func (v recordingVars) FunctionLocks(full string) bool {
	s, ok := v.Vars.(bind.FunctionWriters)
	return ok && s.FunctionLocks(full)
}

// ProgramsAssign implements bind.FunctionWriters.
func (v recordingVars) ProgramsAssign(variable string) bool {
	s, ok := v.Vars.(bind.FunctionWriters)
	return ok && s.ProgramsAssign(variable)
}

// funcsStillAbsent reports whether none of absentFuncs has been created.
func (w *planDeps) funcsStillAbsent(vars scalar.Vars) bool {
	s, ok := vars.(bind.StoredFuncs)
	return !ok || !slices.ContainsFunc(w.absentFuncs, func(name string) bool {
		_, _, err := s.StoredFunc("", name)
		return !bind.IsNoSuchFunction(err)
	})
}

// EnterFunction implements bind.StoredFuncs. StoredFunc has already marked the plan single-use, so no cached plan contains a
// body or outlives a privilege.
func (v recordingVars) EnterFunction(full string, enter func(*program.Program, uint64) error) error {
	if s, ok := v.Vars.(bind.StoredFuncs); ok {
		return s.EnterFunction(full, enter)
	}
	return sqlerr.NotSupported("inlining %s", full)
}

// WasmFunc implements bind.StoredFuncs.
func (v recordingVars) WasmFunc(db, name string) (*schema.Routine, error) {
	funcs, ok := v.Vars.(bind.StoredFuncs)
	if !ok {
		return nil, nil
	}
	r, err := funcs.WasmFunc(db, name)
	if r != nil {
		v.deps.singleUse = true
	}
	return r, err
}
