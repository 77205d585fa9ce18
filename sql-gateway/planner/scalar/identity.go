package scalar

import "strings"

// PlainIdentity is like Identity, but ignores the collations of calls whose values do not depend on them. It matches query
// expressions with those of a table's definition: text extracted from a JSON column has the connection's collation in a query, and
// may have had another one in the definition.
func (e *Expr) PlainIdentity() string { return withoutCollations(e).Identity() }

func withoutCollations(e *Expr) *Expr {
	if e.Kind != KindFunc || !collationFree[e.Name] {
		return e
	}
	if e.isCollationOnlyCast() {
		return withoutCollations(e.Args[0])
	}
	plain := *e
	if EvalOf(e.Type) == EvalString {
		ft := *e.Type
		ft.Collate, ft.Charset = 0, ""
		plain.Type = &ft
	}
	plain.Args = make([]*Expr, len(e.Args))
	for i, a := range e.Args {
		plain.Args[i] = withoutCollations(a)
	}
	return &plain
}

// isCollationOnlyCast reports whether e is a cast that changes only the collation of a string.
func (e *Expr) isCollationOnlyCast() bool {
	if e.Name != "cast" || EvalOf(e.Type) != EvalString || !strings.HasPrefix(e.Type.Charset, "utf8") {
		return false
	}
	from := e.Args[0].Type
	return EvalOf(from) == EvalString && !IsEnumSet(from) && !IsBinaryString(from) && from.Flen >= 0 && from.Flen <= e.Type.Flen
}

// collationFree holds the functions that return the same value in every collation.
var collationFree = map[string]bool{
	"cast": true, "json_extract": true, "json_unquote": true, "concat": true, "lower": true, "upper": true, "left": true,
	"right": true, "substring": true, "trim": true, "ltrim": true, "rtrim": true, "plus": true, "minus": true, "mul": true,
	"coalesce": true, "ifnull": true, "if": true, "case": true, "elt": true, "concat_ws": true, "replace": true, "insert": true,
	"repeat": true, "reverse": true, "lpad": true, "rpad": true, "substring_index": true, "quote": true, "soundex": true,
	"hex": true, "bin": true, "oct": true, "conv": true, "format": true, "make_set": true, "export_set": true, "to_base64": true,
	"md5": true, "sha1": true, "sha2": true, "inet_ntoa": true, "bin_to_uuid": true, "json_quote": true,
	"date_format": true, "time_format": true, "from_unixtime": true, "dayname": true, "monthname": true,
}
