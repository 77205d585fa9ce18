package planner

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Inliner is implemented by sessions whose stored functions may be inlined.
type Inliner = bind.Inliner

// EnterFunction implements Inliner. StoredFunc has already marked the plan single-use, so no cached plan contains a body or
// outlives a privilege.
func (v recordingVars) EnterFunction(full string, bind func(*program.Program, uint64) error) error {
	if s, ok := v.Vars.(Inliner); ok {
		return s.EnterFunction(full, bind)
	}
	return sqlerr.NotSupported("inlining %s", full)
}

// ExprMode converts the parser's SQL mode to the representation in DAG requests. The bits are the same except for
// ALLOW_INVALID_DATES.
func ExprMode(mode mysql.SQLMode) uint64 {
	bits := uint64(mode) & (1<<32 - 1)
	if mode.HasAllowInvalidDatesMode() {
		bits |= dag.ModeAllowInvalidDates
	}
	return bits
}
