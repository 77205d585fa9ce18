package directplan

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// clause is the kind of SQL text that a field holds.
type clause int

const (
	expression clause = iota
	selectItem
	orderItem
)

// checkFields parses each SQL text on its own, so that none can reach into the text after it, and errors name their field. It
// quotes the column name key, which is a reserved word.
func (p *plan) checkFields() error {
	return p.eachText(func(text *string, kind clause) error {
		if p.keys != nil {
			*text = quoteKey(*text)
		}
		return checkText(*text, kind, p.keys != nil)
	})
}

// eachText visits the plan's SQL texts, and returns the first error with its field.
func (p *plan) eachText(visit func(text *string, kind clause) error) error {
	var first error
	check := func(field string, text *string, kind clause) {
		if err := visit(text, kind); err != nil && first == nil {
			first = &Error{field, err}
		}
	}
	checkAll := func(field string, texts []string, kind clause) {
		for i := range texts {
			check(fmt.Sprintf("%s[%d]", field, i), &texts[i], kind)
		}
	}
	if p.where != "" {
		check("where", &p.where, expression)
	}
	checkAll("group_by", p.groupBy, expression)
	checkAll("select", p.selects, selectItem)
	if p.having != "" {
		check("having", &p.having, expression)
	}
	checkAll("order_by", p.orderBy, orderItem)
	return first
}

func quoteKey(text string) string {
	return syntax.Replace(text, 0, func(t syntax.Token) string {
		if t.Is("key") {
			return "`" + t.Text + "`"
		}
		return ""
	})
}

// checkText verifies that text is exactly one item of its clause. The LIMIT behind it rejects most other clauses.
func checkText(text string, kind clause, overKeys bool) error {
	prefix, want := "SELECT ", "one SQL expression"
	switch kind {
	case selectItem:
		want += " with an optional alias, or *"
	case orderItem:
		prefix, want = "SELECT 1 ORDER BY ", want+" with an optional ASC or DESC"
	case expression:
	}
	stmt, err := parseSelect(prefix+text+"\nLIMIT 1", defaultCollation)
	if err != nil || !hasOneItem(stmt, kind) {
		return fmt.Errorf("%q is not valid: want %s", text, want)
	}
	v := &restrictions{overKeys: overKeys}
	astutil.Rewrite(stmt, v.enter, func(n ast.Node) ast.Node { v.depth--; return n })
	return v.err
}

func hasOneItem(s *ast.SelectStmt, kind clause) bool {
	if s.From != nil || s.Where != nil || s.GroupBy != nil || s.Having != nil || len(s.WindowSpecs) > 0 || s.Distinct ||
		s.SelectIntoOpt != nil || s.LockInfo != nil || s.CalcFoundRows || len(s.TableHints) > 0 || len(s.Fields.Fields) != 1 {
		return false
	}
	if kind == orderItem {
		return len(s.OrderBy.Items) == 1
	}
	field := s.Fields.Fields[0]
	return s.OrderBy == nil && (kind == selectItem || field.WildCard == nil && field.AsName.O == "")
}

// restrictions finds the SQL that needs a session or another table.
type restrictions struct {
	overKeys bool
	depth    int
	err      error
}

func (r *restrictions) enter(n ast.Node) (descend bool) {
	if r.err != nil {
		return false
	}
	switch n := n.(type) {
	case *ast.ColumnName:
		if r.overKeys && n.Name.L == bind.RowIDName {
			r.err = errors.New("key-value pairs have no row ID")
		}
	case *ast.SubqueryExpr:
		r.err = errors.New("subqueries are not supported: a plan reads one table")
	case *ast.VariableExpr, ast.ParamMarkerExpr:
		r.err = errors.New("system variables and ? are not supported: write a parameter as @name")
	}
	if r.depth++; r.depth > expr.MaxDepth {
		r.err = fmt.Errorf("the expression nests more than %d levels", expr.MaxDepth)
	}
	return r.err == nil
}

// parseTable splits the name of a table as SQL writes it.
func parseTable(text string) (*ast.TableName, error) {
	stmt, err := parseSelect("SELECT "+text+".* LIMIT 1", defaultCollation)
	if err != nil || !hasOneItem(stmt, selectItem) || stmt.Limit == nil {
		return nil, errorf("from", `%q is not valid: want "database.table"`, text)
	}
	name := stmt.Fields.Fields[0].WildCard
	if name == nil || name.Schema.O == "" {
		return nil, errorf("from", `%q has no database: want "database.table"`, text)
	}
	return &ast.TableName{Schema: name.Schema, Name: name.Table}, nil
}

// statement returns the plan as a SELECT from the given table reference. Line breaks end the fields' comments.
func (p *plan) statement(from string) string {
	var sql strings.Builder
	add := func(keyword string, items ...string) {
		if len(items) > 0 && items[0] != "" {
			sql.WriteString(keyword + " " + strings.Join(items, "\n, ") + "\n")
		}
	}
	add("SELECT", p.selects...)
	add("FROM", from)
	add("WHERE", p.where)
	add("GROUP BY", p.groupBy...)
	add("HAVING", p.having)
	add("ORDER BY", p.orderBy...)
	if p.limit != nil || p.offset > 0 {
		add("LIMIT", fmt.Sprintf("%d OFFSET %d", *cmp.Or(p.limit, new(uint64(math.MaxUint64))), p.offset))
	}
	return sql.String()
}

// parseSelect parses one SELECT statement in the gateway's dialect.
func parseSelect(text, collation string) (*ast.SelectStmt, error) {
	node, err := (&dialect.Parser{Charset: mysql.UTF8MB4Charset, Collation: collation}).Parse(text)
	if err != nil {
		return nil, err
	}
	if stmt, ok := node.(*ast.SelectStmt); ok {
		return stmt, nil
	}
	return nil, errors.New("not one SELECT statement")
}
