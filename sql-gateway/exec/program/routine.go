package program

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// routineHeader parses the parameter list, return type and characteristics of a procedure or function.
func (p *parser) routineHeader(h *Header) {
	if !p.is("(") {
		p.unexpected()
		return
	}
	start := p.pos
	p.next()
	for !p.atEnd() && !(p.is(")") && p.peek(0).Depth == p.parts[start].Depth) {
		p.next()
	}
	h.Params = p.between(start+1, p.pos)
	p.expect(")")
	if h.Kind == Function {
		p.expect("returns")
		start = p.pos
		p.skipType()
		h.Returns = p.between(start, p.pos)
	}
	h.Traits = p.traits(schema.Traits{Access: "CONTAINS SQL", Security: "DEFINER"})
	for p.accept("language", "wasm") {
		h.Wasm, h.Traits = true, p.traits(h.Traits)
	}
}

// typeKeywords are the keywords that can follow a type name as part of the type.
var typeKeywords = []string{
	"unsigned", "signed", "zerofill", "binary", "ascii", "unicode", "byte", "precision", "varying",
	"varchar", "varcharacter", "varbinary", "char",
	"character", "text",
}

// skipType advances past a data type.
func (p *parser) skipType() {
	if p.peek(0).Kind != syntax.Word {
		p.unexpected()
		return
	}
	for p.next(); p.err == nil; {
		switch {
		case p.is("("):
			depth := p.peek(0).Depth
			for p.next(); !p.atEnd() && !(p.is(")") && p.peek(0).Depth == depth); {
				p.next()
			}
			p.expect(")")
		case p.is("character", "set"):
			p.pos += 2
			p.next()
		case p.is("charset"), p.is("collate"):
			p.next()
			p.next()
		case slices.Contains(typeKeywords, p.peek(0).Word):
			p.next()
		default:
			return
		}
	}
}

// ReadAlter parses the characteristics in ALTER PROCEDURE or ALTER FUNCTION and returns t with them applied.
func ReadAlter(text string, t schema.Traits, o Options) (schema.Traits, error) {
	p := newParser(text, o)
	t = p.traits(t)
	if !p.atEnd() && !(p.accept(";") && p.atEnd()) {
		p.unexpected()
	}
	return t, p.err
}

// traits parses routine characteristics and returns t with them applied.
func (p *parser) traits(t schema.Traits) schema.Traits {
	for p.err == nil {
		switch {
		case p.accept("comment"):
			t.Comment = p.stringValue()
		case p.is("language", "wasm"): // only CREATE accepts it
			return t
		case p.accept("language"):
			p.expect("sql")
		case p.accept("deterministic"):
			t.Deterministic = true
		case p.accept("not", "deterministic"):
			t.Deterministic = false
		case p.accept("contains", "sql"):
			t.Access = "CONTAINS SQL"
		case p.accept("no", "sql"):
			t.Access = "NO SQL"
		case p.accept("reads", "sql", "data"):
			t.Access = "READS SQL DATA"
		case p.accept("modifies", "sql", "data"):
			t.Access = "MODIFIES SQL DATA"
		case p.accept("sql", "security"):
			t.Security = p.oneOf("definer", "invoker")
		default:
			return t
		}
	}
	return t
}

// stringValue parses a string literal and returns its value.
func (p *parser) stringValue() string {
	text := p.peek(0)
	if text.Kind != syntax.String || text.Form == syntax.Open {
		p.unexpected()
		return ""
	}
	p.next()
	return text.Value(p.Mode)
}

// params declares the parameters of a routine and the result of a function.
func (p *parser) params(h *Header) {
	list := newParser(h.Params, p.Options)
	list.kind, list.scope, list.program = p.kind, p.scope, p.program
	for !list.atEnd() {
		param := Param{In: true}
		if h.Kind == Procedure {
			switch {
			case list.accept("in"):
			case list.accept("out"):
				param = Param{Out: true}
			case list.accept("inout"):
				param.Out = true
			}
		}
		name := list.identifier()
		ft := list.fieldType(name, ",")
		if list.err == nil && p.scope.variable(name) != nil {
			list.fail(sqlerr.New(mysql.ErrSpDupParam, name))
		}
		if list.err != nil {
			p.fail(list.err)
			return
		}
		param.Variable = &Variable{Name: name, Type: ft}
		p.allocateSlot(param.Variable)
		p.scope.variables = append(p.scope.variables, param.Variable)
		p.program.Params = append(p.program.Params, param)
		if !list.accept(",") && !list.atEnd() {
			list.unexpected()
		}
	}
	if list.err != nil {
		p.fail(list.err)
	}
	if h.Kind != Function || p.err != nil {
		return
	}
	ft, err := FieldType(p.Options, "returns", h.Returns)
	if err != nil {
		p.fail(err)
		return
	}
	p.program.Returns = &Variable{Name: h.Name.Name + "()", Type: ft}
}
