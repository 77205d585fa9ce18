package session

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/binding"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/hint"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// pinnedOutline returns the outline of the binding of a client's statement, or of the one that it explains. It may be nil.
func (s *Session) pinnedOutline(st *statement) *schema.Outline {
	current := s.gw.Catalog.Current()
	if !current.HasBindings() {
		return nil
	}
	digest := s.identify(st).Digest
	if _, explains := st.node.(*ast.ExplainStmt); explains {
		digest = s.gw.Insight.Digest(binding.InnerText(st.text, s.parser.mode), s.parser.mode)
	}
	if b := current.Binding(digest.Hash, s.db); b != nil && s.vars.Text("tidb_use_plan_baselines") == "ON" {
		return &b.Outline
	}
	return nil
}

// pinnedContext is planContext for the statement's own plan, as opposed to those of its cascades and assignments.
func (e *execution) pinnedContext() *bind.Context {
	c := e.planContext()
	c.Outline, c.Underestimate = e.m.outline, e.m.underestimate
	return c
}

func (e *execution) bindings() *binding.Runner {
	gw := e.s.gw
	return &binding.Runner{
		Catalog: gw.Catalog, History: gw.History, Digests: gw.Insight,
		Text: e.text, DB: e.s.db, Mode: e.s.parser.mode, Now: e.s.gw.Clock.Now(), Plan: e.planHinted, Eval: evaluator{e}.valueText,
	}
}

func (e *execution) dropBinding(stmt *ast.DropBindingStmt) error {
	dropped, err := e.bindings().Drop(e.ctx, stmt)
	if err == nil && dropped == 0 {
		e.s.warn("Warning", mysql.ErrUnknown, "There is no such binding")
	}
	return err
}

// planHinted implements binding.Runner.Plan.
func (e *execution) planHinted(text string) (*history.Shape, error) {
	node, err := e.s.parseNode(text)
	if err != nil {
		return nil, err
	}
	if unknown := e.s.parser.last.Warnings; len(unknown) > 0 {
		return nil, sqlerr.Errorf(hint.CodeInapplicable, "%v", unknown[0])
	}
	st := newStatement(node)
	if err := binding.CheckHinted(st.node); err != nil {
		return nil, err
	}
	st.text, st.effect = text, effect.Of(st.node)
	hinted := e.s.newExecution(e.ctx, st, new(measurement), nil, 1)
	c := hinted.unlockedContext()
	c.Records, c.Keys = &hinted.reads, &hinted.reads // the estimates must be those of the statement's executions
	p, err := hinted.optimize(c, st.node)
	if err != nil {
		return nil, err
	}
	for _, w := range hinted.warnings.List {
		if w.Code == hint.CodeInapplicable || w.Code == mysql.ErrKeyDoesNotExist {
			return nil, sqlerr.Errorf(uint16(w.Code), "%s", w.Msg)
		}
	}
	return e.s.identify(st).Shape(new(history.Shapes), p.Query), nil
}
