package dialect

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// charsetShorthands maps the keywords that may follow CHAR to the character sets that they stand for.
var charsetShorthands = map[string]string{"ascii": "latin1", "unicode": "ucs2"}

// castTarget rewrites the target type of the CAST or CONVERT at token i, if the parser does not know its spelling.
//
//	CAST(a AS NCHAR(3))  =>  CAST(a AS CHAR(3))
func (r *rewriter) castTarget(i int) {
	end := r.ClosingParen(i + 1)
	start := r.NextOf(i+2, "as|,") + 1
	if start >= end {
		return
	}
	if r.Match(start, geometryTypes) {
		r.err = sqlerr.NotSupported("CAST to %s", strings.ToUpper(r.Word(start)))
	}
	standard := castTypes[r.Word(start)]
	if standard != "" && r.Word(i) == "cast" && (start+1 == end || r.Word(start+1) == "(" && r.ClosingParen(start+1)+1 == end) {
		r.set(start, start+1, standard)
	} else if spelling := r.castSpelling(start, end); spelling != "" {
		r.set(start, end, spelling)
	}
}

// castSpelling returns the parser's spelling of the type in tokens [start, end), or "" if they need no change.
func (r *rewriter) castSpelling(start, end int) string {
	national, rest := true, start+1
	switch first := r.Word(start); {
	case first == "double" && r.Word(rest) == "precision" && rest+1 == end:
		return "DOUBLE"
	case first == "national" && (r.Word(rest) == "char" || r.Word(rest) == "character"):
		rest++
	case first == "char" || first == "character":
		national = false
	case first != "nchar":
		return ""
	}
	length := ""
	if r.Word(rest) == "(" {
		next := r.ClosingParen(rest) + 1
		length, rest = r.span(rest, next), next
	}
	var words []string
	for _, t := range r.Tokens[rest:end] {
		words = append(words, t.Word)
	}
	switch {
	case national && words == nil:
		return "CHAR" + length
	case national:
		return ""
	case slices.Equal(words, []string{"byte"}):
		return "BINARY" + length
	}
	if at := slices.Index(words, "binary"); at >= 0 { // BINARY selects the binary collation, which is the default of these sets
		words = slices.Delete(words, at, at+1)
	}
	if len(words) == 1 && charsetShorthands[words[0]] != "" {
		return "CHAR" + length + " CHARACTER SET " + charsetShorthands[words[0]]
	}
	return ""
}

// castTypes maps the standard SQL types that the parser does not accept in CAST to their MySQL equivalents.
var castTypes = map[string]string{
	"int": "SIGNED", "integer": "SIGNED INTEGER", "varchar": "CHAR", "numeric": "DECIMAL",
}

// atTimeZone rewrites AT TIME ZONE in a CAST to a conversion from the session's time zone.
//
//	CAST(v AT TIME ZONE '+00:00' AS DATETIME)  =>  CAST(convert_tz(v, @@session.time_zone, '+00:00') AS DATETIME)
func (r *rewriter) atTimeZone(i int) {
	zone, open := i+3, r.OpeningParen(i)
	if r.Word(zone) == "interval" {
		zone++
	}
	if r.Match(open-1, "cast (") && open+1 < i && r.At(zone).Kind == syntax.String && r.Word(zone+1) == "as" {
		r.set(open+1, zone+1, "convert_tz("+r.span(open+1, i)+", @@session.time_zone, "+r.span(zone, zone+1)+")")
	}
}
