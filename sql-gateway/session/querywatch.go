package session

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func (e *execution) queryWatch() resourcegroup.QueryWatch {
	return resourcegroup.QueryWatch{Catalog: e.s.gw.Catalog, Eval: evaluator{e}.valueText, Key: e.watchKey, Now: e.s.gw.Clock.Now()}
}

// addWatch runs QUERY WATCH ADD.
func (e *execution) addWatch(stmt *ast.AddQueryWatchStmt) (*result, error) {
	id, err := e.queryWatch().Add(e.ctx, stmt)
	if err != nil {
		return nil, err
	}
	t := watchAddResult()
	t.Add(id)
	return memoryResult(t)
}

// watchKey implements resourcegroup.QueryWatch.Key.
func (e *execution) watchKey(text string, by ast.RunawayWatchType) (string, error) {
	st, err := e.s.parse(text)
	switch {
	case err != nil:
		return "", err
	case st == nil:
		return "", mysql.NewErr(mysql.ErrEmptyQuery)
	case by == ast.WatchSimilar:
		return e.s.gw.Insight.Digest(st.digestText(), e.s.parser.mode).Hash, nil
	case by == ast.WatchPlan:
		return e.s.planDigestOf(e.ctx, st)
	}
	return st.text, nil
}

// watchAddResult returns an empty result with the columns of QUERY WATCH ADD.
func watchAddResult() *show.Result { return show.NewResult("#WATCH_ID") }

// planDigestOf plans a statement and returns its plan digest.
func (s *Session) planDigestOf(ctx context.Context, st *statement) (string, error) {
	if len(st.params) == 0 && astutil.NumberMarkers(st.node) > 0 { // markers that replace literals already have values in params
		return "", sqlerr.NotSupported("watching the plan of a statement with parameters")
	}
	if err := s.checkPrivileges(st); err != nil {
		return "", err
	}
	st.effect = effect.Of(st.syntax())
	e := s.newExecution(ctx, st, new(measurement), nil, 1)
	node, err := e.nodeToPlan()
	if err != nil {
		return "", err
	}
	if node == nil {
		return "", sqlerr.Errorf(mysql.ErrUnknown, "the statement has no plan")
	}
	p, err := e.optimize(e.planContext(), node)
	if err != nil {
		return "", err
	}
	return s.planDigest(p.Query), nil
}

func (s *Session) planDigest(q *exec.Query) string {
	_, rows := q.ExplainRows(nil)
	return resourcegroup.PlanDigest(s.gw.Insight, rows)
}
