package session

import (
	"context"
	"sync"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// description is the result of preparing a query or a DML statement. Sessions that prepare the same text share one description,
// because connection pools prepare the same statements on every connection but execute few of them on each. It is immutable once
// shared, except for trees, which is safe for concurrent use.
type description struct {
	// trees pools *syntaxTree values. Each execution needs a tree to itself, because AST visitors modify the nodes.
	trees   sync.Pool
	into    []string
	markers int
	limits  []int
	digest  *insight.Digest
	columns []wire.Column
	places  []*tipb.FieldType
	// plan is the plan from which columns was derived, built with placeholder parameters. It is nil if the statement has no result
	// set.
	plan *planner.Reusable
	// authorized is the context in which the statement passed the privilege check.
	authorized authContext
}

// authContext holds the inputs of a privilege check.
type authContext struct {
	access *account.Access
	schema *schema.Snapshot
	db     string
}

func (s *Session) authContext() authContext {
	return authContext{s.access(), s.gw.Catalog.Current(), s.db}
}

// equivalent reports whether privilege checks have the same outcome in a and b, which may belong to different sessions.
func (a authContext) equivalent(b authContext) bool {
	return a.schema == b.schema && a.db == b.db && a.access.Same(b.access)
}

// syntaxTree is a statement's AST together with the expressions that were compiled from it.
type syntaxTree struct {
	node  ast.StmtNode
	exprs *dml.KeptExprs
}

// share publishes p's description to other sessions. plan is the plan from which p's columns were derived, and by is the context in
// which p was authorized.
func (p *prepared) share(by authContext, plan *planner.Reusable) {
	switch p.node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt:
		if plan == nil {
			return // the plan is specific to this session
		}
	case *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt:
	default:
		return
	}
	if p.s.temporary.Exist() || p.s.passwordExpired || len(p.s.parser.last.Warnings) > 0 {
		return
	}
	d := &description{
		into: p.into, markers: p.markers, limits: p.limits, digest: p.digest, columns: p.columns, places: p.places,
		plan: plan, authorized: by,
	}
	p.s.gw.descriptions.update(p.kept.key, func(*description) *description { return d })
}

// validFor reports whether s would get the same description by preparing the text itself.
func (d *description) validFor(ctx context.Context, s *Session) bool {
	if s.temporary.Exist() || s.passwordExpired || !d.authorized.equivalent(s.authContext()) {
		return false
	}
	if d.plan == nil {
		return true
	}
	st := &statement{params: placeholders(d.markers, d.limits), prepared: true}
	p, _, err := s.newExecution(ctx, st, new(measurement), nil, 1).firstValidPlan([]cachedPlan{{Reusable: d.plan}}, nil)
	if !s.txn.Underway() {
		s.txn.Rollback()
	}
	return err == nil && p != nil
}

// prepared returns a new prepared statement of s that is based on d. It has no syntax tree until parse is called.
func (d *description) prepared(s *Session, key planKey) *prepared {
	p := &prepared{
		s: s, from: d, text: key.text, into: d.into, markers: d.markers, limits: d.limits, columns: d.columns, digest: d.digest,
		places: d.places,
	}
	p.db, p.kept.key = s.db, key
	return p
}

// parse ensures that p has a syntax tree. It takes one from the description's pool, or parses the text with the settings that were
// in effect when the statement was prepared.
func (p *prepared) parse() error {
	if p.node != nil {
		return nil
	}
	if t, _ := p.from.trees.Get().(*syntaxTree); t != nil {
		p.node, p.kept.exprs = t.node, t.exprs
		return nil
	}
	settings := p.kept.key.parseSettings
	node, err := (&sqlParser{mode: settings.mode}).parse(p.text, charsetOf(settings.collation), settings.collation)
	if err != nil {
		return err
	}
	p.node = newStatement(node).tree()
	astutil.NumberMarkers(p.node)
	return nil
}

// releaseTree returns the syntax tree to the description's pool. It does nothing if the session prepared the text itself and so
// owns the tree.
func (p *prepared) releaseTree() {
	if p.from != nil && p.node != nil {
		p.from.trees.Put(&syntaxTree{p.node, p.kept.exprs})
		p.node, p.kept.exprs = nil, nil
	}
}

// charsetOf returns the character set of a collation, or "" if the collation is unknown.
func charsetOf(collation string) string {
	if co, err := value.CollationByName(collation); err == nil {
		return co.Charset
	}
	return ""
}
