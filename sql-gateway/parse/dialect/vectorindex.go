package dialect

import (
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// distanceFunctions maps the values of MariaDB's option DISTANCE to TiDB's functions. dot is Scree's own.
var distanceFunctions = map[string]string{
	"euclidean": "VEC_L2_DISTANCE", "cosine": "VEC_COSINE_DISTANCE", "dot": "VEC_NEGATIVE_INNER_PRODUCT",
}

// vectorIndex rewrites MariaDB's definition of a vector index to TiDB's. M is a parameter of HNSW, which TiDB's
// syntax requests without parameters.
//
//	VECTOR [KEY] k (e) M=8 DISTANCE=cosine  =>  VECTOR INDEX k ((VEC_COSINE_DISTANCE(e))) USING HNSW
func (r *rewriter) vectorIndex(i int) {
	open := i + 1
	for open < len(r.Tokens) && r.Word(open) != "(" && r.Word(open) != "," {
		open++
	}
	_, isName := r.At(open + 1).Identifier()
	if !r.startsVectorIndex(i, open) || r.Word(open) != "(" || r.ClosingParen(open) < 0 {
		return
	}
	switch {
	case r.Word(i+1) == "key":
		r.set(i+1, i+2, "INDEX")
	case r.Word(i+1) != "index" && isName:
		r.set(i, i+1, "VECTOR INDEX ")
	case r.Word(i+1) != "index":
		return // a column named vector
	}
	end, function := r.ClosingParen(open), ""
	for at := end + 1; at < len(r.Tokens) && r.Word(at) != "," && r.Tokens[at].Depth >= r.Tokens[i].Depth; at++ {
		if r.Word(at+1) != "=" || at+2 >= len(r.Tokens) {
			continue
		}
		value := strings.ToLower(strings.Trim(r.Tokens[at+2].Text, "'\"`"))
		switch option, _ := r.At(at).Identifier(); strings.ToLower(option) {
		case "m":
			if _, err := strconv.ParseUint(value, 10, 64); err == nil {
				r.set(at, at+3, " USING HNSW ")
			}
		case "distance":
			if function = distanceFunctions[value]; function == "" {
				r.err = sqlerr.New(mysql.ErrWrongArguments, "DISTANCE: want euclidean, cosine or dot")
			}
			r.set(at, at+3, " ")
		}
	}
	if function != "" {
		r.set(open, end+1, "(("+function+r.span(open, end+1)+"))")
	}
}

// startsVectorIndex reports whether the word VECTOR at token i may start the definition of an index whose columns are at open.
func (r *rewriter) startsVectorIndex(i, open int) bool {
	if i == 1 && r.Match(0, "create vector index") {
		return true
	}
	if !r.Match(0, "create|alter") || r.Word(1) != "table" && r.Word(2) != "table" {
		return false
	}
	isClause := r.Tokens[i].Depth == 0 && r.Word(i-1) == "add" ||
		r.Tokens[i].Depth == 1 && r.clauseStart(i) == i && r.OpeningParen(i) == r.Index("(")
	return isClause && (r.Match(i+1, "index|key") || open <= i+2 && !r.Match(i+1, "enum|set"))
}
