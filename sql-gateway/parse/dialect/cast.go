package dialect

import "slices"

// charsetShorthands maps the keywords that may follow CHAR to the character sets that they stand for.
var charsetShorthands = map[string]string{"ascii": "latin1", "unicode": "ucs2"}

// castTarget rewrites the target type of the CAST or CONVERT at token i, if the parser does not know its spelling.
//
//	CAST(a AS NCHAR(3))  =>  CAST(a AS CHAR(3))
func (r *rewriter) castTarget(i int) {
	if r.at(i+1) != "(" {
		return
	}
	end := r.closingParen(i + 1)
	start := end
	for start > i+2 && !(r.tokens[start-1].Depth == r.tokens[i].Depth+1 && (r.at(start-1) == "as" || r.at(start-1) == ",")) {
		start--
	}
	if start <= i+2 || start == end {
		return
	}
	if spelling := r.castSpelling(start, end); spelling != "" {
		r.replace(r.tokens[start].From, r.tokens[end-1].To(), spelling)
	}
}

// castSpelling returns the parser's spelling of the type in tokens [start, end), or "" if they need no change.
func (r *rewriter) castSpelling(start, end int) string {
	national, rest := true, start+1
	switch first := r.at(start); {
	case first == "double" && r.at(rest) == "precision" && rest+1 == end:
		return "DOUBLE"
	case first == "national" && (r.at(rest) == "char" || r.at(rest) == "character"):
		rest++
	case first == "char" || first == "character":
		national = false
	case first != "nchar":
		return ""
	}
	length := ""
	if r.at(rest) == "(" {
		next := r.closingParen(rest) + 1
		length, rest = r.span(rest, next), next
	}
	var words []string
	for _, t := range r.tokens[rest:end] {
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
