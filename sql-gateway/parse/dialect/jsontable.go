package dialect

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// JSONTable is the function that JSON_TABLE becomes in a LATERAL derived table. Its arguments are the document, the path, and the text of
// the COLUMNS clause, which JSONColumns reads.
const JSONTable = "scree_json_table"

// errNoFunctionAlias is MySQL's ER_TF_MUST_HAVE_ALIAS.
var errNoFunctionAlias = &sqlerr.Error{Code: 3667, Message: "Every table function must have an alias"}

// jsonTable makes a derived table of JSON_TABLE(document, path COLUMNS (...)).
func (r *rewriter) jsonTable(i int) error {
	if r.at(i+1) != "(" {
		return nil
	}
	end := r.closing(i + 1)
	if end < 0 {
		return nil
	}
	columns := -1
	for k := i + 2; k < end && columns < 0; k++ {
		if r.at(k) == "columns" && r.tokens[k].Depth == r.tokens[i].Depth+1 && r.at(k+1) == "(" {
			columns = k
		}
	}
	if columns < i+5 || r.kind(columns-1) != syntax.String || r.at(columns-2) != "," {
		return nil
	}
	if next := r.at(end + 1); r.kind(end+1) == syntax.End || next == ";" || next == ")" || next == "," {
		return errNoFunctionAlias
	}
	list := syntax.Portable(r.text[r.tokens[columns+1].From:r.tokens[end-1].To()], r.mode)
	r.replace(r.tokens[i].From, r.tokens[end].To(),
		"LATERAL (SELECT "+JSONTable+"("+r.span(i+2, columns)+", "+syntax.Quote(list, r.mode)+"))")
	return nil
}

// JSONColumn is a column of JSON_TABLE, or a NESTED PATH with columns of its own.
type JSONColumn struct {
	Name string
	// Type is nil for FOR ORDINALITY and NESTED PATH.
	Type             *types.FieldType
	Exists           bool // EXISTS PATH
	Path             string
	Nested           []JSONColumn // of NESTED PATH
	OnEmpty, OnError JSONFallback
}

// JSONFallback is what ON EMPTY or ON ERROR says. The zero value is NULL.
type JSONFallback struct {
	Fail    bool    // ERROR
	Default *string // the JSON text of DEFAULT
}

// columnReader reads a COLUMNS clause.
type columnReader struct{ *rewriter }

// JSONColumns reads the text of a COLUMNS clause, with its parentheses.
func JSONColumns(text string) ([]JSONColumn, error) {
	r := columnReader{&rewriter{text: text, tokens: syntax.Parts(text, 0)}}
	columns, end, err := r.list(0, 0)
	if err == nil && end != len(r.tokens) {
		err = r.bad(end)
	}
	return columns, err
}

func (r columnReader) bad(i int) error {
	at := len(r.text)
	if i < len(r.tokens) {
		at = r.tokens[i].From
	}
	return &sqlerr.Error{Code: mysql.ErrParse, Message: syntax.UnexpectedWithin(r.text, at, r.mode)}
}

// list reads columns in parentheses at token i, and returns the position behind them.
func (r columnReader) list(i, depth int) (out []JSONColumn, end int, err error) {
	if r.at(i) != "(" || depth > maxNestedPaths {
		return nil, i, r.bad(i)
	}
	for {
		var c JSONColumn
		if c, i, err = r.column(i+1, depth); err != nil {
			return nil, i, err
		}
		out = append(out, c)
		switch r.at(i) {
		case ",":
		case ")":
			return out, i + 1, nil
		default:
			return nil, i, r.bad(i)
		}
	}
}

// maxNestedPaths bounds the levels of NESTED PATH.
const maxNestedPaths = 64

func (r columnReader) column(i, depth int) (c JSONColumn, end int, err error) {
	if r.at(i) == "nested" && r.at(i+1) == "path" {
		if c.Path, err = r.literal(i + 2); err != nil || r.at(i+3) != "columns" {
			return c, i, r.bad(i + 2)
		}
		c.Nested, end, err = r.list(i+4, depth+1)
		return c, end, err
	}
	name, ok := r.identifier(i)
	if !ok {
		return c, i, r.bad(i)
	}
	c.Name = name
	if r.at(i+1) == "for" && r.at(i+2) == "ordinality" {
		return c, i + 3, nil
	}
	path := i + 1
	for path < len(r.tokens) && (r.at(path) != "path" || r.tokens[path].Depth != r.tokens[i].Depth) {
		path++
	}
	typeEnd := path
	if r.at(path-1) == "exists" {
		c.Exists, typeEnd = true, path-1
	}
	if typeEnd <= i+1 || path == len(r.tokens) {
		return c, i, r.bad(i + 1)
	}
	if c.Type, err = r.fieldType(i+1, typeEnd); err != nil {
		return c, i, err
	}
	if c.Path, err = r.literal(path + 1); err != nil {
		return c, i, err
	}
	end, err = r.fallbacks(&c, path+2)
	return c, end, err
}

// fallbacks reads ON EMPTY and ON ERROR, in either order.
func (r columnReader) fallbacks(c *JSONColumn, i int) (end int, err error) {
	var seen []string
	for len(seen) < 2 {
		var f JSONFallback
		next := i + 1
		switch r.at(i) {
		case "null":
		case "error":
			f.Fail = true
		case "default":
			text, err := r.literal(i + 1)
			if err != nil {
				return i, err
			}
			f.Default = &text
			next++
		default:
			return i, nil
		}
		event := r.at(next + 1)
		if r.at(next) != "on" || event != "empty" && event != "error" || slices.Contains(seen, event) || c.Exists {
			return i, r.bad(i)
		}
		if event == "empty" {
			c.OnEmpty = f
		} else {
			c.OnError = f
		}
		seen = append(seen, event)
		i = next + 2
	}
	return i, nil
}

// fieldType reads a column type as CREATE TABLE does.
func (r columnReader) fieldType(i, end int) (*types.FieldType, error) {
	stmt, err := parser.New().ParseOneStmt("CREATE TABLE t (c "+r.span(i, end)+")", "", "")
	if err != nil {
		return nil, r.bad(i)
	}
	create, ok := stmt.(*ast.CreateTableStmt)
	if !ok || len(create.Cols) != 1 {
		return nil, r.bad(i)
	}
	ft := create.Cols[0].Tp
	for _, o := range create.Cols[0].Options {
		if o.Tp != ast.ColumnOptionCollate {
			return nil, r.bad(i)
		}
		ft.SetCollate(o.StrValue)
	}
	return ft, nil
}

// literal is the value of the string at token i.
func (r columnReader) literal(i int) (string, error) {
	if r.kind(i) != syntax.String {
		return "", r.bad(i)
	}
	return r.tokens[i].Value(0), nil
}

// ShowQuery writes a query as MySQL does that the parser has printed: with JSON_TABLE and FULL OUTER JOIN in the place of what they became.
func ShowQuery(text string) string {
	r := &rewriter{text: text, tokens: syntax.Parts(text, 0)}
	r.showFullJoins()
	for i := len(r.tokens) - 1; i >= 4; i-- {
		if r.at(i) != JSONTable || r.at(i-1) != "select" || r.at(i-2) != "(" || r.at(i-3) != "lateral" || r.at(i+1) != "(" {
			continue
		}
		end := r.closing(i + 1)
		last := end + 1
		if r.at(last) == "as" { // the field's text
			last += 2
		}
		if end < i+5 || r.at(last) != ")" {
			continue
		}
		columns, err := columnReader{r}.literal(end - 1)
		if err == nil {
			r.replace(r.tokens[i-3].From, r.tokens[last].To(), "JSON_TABLE("+r.span(i+2, end-2)+" COLUMNS "+columns+")")
		}
	}
	return r.apply(0, len(text))
}

// ParseQuery parses a text that ShowQuery has written.
func ParseQuery(text string) (ast.StmtNode, error) {
	stmt, err := parser.New().ParseOneStmt(text, "", "")
	if err == nil {
		return stmt, nil
	}
	other, changed, refused := Rewrite(text, 0)
	if refused != nil || !changed {
		return nil, err
	}
	return parser.New().ParseOneStmt(other.SQL, "", "")
}
