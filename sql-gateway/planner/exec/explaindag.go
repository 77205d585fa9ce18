package exec

import (
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// ExplainDAG renders EXPLAIN FORMAT='dag': one JSON document (executor/dagjson) per request. amend, if it is not nil, adds what
// depends on the session.
//
// Invariant: a document is the request that the query would send, or it says what it lacks. The results of subqueries, the keys of
// lookups and the rows of receivers are not known yet. The documents have NULL, the whole table and no rows in their place.
func (q *Query) ExplainDAG(amend func(*dagjson.Document)) ([]string, error) {
	if q.LowHandles != nil { // a client does not verify that assumption
		return q.Fallback.ExplainDAG(amend)
	}
	o := &opener{
		query: q, plan: q.Ctx, binds: map[*scalar.Column]*scalar.Expr{}, asRead: q.givesAsRead(), env: &executor.Env{Expr: q.Ctx.Expr},
	}
	for _, s := range q.Scalars {
		for _, c := range s.Out {
			o.binds[c] = &scalar.Expr{Kind: scalar.KindConst, Type: c.Type, Coercion: 6}
		}
	}
	var docs []string
	var visit func(p physical.Node) error
	visit = func(p physical.Node) error {
		if r, ok := p.(*physical.Reader); ok && r.Exchanges() != nil {
			for _, x := range r.Exchanges() {
				if err := visit(x.Reader); err != nil {
					return err
				}
			}
		}
		if r, ok := p.(*physical.Reader); ok {
			if r.Exchanges() == nil {
				own, err := o.documents(r, amend)
				if err != nil {
					return err
				}
				docs = append(docs, own...)
			}
			for _, j := range r.Joins() {
				if err := visit(j.Right); err != nil {
					return err
				}
			}
			return nil
		}
		if a, ok := p.(*physical.Apply); ok {
			for c := range logical.FreeColumns(a.Node.Right) {
				o.binds[c] = &scalar.Expr{Kind: scalar.KindConst, Type: c.Type, Coercion: 6}
			}
		}
		for _, k := range p.Inputs() {
			if err := visit(k); err != nil {
				return err
			}
		}
		return nil
	}
	for _, s := range q.Scalars {
		if err := visit(s.Plan); err != nil {
			return nil, err
		}
	}
	for _, s := range q.Shared {
		if err := visit(s.Plan); err != nil {
			return nil, err
		}
	}
	return docs, visit(q.Root)
}

// documents returns the requests of a reader.
func (o *opener) documents(r *physical.Reader, amend func(*dagjson.Document)) (texts []string, err error) {
	o.usesBinds = new(bool)
	path := *r.Scan.Path
	for _, p := range path.Parts {
		if p.Outer != nil {
			path.Parts = nil
			break
		}
	}
	ranges, _ := o.bindPath(&path).Ranges()
	req, err := o.request(r, r.Child, r.Cols, ranges)
	if err != nil {
		return nil, err
	}
	var lacks string
	switch {
	case r.IsLookedUp(), len(path.Parts) != len(r.Scan.Path.Parts):
		lacks = "the keys that the gateway finds in an index or another table"
	case *o.usesBinds:
		lacks = "a value from a subquery or an outer row"
	case len(r.Joins()) > 0:
		lacks = "the rows of the other side of a join"
	case r.Files() != nil:
		lacks = "the rows of files"
	case schema.IsTemporary(req.Table.ID):
		lacks = "the rows of a temporary table"
	}
	groups := [][]kvclient.KeyRange{req.Ranges}
	if len(req.Ranges) > 0 && len(path.Parts) == len(r.Scan.Path.Parts) {
		if groups, err = o.requestRanges(r, req); err != nil {
			return nil, err
		}
	}
	for _, group := range groups {
		doc := &dagjson.Document{Table: req.Table.DB + "." + req.Table.Name, DAG: req.DAG, Fields: req.Fields, Lacks: lacks}
		for _, kr := range group {
			doc.Ranges = append(doc.Ranges, dagjson.Range{Start: kr.Start, End: kr.End})
		}
		if amend != nil {
			amend(doc)
		}
		text, err := dagjson.Marshal(doc)
		if err != nil {
			return nil, err
		}
		texts = append(texts, string(text))
	}
	return texts, nil
}
