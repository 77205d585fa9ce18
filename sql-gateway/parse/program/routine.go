package program

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// Traits are the characteristics of a routine. The catalog stores them as JSON.
type Traits struct {
	Deterministic bool   `json:"deterministic,omitempty"`
	Access        string `json:"access"`   // such as READS SQL DATA
	Security      string `json:"security"` // DEFINER or INVOKER
	Comment       string `json:"comment,omitempty"`
}

// routineHeader parses the parameter list, return type and characteristics of a procedure or function.
func (p *parser) routineHeader(h *Header) {
	h.Params = p.Enclosed()
	if h.Kind == Function {
		p.Expect("returns")
		start := p.Pos
		p.skipType()
		h.Returns = p.Between(start, p.Pos)
	}
	h.Traits = p.traits(Traits{Access: "CONTAINS SQL", Security: "DEFINER"})
	for p.Accept("language", "wasm") {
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
	if p.Peek(0).Kind != syntax.Word {
		p.Unexpected()
		return
	}
	for p.Next(); p.Err == nil; {
		switch {
		case p.Is("("):
			p.Enclosed()
		case p.Accept("character", "set"), p.Accept("charset|collate"):
			p.Next()
		case slices.Contains(typeKeywords, p.Peek(0).Word):
			p.Next()
		default:
			return
		}
	}
}

// ReadAlter parses the characteristics in ALTER PROCEDURE or ALTER FUNCTION and returns t with them applied.
func ReadAlter(text string, t Traits, o Options) (Traits, error) {
	p := newParser(text, o)
	t = p.traits(t)
	p.Accept(";")
	p.ExpectEnd()
	return t, p.Err
}

// traits parses routine characteristics and returns t with them applied.
func (p *parser) traits(t Traits) Traits {
	for p.Err == nil {
		switch {
		case p.Accept("comment"):
			t.Comment = p.StringValue()
		case p.Is("language", "wasm"): // only CREATE accepts it
			return t
		case p.Accept("language"):
			p.Expect("sql")
		case p.Accept("deterministic"):
			t.Deterministic = true
		case p.Accept("not", "deterministic"):
			t.Deterministic = false
		case p.Accept("contains", "sql"):
			t.Access = "CONTAINS SQL"
		case p.Accept("no", "sql"):
			t.Access = "NO SQL"
		case p.Accept("reads", "sql", "data"):
			t.Access = "READS SQL DATA"
		case p.Accept("modifies", "sql", "data"):
			t.Access = "MODIFIES SQL DATA"
		case p.Accept("sql", "security"):
			t.Security = p.OneOf("definer", "invoker")
		default:
			return t
		}
	}
	return t
}

// params declares the parameters of a routine and the result of a function.
func (p *parser) params(h *Header) {
	list := newParser(h.Params, p.Options)
	list.header, list.scope, list.program = h, p.scope, p.program
	for !list.AtEnd() {
		param := Param{In: true}
		if h.Kind == Procedure {
			switch {
			case list.Accept("in"):
			case list.Accept("out"):
				param = Param{Out: true}
			case list.Accept("inout"):
				param.Out = true
			}
		}
		name := list.Identifier()
		ft := list.fieldType(name, ",")
		param.Variable = &Variable{Name: name, Type: ft}
		p.allocateSlot(param.Variable)
		define(list, name, param.Variable, mysql.ErrSpDupParam)
		p.program.Params = append(p.program.Params, param)
		if !list.Accept(",") && !list.AtEnd() {
			list.Unexpected()
		}
	}
	if p.Fail(list.Err); h.Kind == Function && p.Err == nil {
		p.program.Returns = &Variable{Name: h.Name.Name + "()", Type: p.resolveType("returns", h.Returns)}
	}
}
