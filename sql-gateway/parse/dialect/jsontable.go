package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// errNoFunctionAlias is MySQL's ER_TF_MUST_HAVE_ALIAS.
var errNoFunctionAlias = &sqlerr.Error{Code: 3667, Message: "Every table function must have an alias"}

// jsonTable rewrites JSON_TABLE to a lateral derived table.
//
//	JSON_TABLE(doc, path COLUMNS (...))  =>  LATERAL (SELECT scree_json_table(doc, path, '(...)'))
func (r *rewriter) jsonTable(i int) {
	end, columns := r.ClosingParen(i+1), r.NextOf(i+2, "columns (")
	if !r.Match(columns, "columns") || columns >= end || columns < i+5 ||
		r.At(columns-1).Kind != syntax.String || r.Word(columns-2) != "," {
		return
	}
	if r.Match(end+1, ")|,|;|$") {
		r.err = errNoFunctionAlias
	}
	list := syntax.Portable(r.text[r.Tokens[columns+1].From:r.Tokens[end-1].To()], r.mode)
	r.set(i, end+1, "LATERAL (SELECT "+jsonTableCall+"("+r.span(i+2, columns)+", "+syntax.Quote(list, r.mode)+"))")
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
type columnParser struct{ syntax.Cursor }

// JSONColumns parses the column list of a COLUMNS clause, including its parentheses.
func JSONColumns(text string) ([]JSONColumn, error) {
	p := &columnParser{syntax.NewCursor(text, 0)}
	columns := p.list()
	p.ExpectEnd()
	return columns, p.Err
}

// maxNestedPaths bounds the nesting depth of NESTED PATH.
const maxNestedPaths = 64

func (p *columnParser) list() []JSONColumn {
	if p.Peek(0).Depth > maxNestedPaths {
		p.Unexpected()
	}
	p.Expect("(")
	out := []JSONColumn{p.column()}
	for p.Accept(",") {
		out = append(out, p.column())
	}
	p.Expect(")")
	return out
}

func (p *columnParser) column() (c JSONColumn) {
	if p.Accept("nested", "path") {
		c.Path = p.StringValue()
		p.Expect("columns")
		c.Nested = p.list()
		return c
	}
	if c.Name = p.Identifier(); p.Accept("for", "ordinality") {
		return c
	}
	c.Type, c.Exists = p.fieldType(), p.Accept("exists")
	p.Expect("path")
	if c.Path = p.StringValue(); !c.Exists {
		p.fallbacks(&c)
	}
	return c
}

// fallbacks parses the optional ON EMPTY and ON ERROR clauses, in either order.
func (p *columnParser) fallbacks(c *JSONColumn) {
	unset := map[string]*JSONFallback{"empty": &c.OnEmpty, "error": &c.OnError}
	for p.Is("null") || p.Is("error") || p.Is("default") {
		f := JSONFallback{Fail: p.Is("error")}
		if p.OneOf("null", "error", "default") == "DEFAULT" {
			f.Default = new(p.StringValue())
		}
		p.Expect("on")
		event := p.Peek(0).Word
		if unset[event] == nil {
			p.Unexpected()
			return
		}
		*unset[event] = f
		delete(unset, event)
		p.Next()
	}
}

// fieldType parses the type of a column, which ends at [EXISTS] PATH.
func (p *columnParser) fieldType() *types.FieldType {
	start := p.Pos
	for !p.AtEnd() && !p.Is("path") && !p.Is("exists", "path") {
		p.Next()
	}
	ft, err := program.ParseType(ParseStored, "c", p.Between(start, p.Pos))
	if err != nil {
		p.Pos = start
		p.Unexpected()
	}
	return ft
}
