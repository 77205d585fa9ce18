package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/files/filescan"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Files finds the files of table functions.
type Files interface {
	// Describe returns a table that has only ID, Columns and Files. Equal calls in one statement see the same files.
	Describe(function string, patterns []string, options []filescan.Option) (*schema.Table, error)
}

// UnopenedFiles is the Files of a statement that examines a view without running it, and so must not depend on its files. The
// functions then have the columns that the view names, all of them text.
type UnopenedFiles struct {
	// Printed is the statement, if that is the query of a view as it is stored. Otherwise only views may have such functions.
	Printed ast.Node
	// Met is set once a function has been bound.
	Met bool
}

// Describe implements Files.
func (*UnopenedFiles) Describe(function string, _ []string, _ []filescan.Option) (*schema.Table, error) {
	return nil, sqlerr.NotSupported("%s here", function)
}

// fileTable builds a table function that reads files.
func (b *builder) fileTable(call *dialect.FileTable, ts *ast.TableSource, sc *scope) (logical.Node, []*name, error) {
	if b.ctx.Files == nil {
		return nil, nil, sqlerr.NotSupported("%s here", call.Func)
	}
	if err := b.ctx.authorize(privilege.Use{Files: true, View: b.ctx.view}); err != nil {
		return nil, nil, err
	}
	if u, ok := b.ctx.Files.(*UnopenedFiles); ok && (b.viewQuery != nil || u.Printed != nil) {
		u.Met = true
		return b.unopenedFiles(cmp.Or[ast.Node](b.viewQuery, u.Printed), ts, sc)
	}
	patterns, options, err := b.fileArguments(call, sc)
	if err != nil {
		return nil, nil, err
	}
	t, err := b.ctx.Files.Describe(call.Func, patterns, options)
	if err != nil {
		return nil, nil, err
	}
	return b.scanOfFiles(t, ts, sc)
}

// fileArguments evaluates the arguments of a call. They decide the columns, so they cannot depend on rows.
func (b *builder) fileArguments(call *dialect.FileTable, sc *scope) (patterns []string, options []filescan.Option, err error) {
	wrong := func(what string) error { return sqlerr.New(mysql.ErrWrongArguments, call.Func+": "+what) }
	for i, arg := range call.Args {
		if isPath := i == 0; isPath != (arg.Name == "") || isPath && arg.Form == dialect.StructArgument {
			return nil, nil, wrong("want a path or a list of paths, and then options such as filename = true")
		}
		var rows logical.Node = &logical.Values{Rows: [][]*scalar.Expr{{}}}
		left := &scope{names: sc.before, parent: sc.parent, ctes: sc.ctes}
		c := &clause{b: b, scope: &scope{parent: left, ctes: sc.ctes}, where: "a table function argument", plan: &rows}
		exprs, err := c.buildAll(arg.Values)
		if err != nil {
			return nil, nil, err
		}
		values := make([]string, len(exprs))
		for k, e := range exprs {
			if !e.IsConst() || e.IsNull() {
				return nil, nil, wrong("each argument must be a constant other than NULL")
			}
			values[k] = scalar.ConstText(e)
		}
		if i == 0 {
			patterns = values
		} else {
			options = append(options, filescan.Option{Name: arg.Name, Keys: arg.Keys, Values: values})
		}
	}
	if len(patterns) == 0 {
		return nil, nil, wrong("a path is missing")
	}
	return patterns, options, nil
}

// scanOfFiles enters the columns of a table that Files.Describe has returned. Like those of JSON_TABLE, its texts get the default
// collation. It yields to that of a table's column, because it is only a default.
func (b *builder) scanOfFiles(t *schema.Table, ts *ast.TableSource, sc *scope) (logical.Node, []*name, error) {
	alias := ts.AsName.O
	t.Name, t.Virtual, t.IntHandle = alias, true, -1
	text := b.CollationOf(scalar.FromJSONTable).Type
	scan, r := &logical.Scan{Table: t, Alias: alias}, new(rel)
	for i, c := range t.Columns {
		isText := schema.HasCollation(c.Type) && c.Type.Charset == schema.DefaultCharset
		if isText && text.Charset == schema.DefaultCharset {
			c.Type.Collate = cmp.Or(t.Files.Collation, text.Collate)
		}
		if i < len(ts.ColumnNames) && !c.Invisible && !c.Hidden {
			c.Name = ts.ColumnNames[i].O
		} else if i < len(ts.ColumnNames) {
			return nil, nil, sqlerr.New(mysql.ErrViewWrongList)
		}
		col := b.NewColumn(c.Type, strings.ToLower(alias+"."+c.Name))
		col.Yields, col.Truncated = isText, c.Type.Decimal == scalar.MaxFsp && !scalar.IsNumeric(c.Type)
		scan.Cols, scan.Offsets = append(scan.Cols, col), append(scan.Offsets, i)
		if !c.Hidden {
			r.cols, r.fields = append(r.cols, col), append(r.fields, logical.Field{Name: c.Name, OrigName: c.Name, Type: c.Type})
		}
	}
	r.node = scan
	rows, names, err := b.derived(r, alias, sc)
	for i, n := range names {
		n.invisible = t.Columns[i].Invisible
	}
	return rows, names, err
}

// unopenedFiles returns no rows, with the columns that the query of a view may want of a table function; see ViewNames.Pin.
func (b *builder) unopenedFiles(query ast.Node, ts *ast.TableSource, sc *scope) (logical.Node, []*name, error) {
	wanted, tables := slices.Clone(ts.ColumnNames), 0
	astutil.Each(query, func(*ast.TableSource) { tables++ })
	astutil.Each(query, func(cn *ast.ColumnName) {
		if cn.Table.L == ts.AsName.L || cn.Table.L == "" && tables == 1 {
			wanted = append(wanted, cn.Name)
		}
	})
	astutil.Each(query, func(j *ast.Join) {
		for _, cn := range j.Using {
			wanted = append(wanted, cn.Name)
		}
	})
	values, r, seen := new(logical.Values), new(rel), map[string]bool{}
	for _, n := range wanted {
		if !seen[n.L] {
			text := b.CollationOf(scalar.FromJSONTable).Type
			ft := &tipb.FieldType{Tp: column.TypeLongBlob, Flen: column.MaxData, Charset: text.Charset, Collate: text.Collate}
			col := b.NewColumn(ft, ts.AsName.L+"."+n.L)
			seen[n.L], col.Yields = true, true
			values.Out, r.fields = append(values.Out, col), append(r.fields, logical.Field{Name: n.O, Type: ft})
		}
	}
	r.node, r.cols = values, values.Out
	return b.derived(r, ts.AsName.O, sc)
}
