package bind

import (
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/hint"
)

// A hint may target another query block with @name. The name is either declared by QB_NAME, or is the number of the block in text
// order: sel_1 is the outermost SELECT.

// namedHints returns the hints that target s by name. The statement is searched once, at the first hint that names a block.
func (b *builder) namedHints(s *ast.SelectStmt) []*ast.TableOptimizerHint {
	if b.blockHints == nil && slices.ContainsFunc(s.TableHints, namesBlock) && b.vars != nil {
		f := &blockFinder{blocks: map[string]*ast.SelectStmt{}}
		astutil.Each(b.vars.root, f.visit)
		b.blockHints = f.assign(b)
	}
	return b.blockHints[s]
}

func namesBlock(h *ast.TableOptimizerHint) bool { return h.HintName.L != "qb_name" && h.QBName.L != "" }

// blockFinder collects the query blocks of a statement by name, and the hints that name one.
type blockFinder struct {
	blocks map[string]*ast.SelectStmt
	count  int
	hints  []*ast.TableOptimizerHint
}

func (f *blockFinder) visit(s *ast.SelectStmt) {
	f.count++
	f.blocks["sel_"+strconv.Itoa(f.count)] = s
	for _, h := range s.TableHints {
		switch {
		case h.HintName.L == "qb_name":
			f.blocks[h.QBName.L] = s
		case namesBlock(h):
			f.hints = append(f.hints, h)
		}
	}
}

// assign groups the hints by the block that they name, and warns about unknown names.
func (f *blockFinder) assign(b *builder) map[*ast.SelectStmt][]*ast.TableOptimizerHint {
	out := map[*ast.SelectStmt][]*ast.TableOptimizerHint{}
	for _, h := range f.hints {
		s := f.blocks[h.QBName.L]
		if s == nil {
			b.warn(hint.CodeInapplicable, "Hint "+hintText(h)+" is ignored due to unknown query block name")
			continue
		}
		out[s] = append(out[s], h)
	}
	return out
}
