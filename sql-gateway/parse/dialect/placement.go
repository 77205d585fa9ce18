package dialect

import (
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// definesPolicy reports whether the text is CREATE [OR REPLACE] or ALTER PLACEMENT POLICY.
func (r *rewriter) definesPolicy() bool {
	return (r.at(0) == "create" || r.at(0) == "alter") && (r.at(1) == "placement" || r.at(1) == "or" && r.at(3) == "placement")
}

// noFollowers rewrites FOLLOWERS=0, which the parser rejects, to a placeholder. A fixup restores the 0.
func (r *rewriter) noFollowers() {
	const placeholder = 1<<31 - 1
	found := false
	for i := range r.tokens {
		at := i + 1
		if r.at(at) == "=" {
			at++
		}
		if r.at(i) == "followers" && at < len(r.tokens) && strings.Trim(r.span(at, at+1), "0") == "" {
			r.replace(r.tokens[at].From, r.tokens[at].To(), strconv.Itoa(placeholder))
			found = true
		}
	}
	if !found {
		return
	}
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
