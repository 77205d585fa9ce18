package session

import (
	"strings"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// A command that exceeds the budget of all commands runs alone. One that cannot fit in the process even then is refused. These are
// the least that a statement has been measured to need.
const (
	// writtenCopies is the memory of a statement that writes its values, as a multiple of their size.
	writtenCopies = 7
	// syntaxBytes is the memory of the syntax tree and the plan of one item of a list.
	syntaxBytes = 1000
)

// checkFits fails if a statement needs more bytes than the process has for it.
func (s *Session) checkFits(bytes int, advice string) error {
	const alwaysFits = 4 << 20
	if bytes <= alwaysFits {
		return nil
	}
	if most := s.gw.HeapLimit(); int64(bytes) > most {
		return value.Errorf(value.CodeMemoryQuota, "Your query has been cancelled due to exceeding the allowed memory limit "+
			"for a single SQL query: it needs more than the %d bytes that memory-limit leaves for it; %s", most, advice)
	}
	return nil
}

// checkLists is checkFits for the syntax trees of a text.
func (s *Session) checkLists(text string) error {
	const advice = "shorten its lists"
	if len(text) < longText || s.checkFits(syntaxBytes*strings.Count(text, ","), advice) == nil {
		return nil
	}
	scanner, items, most, first := syntax.New(text, s.parser.mode), 0, 0, syntax.Token{}
	for t := scanner.Next(); t.Kind != syntax.End; t = scanner.Next() {
		switch {
		case t.Is(";"):
			items, first = 0, syntax.Token{}
		case first.Kind == syntax.End:
			first = t
		case t.Is(",") && !first.Is("insert") && !first.Is("replace"): // the rows of these get no syntax tree
			items++
			most = max(most, items)
		}
	}
	return s.checkFits(syntaxBytes*most, advice)
}
