package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// jsonTable builds JSON_TABLE.
func (b *builder) jsonTable(call *dialect.JSONTable, alias string, sc *scope) (logical.Node, []*name, error) {
	if alias == "" {
		return nil, nil, sqlerr.New(mysql.ErrDerivedMustHaveAlias)
	}
	columns, err := dialect.JSONColumns(call.Columns)
	if err != nil {
		return nil, nil, err
	}
	project, err := b.tableFunctionArguments([]ast.ExprNode{call.Doc}, sc)
	if err != nil {
		return nil, nil, err
	}
	project.Out = []*scalar.Column{b.NewColumn(project.Exprs[0].Type, "")}
	t := &jsonTableBuilder{b: b, node: &logical.JSONTable{Child: project, Doc: project.Out[0]}}
	if t.node.Rows, err = t.rows(call.Path, columns); err != nil {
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
		text := t.b.CollationOf(scalar.FromJSONTable).Type
		if set := c.Type.GetCharset(); set != "" {
			if text, err = t.b.TextSettings().DefaultType(set); err != nil {
				return nil, err
			}
		}
		if ft, err = schema.DeclaredType(c.Name, c.Type, text.Charset, value.CollationName(text.Collate)); err != nil {
			return nil, err
		}
		if ft = t.b.Named(ft); column.IsGeometry(ft) {
			return nil, sqlerr.NotSupported("a geometry column of JSON_TABLE")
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
