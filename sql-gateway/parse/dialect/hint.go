package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// tidbHintNames maps the MySQL hints that the parser does not know to their TiDB equivalents. BNL maps to HASH_JOIN because MySQL
// has replaced block nested-loop joins with hash joins, which BNL now controls.
var tidbHintNames = map[string]string{
	"JOIN_FIXED_ORDER": "STRAIGHT_JOIN", "JOIN_ORDER": "LEADING", "JOIN_PREFIX": "LEADING",
	"INDEX": "USE_INDEX", "JOIN_INDEX": "USE_INDEX", "NO_INDEX": "IGNORE_INDEX", "NO_JOIN_INDEX": "IGNORE_INDEX",
	"INDEX_MERGE": "USE_INDEX_MERGE",
	"BNL":         "HASH_JOIN", "NO_BNL": "NO_HASH_JOIN", "BKA": "INL_JOIN", "NO_BKA": "NO_INDEX_JOIN",
}

// translateHints renames the MySQL hints in sql to those that the parser knows. All other text is unchanged.
func translateHints(sql string, mode mysql.SQLMode) editedText {
	out := editedText{text: sql}
	const begin, end = "/*+", "*/"
	if !strings.Contains(sql, begin) {
		return out
	}
	s := syntax.New(sql, mode)
	for t := s.Next(); t.Kind != syntax.End; t = s.Next() {
		if t.Kind != syntax.Hint || t.Form == syntax.Open {
			continue
		}
		inside := syntax.New(t.Text[len(begin):len(t.Text)-len(end)], mode)
		var name syntax.Token
		for next := inside.Next(); next.Kind != syntax.End; next = inside.Next() {
			if to, ok := tidbHintNames[strings.ToUpper(name.Text)]; ok && next.Is("(") {
				from := t.From + len(begin) + name.From
				out.edits = append(out.edits, edit{from, from + len(name.Text), to})
			}
			if isViewHint(name.Text) && next.Is("(") {
				from, to := t.From+len(begin)+name.From, t.From+len(begin)+next.From+1
				out.edits = append(out.edits, edit{from, to, viewHintStart(name.Text, sql[to:])})
			}
			name = next
		}
	}
	return out
}
