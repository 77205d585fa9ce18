package dialect

import (
	"fmt"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// maxLiveTokens bounds what the parser has on its stack, and how deep the tree is that it makes, both before anything can
// check the tree: a few hundred bytes for each token, on the heap and on the goroutine's stack, which must not overflow.
const maxLiveTokens = 1 << 18

// checkNesting refuses texts whose tree could be too deep, from their tokens alone. Lists are wide and not deep, so
// what counts are the tokens since the last comma, at the current level of parentheses and at every level around it.
func checkNesting(text string, mode mysql.SQLMode) error {
	if len(text) <= maxLiveTokens {
		return nil // a token has at least one byte
	}
	var levels []int    // live tokens at each of the levels around
	here, below := 0, 0 // at this level, and at all around it
	s := syntax.New(text, mode)
	for {
		t := s.Next()
		switch {
		case t.Kind == syntax.End:
			return nil
		case t.Is("("):
			levels = append(levels, here+1)
			below, here = below+here+1, 0
		case t.Is(")"):
			if n := len(levels); n > 0 { // all of the level is one token of that around it
				here, levels = levels[n-1], levels[:n-1]
				below -= here
			}
		case t.Is(","):
			here = 0
		case t.Is(";"):
			here, below, levels = 0, 0, levels[:0]
		default:
			here++
		}
		if below+here > maxLiveTokens {
			message := fmt.Sprintf("Thread stack overrun: the statement has an expression of more than %d tokens", maxLiveTokens)
			return &sqlerr.Error{Code: mysql.ErrStackOverrunNeedMore, Message: message}
		}
	}
}
