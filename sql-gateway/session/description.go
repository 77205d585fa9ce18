package session

import (
	"context"
	"sync"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// description is what a client learns by preparing a query or a data change. Sessions that prepare the same text share it: connection pools
// prepare the same statements on each connection, and execute few of them there.
type description struct {
	// trees are for executions, one for each at a time, because visitors write to syntax trees: *syntaxTree.
	trees   sync.Pool
	into    []string
	markers int
	limits  []int
	digest  *insight.Digest
	columns []wire.Column
	// plan has the columns, with placeholders for the parameters; nil: the statement has no result.
	plan *planner.Reusable
	// allowed is for whom the statement was found right.
	allowed allowed
}

// syntaxTree is that of a statement, with the expressions that were compiled of it.
type syntaxTree struct {
	node  ast.StmtNode
	exprs *dml.KeptExprs
}

// share lets other sessions use what p has learned about its text. plan is that of its columns.
func (p *prepared) share(by allowed, plan *planner.Reusable) {
	switch p.node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt:
		if plan == nil {
			return // it is for this session alone
		}
	case *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt:
	default:
		return
	}
	if p.s.temporary.Exist() || p.s.expired || len(p.s.parser.remarks) > 0 {
		return
	}
	d := &description{into: p.into, markers: p.markers, limits: p.limits, digest: p.digest, columns: p.columns, plan: plan, allowed: by}
	p.s.srv.caches.descriptions.update(p.kept.key, func(*description) *description { return d })
}

// holds reports whether a session would learn the same about the text.
func (d *description) holds(ctx context.Context, s *Session) bool {
	if s.temporary.Exist() || s.expired || !d.allowed.same(s.rights()) {
		return false
	}
	if d.plan == nil {
		return true
	}
	st := &statement{params: placeholders(d.markers, d.limits)}
	p, _, err := s.newExecution(ctx, st, new(measurement), nil, 1).firstOf([]cachedPlan{{Reusable: d.plan}}, nil)
	if !s.txn.Underway() {
		s.txn.Rollback()
	}
	return err == nil && p != nil
}

// prepared is a session's statement with the text of key.
func (d *description) prepared(s *Session, key planKey) *prepared {
	p := &prepared{s: s, from: d, text: key.text, into: d.into, markers: d.markers, limits: d.limits, columns: d.columns, digest: d.digest}
	p.kept.key, p.kept.allowed = key, s.rights()
	return p
}

// parse gives a statement that has none a syntax tree: one that another execution is done with, or a new one, as the text was to be read when it
// was prepared.
func (p *prepared) parse() error {
	if p.node != nil {
		return nil
	}
	if t, _ := p.from.trees.Get().(*syntaxTree); t != nil {
		p.node, p.kept.exprs = t.node, t.exprs
		return nil
	}
	s, reads := p.s, p.kept.key.reading
	now := s.parser.mode
	s.parser.setMode(reads.mode)
	defer s.parser.setMode(now)
	nodes, err := s.parser.parse(p.text, charsetOf(reads.collation), reads.collation)
	if err != nil {
		return err
	}
	p.node = newStatement(nodes[0]).node // one, or it would not have been prepared
	numberMarkers(p.node)
	return nil
}

// lend lets other executions have the syntax tree, unless it is the session's own.
func (p *prepared) lend() {
	if p.from != nil && p.node != nil {
		p.from.trees.Put(&syntaxTree{p.node, p.kept.exprs})
		p.node, p.kept.exprs = nil, nil
	}
}

// charsetOf is the character set of a collation that a variable has.
func charsetOf(collation string) string {
	if co, err := value.CollationByName(collation); err == nil {
		return co.Charset
	}
	return ""
}
