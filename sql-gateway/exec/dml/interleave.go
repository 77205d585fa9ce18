package dml

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
)

// A statement normally runs its query to the end before it writes. That cannot be told from MySQL's row-by-row execution, unless
// a stored function reads what the statement writes, the table has triggers, or SET or ON DUPLICATE KEY UPDATE reads what the
// query has assigned. Such a statement is interleaved: it reads its tables first, but writes each row before it evaluates the side
// effects for the next.

// functionsRead reports whether a stored function of the plan may read what a change of t writes.
func functionsRead(env *Env, plan *planner.Plan, t *schema.Table) bool {
	return env.FunctionReads != nil &&
		slices.ContainsFunc(plan.Functions, func(name string) bool { return env.FunctionReads(name, t) })
}

// interacts reports whether the order of the plan's side effects and the target's writes can matter.
func (tg *target) interacts(plan *planner.Plan) bool {
	return tg.triggers != nil || functionsRead(tg.env, plan, tg.table)
}

// interleaves reports whether INSERT ... SELECT is interleaved. As in MySQL, it is not if the query itself reads the table.
func (in *inserter) interleaves(plan *planner.Plan) bool {
	return !slices.Contains(plan.Reads, in.tg.table.ID) && (in.update != nil && in.update.readsAssigned || in.tg.interacts(plan))
}

// interleavesChange reports whether an UPDATE or DELETE of one table, without ORDER BY, is interleaved.
func interleavesChange(tg *target, plan *planner.Plan) bool {
	return slices.ContainsFunc(plan.Tables[0].Assign, bind.Assignment.HasEffect) || tg.interacts(plan)
}

// interleaved returns the interleaved form of q, or nil if it has none.
func interleaved(env *Env, q *exec.Query) *exec.Query {
	return q.Interleaved(func(ctx context.Context, op executor.Operator) (executor.Operator, error) {
		src, err := drain(ctx, env, op)
		if err != nil {
			return nil, err
		}
		return &readRows{src: src}, nil
	})
}

// warnOfUnseenWrites warns if a stored function may have read t without the rows that the statement had written before. src has
// handed out all its rows.
func warnOfUnseenWrites(env *Env, plan *planner.Plan, src *source, t *schema.Table) {
	if src.rows < 2 || !functionsRead(env, plan, t) {
		return
	}
	unseen := env.Txn.Bulk()
	for _, c := range plan.Calls {
		unseen = unseen || (src.op == nil || !c.Streams) && env.FunctionReads(c.Function, t)
	}
	if unseen {
		env.Plan.Expr.Warnings.Add(value.Errorf(mysql.ErrUnknown,
			"A stored function that may read table '%s' did not see the rows that this statement wrote; in MySQL it may see them",
			t.Name))
	}
}
