package dialect

import (
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// noFollowers rewrites FOLLOWERS=0, which the parser rejects, to a placeholder. A fixup restores the 0.
func (r *rewriter) noFollowers(i int) {
	const placeholder = 1<<31 - 1
	if i++; r.Word(i) == "=" {
		i++
	}
	inPolicy := r.Match(0, "create|alter placement") || r.Match(0, "create or replace placement")
	if !inPolicy || r.At(i).Kind != syntax.Number || strings.Trim(r.Tokens[i].Text, "0") != "" {
		return
	}
	r.set(i, i+1, strconv.Itoa(placeholder))
	r.fixups = append(r.fixups, func(stmt ast.StmtNode) ast.StmtNode {
		var options []*ast.PlacementOption
		switch s := stmt.(type) {
		case *ast.CreatePlacementPolicyStmt:
			options = s.PlacementOptions
		case *ast.AlterPlacementPolicyStmt:
			options = s.PlacementOptions
		}
		for _, o := range options {
			if o.Tp == ast.PlacementOptionFollowerCount && o.UintValue == placeholder {
				o.UintValue = 0
			}
		}
		return stmt
	})
}
