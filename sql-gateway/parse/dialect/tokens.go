package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// is reports whether the tokens from i on match a pattern: lower-case words or operators, separated by spaces. "a|b" matches either
// word, and "$" the end of the text.
func (r *rewriter) is(i int, pattern string) bool {
	for words := range strings.SplitSeq(pattern, " ") {
		if i == len(r.tokens) {
			return isOneOf("$", words)
		}
		if r.at(i) == "$" || !isOneOf(r.at(i), words) {
			return false
		}
		i++
	}
	return true
}

// isOneOf reports whether word is among alternatives such as "a|b".
func isOneOf(word, alternatives string) bool {
	for other := range strings.SplitSeq(alternatives, "|") {
		if other == word {
			return true
		}
	}
	return false
}

// at returns the Word of token i, or "" if i is out of range.
func (r *rewriter) at(i int) string {
	if i < 0 || i >= len(r.tokens) {
		return ""
	}
	return r.tokens[i].Word
}

// kind returns the kind of token i, or End if i is out of range.
func (r *rewriter) kind(i int) syntax.Kind {
	if i < 0 || i >= len(r.tokens) {
		return syntax.End
	}
	return r.tokens[i].Kind
}

// identifier returns the identifier at token i, if there is one.
func (r *rewriter) identifier(i int) (string, bool) {
	if i < 0 || i >= len(r.tokens) {
		return "", false
	}
	return r.tokens[i].Identifier()
}

// closingParen returns the index of the parenthesis that closes the one at token i, or -1 if there is none.
func (r *rewriter) closingParen(i int) int {
	for k := i + 1; k < len(r.tokens); k++ {
		if r.tokens[k].Word == ")" && r.tokens[k].Depth == r.tokens[i].Depth {
			return k
		}
	}
	return -1
}

// operandEnd returns the index after the simple expression that starts at token i, or -1 if there is none. A simple expression is a
// name, literal, parameter, function call or parenthesized expression, with optional unary operators.
func (r *rewriter) operandEnd(i int) int {
	if i >= len(r.tokens) {
		return -1
	}
	end := i
	for r.at(end) == "-" || r.at(end) == "+" || r.at(end) == "~" || r.at(end) == "!" || r.at(end) == "binary" {
		end++
	}
	if r.at(end) != "(" {
		for end++; r.at(end) == "."; {
			end += 2
		}
	}
	if r.at(end) == "(" {
		end = r.closingParen(end) + 1
	}
	if end <= i || end > len(r.tokens) {
		return -1
	}
	return end
}

// next returns the index of the first token from i on that is one of words and has the depth of token i. It stops at the end of
// the enclosing parentheses or of the statement.
func (r *rewriter) next(i int, words string) int {
	k := i
	for ; k < len(r.tokens) && r.tokens[k].Depth >= r.tokens[i].Depth; k++ {
		if r.tokens[k].Depth == r.tokens[i].Depth && (r.is(k, words) || r.at(k) == ";") {
			break
		}
	}
	return k
}

// previous is like next, but searches backwards from the token before i, and returns -1 if it finds none of words.
func (r *rewriter) previous(i int, words string) int {
	for k := i - 1; k >= 0 && r.tokens[k].Depth >= r.tokens[i].Depth && r.at(k) != ";"; k-- {
		if r.tokens[k].Depth == r.tokens[i].Depth && r.is(k, words) {
			return k
		}
	}
	return -1
}

// startsQuery reports whether token i is the first word of a query.
func (r *rewriter) startsQuery(i int) bool { return r.is(i, "select|with|values|table") }

// openingParen returns the index of the innermost parenthesis that encloses token i, or -1 if there is none.
func (r *rewriter) openingParen(i int) int {
	k := i - 1
	for k >= 0 && r.tokens[k].Depth >= r.tokens[i].Depth {
		k--
	}
	return k
}

// nameList returns the parenthesized list of identifiers at token i and the index after it, or nil and i if there is none.
func (r *rewriter) nameList(i int) (names []ast.CIStr, end int) {
	for k, before := i, "("; r.at(k) == before; k, before = k+2, "," {
		name, ok := r.identifier(k + 1)
		if !ok {
			break
		}
		if names = append(names, ast.NewCIStr(name)); r.at(k+2) == ")" {
			return names, k + 3
		}
	}
	return nil, i
}
