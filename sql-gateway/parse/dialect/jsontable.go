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

// JSONTable is the internal function that replaces JSON_TABLE, inside a LATERAL derived table. Its arguments are the document, the
// path, and the text of the COLUMNS clause, which JSONColumns parses.
const JSONTable = "scree_json_table"

// errNoFunctionAlias is MySQL's ER_TF_MUST_HAVE_ALIAS.
var errNoFunctionAlias = &sqlerr.Error{Code: 3667, Message: "Every table function must have an alias"}

// jsonTable rewrites JSON_TABLE to a lateral derived table.
//
//	JSON_TABLE(doc, path COLUMNS (...))  =>  LATERAL (SELECT scree_json_table(doc, path, '(...)'))
func (r *rewriter) jsonTable(i int) error {
	if r.at(i+1) != "(" {
		return nil
	}
	end := r.closingParen(i + 1)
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
	Nested           []JSONColumn // the columns of a NESTED PATH
	OnEmpty, OnError JSONFallback
}

// JSONFallback is the action of an ON EMPTY or ON ERROR clause. The zero value is NULL.
type JSONFallback struct {
	Fail    bool    // ERROR
	Default *string // the JSON text of DEFAULT
}

// columnParser parses a COLUMNS clause.
type columnParser struct{ *rewriter }

// JSONColumns parses the column list of a COLUMNS clause, including its parentheses.
func JSONColumns(text string) ([]JSONColumn, error) {
	r := columnParser{&rewriter{text: text, tokens: syntax.Parts(text, 0)}}
	columns, end, err := r.list(0, 0)
	if err == nil && end != len(r.tokens) {
		err = r.syntaxError(end)
	}
	return columns, err
}

func (r columnParser) syntaxError(i int) error {
	at := len(r.text)
	if i < len(r.tokens) {
		at = r.tokens[i].From
	}
	return &sqlerr.Error{Code: mysql.ErrParse, Message: syntax.UnexpectedWithin(r.text, at, r.mode)}
}

// list parses the parenthesized column list at token i, and returns the index of the token after it.
func (r columnParser) list(i, depth int) (out []JSONColumn, end int, err error) {
	if r.at(i) != "(" || depth > maxNestedPaths {
		return nil, i, r.syntaxError(i)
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
			return nil, i, r.syntaxError(i)
		}
	}
}

// maxNestedPaths bounds the nesting depth of NESTED PATH.
const maxNestedPaths = 64

func (r columnParser) column(i, depth int) (c JSONColumn, end int, err error) {
	if r.at(i) == "nested" && r.at(i+1) == "path" {
		if c.Path, err = r.literal(i + 2); err != nil || r.at(i+3) != "columns" {
			return c, i, r.syntaxError(i + 2)
		}
		c.Nested, end, err = r.list(i+4, depth+1)
		return c, end, err
	}
	name, ok := r.identifier(i)
	if !ok {
		return c, i, r.syntaxError(i)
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
		return c, i, r.syntaxError(i + 1)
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

// fallbacks parses the optional ON EMPTY and ON ERROR clauses, in either order.
func (r columnParser) fallbacks(c *JSONColumn, i int) (end int, err error) {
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
			return i, r.syntaxError(i)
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

// fieldType parses the column type in tokens [i, end) by embedding it in a CREATE TABLE.
func (r columnParser) fieldType(i, end int) (*types.FieldType, error) {
	stmt, err := parser.New().ParseOneStmt("CREATE TABLE t (c "+r.span(i, end)+")", "", "")
	if err != nil {
		return nil, r.syntaxError(i)
	}
	create, ok := stmt.(*ast.CreateTableStmt)
	if !ok || len(create.Cols) != 1 {
		return nil, r.syntaxError(i)
	}
	ft := create.Cols[0].Tp
	for _, o := range create.Cols[0].Options {
		if o.Tp != ast.ColumnOptionCollate {
			return nil, r.syntaxError(i)
		}
		ft.SetCollate(o.StrValue)
	}
	return ft, nil
}

// literal returns the value of the string at token i.
func (r columnParser) literal(i int) (string, error) {
	if r.kind(i) != syntax.String {
		return "", r.syntaxError(i)
	}
	return r.tokens[i].Value(0), nil
}

// ShowQuery converts a query that the parser has printed back to the user's syntax: it reverses the rewrites of JSON_TABLE and FULL
// OUTER JOIN.
func ShowQuery(text string) string {
	r := &rewriter{text: text, tokens: syntax.Parts(text, 0)}
	r.restoreFullJoins()
	for i := len(r.tokens) - 1; i >= 4; i-- {
		if r.at(i) != JSONTable || r.at(i-1) != "select" || r.at(i-2) != "(" || r.at(i-3) != "lateral" || r.at(i+1) != "(" {
			continue
		}
		end := r.closingParen(i + 1)
		last := end + 1
		if r.at(last) == "as" { // the alias of the select field
			last += 2
		}
		if end < i+5 || r.at(last) != ")" {
			continue
		}
		columns, err := columnParser{r}.literal(end - 1)
		if err == nil {
			r.replace(r.tokens[i-3].From, r.tokens[last].To(), "JSON_TABLE("+r.span(i+2, end-2)+" COLUMNS "+columns+")")
		}
	}
	return r.render(0, len(text))
}

// ParseQuery parses a text that ShowQuery has returned.
func ParseQuery(text string) (ast.StmtNode, error) {
	stmt, err := parser.New().ParseOneStmt(text, "", "")
	if err == nil {
		return stmt, nil
	}
	rewritten, changed, rewriteErr := Rewrite(text, 0)
	if rewriteErr != nil || !changed {
		return nil, err
	}
	return parser.New().ParseOneStmt(rewritten.SQL, "", "")
}
