// Package syntaxtest writes statements in other ways that mean the same, for tests of whatever reads SQL text.
package syntaxtest

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// gaps may stand wherever white space may.
var gaps = []string{
	" ", "\n", "\t \r\n", "/* ' */", " /*;*/ ", "/**/", " -- x; ' \" `\n", " --\t/*\n", " --\x01'\n", " # */ '\n", " /*!99999 , ' /* x */ ; */ ", "/*!999999\\- x */",
	" /*!50000 */ ", "/*!080011 */", " /*T![nope] x */", "/*M!100100 ; ( */", " /* /*! ' */ ",
}

// Variant writes a statement in a mode, with other white space, comments and quotes. The text is given without comments, and as no mode has it.
func Variant(t *rapid.T, text string, mode mysql.SQLMode) string {
	var out strings.Builder
	end := 0
	introduced := false // by N right in front
	s := syntax.New(text, 0)
	for {
		tok := s.Next()
		if tok.From > end || tok.Kind == syntax.End {
			out.WriteString(rapid.SampledFrom(gaps).Draw(t, "gap"))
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
