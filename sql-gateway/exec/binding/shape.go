package binding

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// Statement is a statement in a current database.
type Statement struct {
	Node   ast.StmtNode
	Digest *insight.Digest
	DB     string
}

// Shape returns the shape of the statement with a plan, which may be nil.
func (st Statement) Shape(cache *history.Shapes, q *exec.Query) *history.Shape {
	key := history.ShapeKey{Digest: st.Digest.Hash, DB: st.DB}
	if q != nil {
		for _, p := range q.Plans() {
			key.Plan = physical.Hash(key.Plan, p)
		}
	}
	return cache.Of(key, func() history.Shape { return st.describe(q) })
}

// tablesMax limits the tables that a shape lists.
const tablesMax = 32

func (st Statement) describe(q *exec.Query) history.Shape {
	s := history.Shape{Text: st.Digest.Text}
	addTable := func(db, table string) {
		if name := strings.ToLower(db + "." + table); len(s.Tables) < tablesMax && !slices.Contains(s.Tables, name) {
			s.Tables = append(s.Tables, name)
		}
	}
	ctes := map[string]bool{}
	astutil.Each(st.Node, func(with *ast.WithClause) {
		for _, cte := range with.CTEs {
			ctes[cte.Name.L] = true
		}
	})
	astutil.Each(st.Node, func(t *ast.TableName) {
		if t.Schema.L == "" {
			s.DB = strings.ToLower(st.DB)
		}
		if t.Schema.L != "" || !ctes[t.Name.L] {
			addTable(cmp.Or(t.Schema.L, st.DB), t.Name.L)
		}
	})
	if q == nil {
		return s
	}
	q.EachScan(func(scan *physical.Scan) {
		s.FullScan = s.FullScan || scan.Path.Index == nil && !exec.UsesPrimaryKey(scan)
	})
	s.Plan = PlanText(q.ExplainShape())
	if o := q.Outline(); len(o.Tables) > 0 && IsBindable(st.Node) {
		s.Outline = EncodeOutline(&o)
	}
	return s
}

// EncodeOutline returns an outline in the form of history.Shape.
func EncodeOutline(o *schema.Outline) string {
	text, _ := json.Marshal(o) // strings and booleans cannot fail
	return string(text)
}

// PlanText joins the result of EXPLAIN with tabs and line breaks.
func PlanText(header []string, rows [][]string) string {
	var b strings.Builder
	b.WriteString(strings.Join(header, "\t"))
	for _, row := range rows {
		b.WriteString("\n" + strings.Join(row, "\t"))
	}
	return b.String()
}

// IsBindable reports whether a statement is of a kind whose plan can be pinned.
func IsBindable(node ast.StmtNode) bool {
	switch n := node.(type) {
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.UpdateStmt, *ast.DeleteStmt:
		return true
	case *ast.InsertStmt:
		return n.Select != nil
	}
	return false
}
