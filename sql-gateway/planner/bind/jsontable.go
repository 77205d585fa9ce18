package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// jsonTableCall returns the call by which the parser represents JSON_TABLE as a lateral derived table, or nil if ts is another
// table source.
func jsonTableCall(ts *ast.TableSource) *ast.FuncCallExpr {
	s, ok := ts.Source.(*ast.SelectStmt)
	if !ok || !ts.Lateral || s.From != nil || s.Fields == nil || len(s.Fields.Fields) != 1 {
		return nil
	}
	call, ok := s.Fields.Fields[0].Expr.(*ast.FuncCallExpr)
	if !ok || call.FnName.L != dialect.JSONTable || len(call.Args) != 3 {
		return nil
	}
	return call
}

// jsonTable builds JSON_TABLE. Its document may come from tables to its left.
func (b *builder) jsonTable(call *ast.FuncCallExpr, alias string, sc *scope) (logical.Node, []*name, error) {
	if alias == "" {
		return nil, nil, sqlerr.New(mysql.ErrDerivedMustHaveAlias)
	}
	path, ok1 := call.Args[1].(ast.ValueExpr)
	clauseText, ok2 := call.Args[2].(ast.ValueExpr)
	if !ok1 || !ok2 {
		return nil, nil, sqlerr.NotSupported("JSON_TABLE with a computed path")
	}
	columns, err := dialect.JSONColumns(clauseText.GetString())
	if err != nil {
		return nil, nil, err
	}
	var plan logical.Node = &logical.Values{Rows: [][]*scalar.Expr{{}}}
	left := &scope{names: sc.before, parent: sc.parent, ctes: sc.ctes}
	c := &clause{b: b, scope: &scope{parent: left, ctes: sc.ctes}, where: "a table function argument", plan: &plan}
	doc, err := c.build(call.Args[0])
	if err != nil {
		return nil, nil, err
	}
	project := &logical.Project{Child: plan, Exprs: []*scalar.Expr{doc}, Out: []*scalar.Column{b.NewColumn(doc.Type, "")}}
	t := &jsonTableBuilder{b: b, node: &logical.JSONTable{Child: project, Doc: project.Out[0]}}
	if t.node.Rows, err = t.rows(path.GetString(), columns); err != nil {
		return nil, nil, err
	}
	return b.derived(&rel{node: t.node, cols: t.node.Out, fields: t.fields}, alias, sc)
}

type jsonTableBuilder struct {
	b      *builder
	node   *logical.JSONTable
	fields []logical.Field
}

func (t *jsonTableBuilder) rows(path string, columns []dialect.JSONColumn) (*logical.JSONRows, error) {
	p, err := value.ParseJSONPath([]byte(path))
	if err != nil {
		return nil, err
	}
	out := &logical.JSONRows{Path: p}
	for _, c := range columns {
		if c.Nested != nil {
			nested, err := t.rows(c.Path, c.Nested)
			if err != nil {
				return nil, err
			}
			out.Nested = append(out.Nested, nested)
			continue
		}
		col, err := t.column(c)
		if err != nil {
			return nil, err
		}
		out.Columns = append(out.Columns, col)
	}
	return out, nil
}

func (t *jsonTableBuilder) column(c dialect.JSONColumn) (*logical.JSONColumn, error) {
	ft := scalar.IntType()
	if c.Type != nil {
		var err error
		collation := mysql.DefaultCollationName
		if conn := t.b.ConnType; conn.Charset == mysql.DefaultCharset {
			collation = schema.CollationName(conn)
		}
		if ft, err = schema.FieldTypeOf(c.Name, c.Type, mysql.DefaultCharset, collation); err != nil {
			return nil, err
		}
	}
	out := &logical.JSONColumn{Name: c.Name, Offset: len(t.node.Out), Exists: c.Exists}
	t.node.Out = append(t.node.Out, t.b.NewColumn(ft, c.Name))
	t.fields = append(t.fields, logical.Field{Name: c.Name, Type: ft})
	if c.Type == nil {
		return out, nil
	}
	var err error
	if out.Path, err = value.ParseJSONPath([]byte(c.Path)); err != nil {
		return nil, err
	}
	for _, f := range []struct {
		from dialect.JSONFallback
		to   *logical.JSONFallback
	}{{c.OnEmpty, &out.OnEmpty}, {c.OnError, &out.OnError}} {
		f.to.Fail = f.from.Fail
		if f.from.Default == nil {
			continue
		}
		doc, err := value.ParseJSON([]byte(*f.from.Default))
		if err != nil {
			return nil, err
		}
		if f.to.Value, err = logical.FromJSON(doc, ft, c.Name, 1); err != nil {
			return nil, err
		}
	}
	return out, nil
}
