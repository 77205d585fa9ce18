package dml

import (
	"time"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// VirtualColumns returns a function that computes the virtual columns of stored rows, for callers that have no session. The
// function is not safe for concurrent use.
func VirtualColumns(t *schema.Table) (func(rows ...[]datum.Datum) error, error) {
	env := (&Env{Plan: &bind.Context{Expr: new(expr.Context)}}).InZone(time.UTC)
	l, err := layoutOf(t, time.UTC)
	if err != nil {
		return nil, err
	}
	tg := &target{layout: l, env: env, table: t, work: noWorkspace}
	if tg.rules, err = newTableExprs(tg); err != nil {
		return nil, err
	}
	return tg.computeVirtual, nil
}
