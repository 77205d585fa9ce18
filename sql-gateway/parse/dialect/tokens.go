package dialect

import "github.com/pingcap/tidb/pkg/parser/ast"

// operandEnd returns the index after the simple expression that starts at token i, or -1 if there is none. A simple expression is a
// name, literal, parameter, function call or parenthesized expression, with optional unary operators.
func (r *rewriter) operandEnd(i int) int {
	end := i
	for r.Match(end, "-|+|~|!|binary") {
		end++
	}
	if isIntroducer(r.At(end).Token, r.At(end+1).Token) {
		return end + 2
	}
	if r.Word(end) != "(" {
		for end++; r.Word(end) == "."; {
			end += 2
		}
	}
	if r.Word(end) == "(" {
		end = r.ClosingParen(end) + 1
	}
	if end <= i || end > len(r.Tokens) {
		return -1
	}
	return end
}

// startsQuery reports whether token i is the first word of a query.
func (r *rewriter) startsQuery(i int) bool { return r.Match(i, "select|with|values|table") }

// nameList returns the parenthesized list of identifiers at token i and the index after it, or nil and i if there is none.
func (r *rewriter) nameList(i int) (names []ast.CIStr, end int) {
	for k, before := i, "("; r.Word(k) == before; k, before = k+2, "," {
		name, ok := r.At(k + 1).Identifier()
		if !ok {
			break
		}
		if names = append(names, ast.NewCIStr(name)); r.Word(k+2) == ")" {
			return names, k + 3
		}
	}
	return nil, i
}
