package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

func init() {
	extend(
		statement("start transaction", parseStartTransaction),
		statement("lock table|tables", parseLockAliases),
	)
}

// BeginStmt is BEGIN or START TRANSACTION.
type BeginStmt struct {
	ddlNode
	// Mode is ast.Optimistic, ast.Pessimistic or "".
	Mode                                    string
	ReadOnly, ReadWrite, ConsistentSnapshot bool
	// AsOf is the expression of AS OF TIMESTAMP, or nil.
	AsOf ast.ExprNode
}

// Accept implements ast.Node.
func (n *BeginStmt) Accept(v ast.Visitor) (ast.Node, bool) {
	return accept(n, v, func(n *BeginStmt) bool { return n.AsOf == nil || acceptChild(&n.AsOf, v) })
}

// decodeBegin adds the characteristics that the parser drops.
func decodeBegin(n *ast.BeginStmt, text syntax.Tokens) *BeginStmt {
	if n.AsOf != nil {
		return &BeginStmt{ReadOnly: true, AsOf: n.AsOf.TsExpr}
	}
	return &BeginStmt{Mode: n.Mode, ReadOnly: n.ReadOnly, ReadWrite: text.Has("write"), ConsistentSnapshot: text.Has("consistent")}
}

// CompletionTypeNone is the completion type of a COMMIT or ROLLBACK that has only AND NO CHAIN or NO RELEASE.
const CompletionTypeNone ast.CompletionType = 100

func decodeCompletion(how *ast.CompletionType, text syntax.Tokens) {
	if *how == ast.CompletionTypeDefault && text.Has("no") {
		*how = CompletionTypeNone
	}
}

// parseLockAliases parses LOCK TABLES t [AS] alias READ without the aliases. A locked table may be used under any alias.
func parseLockAliases(s *source) ast.StmtNode {
	for more := true; more; more = s.Accept(",") {
		s.QualifiedName()
		if start := s.Pos; !s.Is("read") && !s.Is("write") {
			s.Accept("as")
			if s.Identifier(); s.Err != nil {
				return nil
			}
			s.set(start, s.Pos, "")
		}
		s.Pos = s.NextOf(s.Pos, ",")
	}
	s.Pos = 2
	return parseAs[ast.StmtNode](s, "LOCK TABLES")
}

// parseStartTransaction parses START TRANSACTION with several characteristics; the parser accepts only one at a time.
func parseStartTransaction(s *source) ast.StmtNode {
	stmt := new(BeginStmt)
	for more := true; more; more = s.Accept(",") {
		switch {
		case !stmt.ReadWrite && s.Accept("read", "only"):
			stmt.ReadOnly = true
		case !stmt.ReadOnly && s.Accept("read", "write"):
			stmt.ReadWrite = true
		default:
			s.Expect("with", "consistent", "snapshot")
			stmt.ConsistentSnapshot = true
		}
	}
	return stmt
}
