package apply

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// Row events have only the numbers of ENUM and SET members, so a member that is read differently here changes every later row.

func qualifiedName(name *ast.TableName, st *replica.Statement) string {
	return schema.DatabaseOf(name, st.DB) + "." + name.Name.O
}

// warnOfLiterals warns of the members and text defaults that may be other texts at the source. inherited is the result of
// tableCollation.
func (a *Applier) warnOfLiterals(table *ast.TableName, columns []*ast.ColumnDef, inherited string, st *replica.Statement) {
	if st.Source.Scree {
		return
	}
	for _, c := range columns {
		text := ""
		if c.Tp != nil {
			text = strings.Join(c.Tp.GetElems(), "")
		}
		if v, _, _ := defaultLiteral(c); v != nil {
			text += stringOf(v)
		}
		set, _, _ := strings.Cut(columnCollation(c, inherited), "_")
		if doubt := literalDoubt(text, set, st); doubt != "" {
			a.warn(st, "A member or the default of column %s of %s may be another text at the source: it has %s",
				c.Name.Name.O, qualifiedName(table, st), doubt)
		}
	}
}

// literalDoubt says why the source may have read text differently for a column in the character set set, or returns "".
func literalDoubt(text, set string, st *replica.Statement) string {
	charsetOf := func(id uint16) string {
		if c, ok := value.CollationByID(int32(id)); ok && id != 0 {
			return c.Charset
		}
		return ""
	}
	isEscaped := func(r rune) bool { return r == '\\' || r == '\'' || r == '"' || r < ' ' }
	ownEscapes := st.OwnVariables || mysql.SQLMode(st.SQLMode).HasNoBackslashEscapesMode()
	switch {
	case strings.Contains(text, "?"): // as in the definition that the source generates for CREATE TABLE ... SELECT
		return `"?", which the source also logs for characters such as emoji`
	case ownEscapes && strings.Contains(st.Text, `\`) && strings.ContainsFunc(text, isEscaped):
		return "a backslash under NO_BACKSLASH_ESCAPES or SET STATEMENT"
	case isASCII(text):
		return ""
	case st.OwnVariables || st.Client != 0 && (charsetOf(st.Client) != "utf8mb4" || charsetOf(st.Connection) != "utf8mb4"):
		return "non-ASCII characters from a session that does not use utf8mb4 throughout"
	case cmp.Or(set, "utf8mb4") != "utf8mb4":
		return "non-ASCII characters that each side converts to " + set
	}
	return ""
}

// checkHexMembers rejects members that are written as bytes, unless those are the same text in UTF-8 and in the character set set.
func checkHexMembers(c *ast.ColumnDef, set string, st *replica.Statement) error {
	if c.Tp == nil || len(c.Tp.GetElems()) == 0 || set == "binary" || st.Source.Scree {
		return nil
	}
	members := strings.Join(c.Tp.GetElems(), ",")
	if isASCII(members) && !isWide(set) || set == "utf8mb4" && utf8.ValidString(members) {
		return nil
	}
	parts := syntax.Parts(st.Text, mysql.SQLMode(st.SQLMode))
	for i := 2; i < len(parts); i++ {
		name, _ := parts[i-2].Identifier()
		if parts[i].Word != "(" || parts[i-1].Word != "enum" && parts[i-1].Word != "set" || !strings.EqualFold(name, c.Name.Name.O) {
			continue
		}
		list := parts[i : i+max(slices.IndexFunc(parts[i:], func(p syntax.Part) bool { return p.Word == ")" }), 0)]
		if slices.ContainsFunc(list, func(p syntax.Part) bool { return p.Kind == syntax.Number }) {
			return sqlError(mysql.ErrNotSupportedYet, "Column %s has a member in hexadecimal or binary notation, which may be another "+
				"text here: run the statement here with a plain literal, and skip it", c.Name.Name.O)
		}
	}
	return nil
}
