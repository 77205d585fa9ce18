package planner

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// StoredFuncs is implemented by sessions that have stored functions.
type StoredFuncs = bind.StoredFuncs

// Stores is implemented by sessions that know the releases of the stores.
type Stores = physical.Stores

// StoresRunAnalytics implements Stores. A plan that was made during an upgrade is not cached.
func (v recordingVars) StoresRunAnalytics() bool {
	stores, ok := v.Vars.(Stores)
	supported := ok && stores.StoresRunAnalytics()
	v.deps.singleUse = v.deps.singleUse || !supported
	return supported
}

// StoredFunc implements StoredFuncs. A plan that calls a stored function is not cached. One that calls a built-in function because
// no stored function has the name is valid while that remains so.
func (v recordingVars) StoredFunc(db, name string) (string, *tipb.FieldType, error) {
	s, ok := v.Vars.(StoredFuncs)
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

// ProgramsAssign implements bind.FunctionWriters.
func (v recordingVars) ProgramsAssign(variable string) bool {
	s, ok := v.Vars.(bind.FunctionWriters)
	return ok && s.ProgramsAssign(variable)
}

// funcsStillAbsent reports whether none of absentFuncs has been created.
func (w *planDeps) funcsStillAbsent(vars Vars) bool {
	s, ok := vars.(StoredFuncs)
	return !ok || !slices.ContainsFunc(w.absentFuncs, func(name string) bool {
		_, _, err := s.StoredFunc("", name)
		return !bind.IsNoSuchFunction(err)
	})
}
