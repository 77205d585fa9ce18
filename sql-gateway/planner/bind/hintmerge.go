package bind

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
)

// useIndexMerge applies USE_INDEX_MERGE: each branch of a disjunction is read through one of the named indexes, or through any
// index if the hint names none.
func (h hintResolver) useIndexMerge(hint *ast.TableOptimizerHint) {
	for _, s := range h.tables(hint) {
		if s.scan == nil {
			continue
		}
		s.scan.Hints.Merge = true
		if len(hint.Indexes) > 0 {
			h.index(hint)
		}
	}
}

// noIndexMerge applies NO_INDEX_MERGE to the tables that the hint names, or to all tables of the block if it names none.
func (h hintResolver) noIndexMerge(hint *ast.TableOptimizerHint) {
	list := h.scope.sources
	if len(hint.Tables) > 0 {
		list = h.tables(hint)
	}
	for _, s := range list {
		if s.scan != nil {
			s.scan.Hints.NoMerge = true
		}
	}
}
