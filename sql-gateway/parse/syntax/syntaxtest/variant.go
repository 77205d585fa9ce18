// Package syntaxtest generates equivalent spellings of a statement, for property tests of code that reads SQL text.
package syntaxtest

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// separators are white space and comments that are valid between any two tokens.
var separators = []string{
	" ", "\n", "\t \r\n", "/* ' */", " /*;*/ ", "/**/", " -- x; ' \" `\n", " --\t/*\n", " --\x01'\n", " # */ '\n",
	" /*!99999 , ' /* x */ ; */ ", "/*!999999\\- x */",
	" /*!50000 */ ", "/*!080011 */", " /*T![nope] x */", "/*M!100100 ; ( */", " /* /*! ' */ ",
}

// Variant respells a statement for the given SQL mode, with random white space, comments and quoting. text must be written for the
// default mode and have no comments.
func Variant(t *rapid.T, text string, mode mysql.SQLMode) string {
	var out strings.Builder
	end := 0
	introduced := false // the previous token is the introducer N
	s := syntax.New(text, 0)
	for {
		tok := s.Next()
		if tok.From > end || tok.Kind == syntax.End {
			out.WriteString(rapid.SampledFrom(separators).Draw(t, "gap"))
		}
		end = tok.To()
		switch tok.Kind {
		case syntax.End:
			return out.String()
		case syntax.String:
			out.WriteString(variantString(t, tok, mode, introduced))
		case syntax.Name:
			out.WriteString(variantName(t, tok, mode))
		default:
			out.WriteString(tok.Text)
		}
		introduced = tok.Is("n")
	}
}

func variantString(t *rapid.T, tok syntax.Token, mode mysql.SQLMode, introduced bool) string {
	single := syntax.Quote(tok.Value(0), mode)
	if mode.HasANSIQuotesMode() || introduced || !rapid.Bool().Draw(t, "double") {
		return single
	}
	inside := strings.ReplaceAll(single[1:len(single)-1], "''", "'")
	return `"` + strings.ReplaceAll(inside, `"`, `""`) + `"`
}

func variantName(t *rapid.T, tok syntax.Token, mode mysql.SQLMode) string {
	name, ok := tok.Identifier()
	if !ok || tok.Text[0] != '`' || !mode.HasANSIQuotesMode() || !rapid.Bool().Draw(t, "ansi") {
		return tok.Text
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}
