package dialect

import (
	"strings"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// parserCharsets are the character sets whose introducers the parser supports.
var parserCharsets = map[string]bool{"utf8": true, "utf8mb4": true, "ascii": true, "latin1": true, "binary": true}

// isIntroducer reports whether word is a character set introducer for the string that follows it, as in N'...' or _latin1 '...'.
func isIntroducer(word, text syntax.Token) bool {
	if text.Kind != syntax.String || word.Kind != syntax.Word {
		return false
	}
	if word.Text[0] == '_' {
		return charset.Find(word.Text[1:]) != nil
	}
	return word.Is("n") && word.To() == text.From && text.Text[0] == '\''
}

// introducer rewrites a literal with an introducer that the parser does not support to a function call. After any introducer, it
// also concatenates adjacent strings.
//
//	_gbk'a'   =>  scree_introduced('gbk', _binary'a')
//	N'x' 'y'  =>  N'xy'
func (r *rewriter) introducer(i int) {
	t := r.Tokens[i]
	set := charset.Find(t.Text[1:])
	known := set == nil || parserCharsets[set.Name]
	switch {
	case i+1 == len(r.Tokens):
	case isIntroducer(t.Token, r.Tokens[i+1].Token):
		text, last := r.concatStrings(i + 1)
		if !known {
			r.set(i, last+1, introducedCall+"('"+set.Name+"', _binary"+text+")")
		} else if last > i+1 {
			r.set(i+1, last+1, text)
		}
	case !known && r.isHexOrBitLiteral(i+1):
		r.set(i, i+2, introducedCall+"('"+set.Name+"', _binary"+r.text[t.To():r.Tokens[i+1].To()]+")")
	}
}

// concatStrings concatenates the adjacent strings that start at token i into one literal. last is the index of the last of them.
func (r *rewriter) concatStrings(i int) (text string, last int) {
	if r.At(i+1).Kind != syntax.String {
		return r.Tokens[i].Text, i
	}
	var value strings.Builder
	for last = i; r.At(last).Kind == syntax.String; last++ {
		value.WriteString(r.Tokens[last].Value(r.mode))
	}
	return syntax.Quote(value.String(), r.mode), last - 1
}

// isHexOrBitLiteral reports whether token i is a hexadecimal or bit literal, such as x'e9' or 0xe9.
func (r *rewriter) isHexOrBitLiteral(i int) bool {
	text := r.Tokens[i].Text
	return r.At(i).Kind == syntax.Number &&
		(strings.ContainsAny(text[:1], "xXbB") || strings.HasPrefix(text, "0x") || strings.HasPrefix(text, "0b"))
}

// needsBackQuotes reports whether t is a double-quoted identifier that contains a backslash, which the parser would treat as an
// escape.
func needsBackQuotes(t syntax.Token) bool {
	return t.Kind == syntax.Name && t.Text[0] == '"' && strings.IndexByte(t.Text, '\\') >= 0
}

// requoteIdentifier converts an identifier for which needsBackQuotes is true to backquoted form.
func (r *rewriter) requoteIdentifier(i int) {
	if t := r.Tokens[i]; needsBackQuotes(t.Token) {
		r.set(i, i+1, syntax.Portable(t.Text, r.mode))
	}
}
