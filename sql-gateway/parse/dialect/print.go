package dialect

import (
	"bytes"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// PrintQuery prints a query in the syntax that ParseStored reads. Tables without a database get db, if it is not empty; names of
// common table expressions do not.
func PrintQuery(query ast.Node, db string) (string, error) {
	var out bytes.Buffer
	const flags = format.DefaultRestoreFlags | format.RestoreStringEscapeBackslash | format.RestoreStringWithoutCharset
	ctx := format.NewRestoreCtx(flags, &out)
	ctx.DefaultDB = db
	defer EachHint(query, decodeViewHint) // the walk also removes the wrappers
	err := astutil.Rewrite(query, nil, printable).Restore(ctx)
	return out.String(), err
}

// ShowQuery returns the stored query of a view without the internal forms that earlier releases have stored.
func ShowQuery(text string) string {
	if !mayHaveInternalForm(text) && !strings.Contains(text, "_FUNC(") { // see keywordCall
		return text
	}
	if stmt, err := ParseStored(text); err == nil {
		if shown, err := PrintQuery(stmt, ""); err == nil {
			return shown
		}
	}
	return text
}

// printable corrects or wraps a node that the parser would print wrongly. Any walk removes the wrapper again.
func printable(node ast.Node) ast.Node {
	switch n := node.(type) {
	case *driver.ValueExpr: // the parser prints either no introducers, or one before every string
		if n.Type.GetFlag()&mysql.UnderScoreCharsetFlag != 0 {
			return introducedLiteral{n}
		}
	case *ast.FuncCallExpr:
		if n.Schema.L == "" && (n.FnName.L == ast.InsertFunc || n.FnName.L == ast.CharFunc && len(n.Args) > 1) {
			return keywordCall{n}
		}
	case *ast.FuncCastExpr:
		if n.Tp.GetType() == mysql.TypeTiDBVectorFloat32 && n.Tp.GetFlen() >= 0 {
			return vectorCast{n}
		}
	case *ast.Join:
		if n.Tp == FullJoin {
			n.Left = fullJoinOperand{n.Left}
		}
	case *ast.TableSource:
		switch n.Source.(type) {
		case *Series, *FileTable:
			if len(n.ColumnNames) > 0 {
				return renamedFunction{n}
			}
		}
	case *ast.TableOptimizerHint:
		if isViewHint(n.HintName.L) { // the parser prints O as the name, and chooses the form of the arguments by L
			n.HintName.L = viewHintCarrier
		}
	case *ast.SetOprStmt:
		if hasNestedWith(n) && n.Limit == nil { // see nestedWith, which ParseStored does not apply
			n.Limit = &ast.Limit{Count: ast.NewValueExpr(uint64(math.MaxUint64), "", "")}
		}
	case *ast.SetOprSelectList:
		dropRepeatedWith(n)
		encloseLockingOperand(n)
	}
	return node
}

// fullJoinOperand prints the left operand of a FullJoin, and the words before JOIN.
type fullJoinOperand struct{ ast.ResultSetNode }

// Restore implements ast.Node.
func (n fullJoinOperand) Restore(ctx *format.RestoreCtx) error {
	_, nested := n.ResultSetNode.(*ast.Join)
	ctx.WritePlain(when(nested, "("))
	defer ctx.WriteKeyWord(when(nested, ")") + " FULL OUTER")
	return n.ResultSetNode.Restore(ctx)
}

// renamedFunction prints a table function with its column list, which the parser prints only for queries.
type renamedFunction struct{ *ast.TableSource }

// Restore implements ast.Node.
func (n renamedFunction) Restore(ctx *format.RestoreCtx) error {
	err := (&ast.TableSource{Source: n.Source, AsName: n.AsName}).Restore(ctx)
	for i, name := range n.ColumnNames {
		ctx.WritePlain(when(i == 0, "(") + when(i > 0, ", ") + sqlquote.Identifier(name.O))
	}
	ctx.WritePlain(")")
	return err
}

// introducedLiteral prints a literal with its introducer.
type introducedLiteral struct{ *driver.ValueExpr }

// Restore implements ast.Node. Bytes that are not UTF-8 are printed in hexadecimal, because the catalog stores text.
func (v introducedLiteral) Restore(r *format.RestoreCtx) error {
	r.WritePlain("_" + v.Type.GetCharset())
	if raw := v.GetBytes(); v.Kind() != driver.KindString || !utf8.Valid(raw) {
		r.WritePlainf(" x'%x'", raw)
		return nil
	}
	return v.ValueExpr.Restore(r)
}

// keywordCall prints a call of CHAR or INSERT, to which the parser gives names of its own.
type keywordCall struct{ *ast.FuncCallExpr }

// Restore implements ast.Node. The last argument of CHAR is its character set, or NULL.
func (c keywordCall) Restore(r *format.RestoreCtx) error {
	if c.FnName.L == ast.InsertFunc {
		return restore(r, "INSERT(", c.Args, ")")
	}
	last := len(c.Args) - 1
	set := literalText(c.Args[last])
	return restore(r, "CHAR(", c.Args[:last], verbatim(when(set != "", " USING "+sqlquote.Identifier(set))), ")")
}

// vectorCast prints a cast to VECTOR(n), which the parser prints without n.
type vectorCast struct{ *ast.FuncCastExpr }

// Restore implements ast.Node.
func (c vectorCast) Restore(r *format.RestoreCtx) error {
	r.WritePlain("CAST(")
	err := c.Expr.Restore(r)
	r.WritePlainf(" AS VECTOR(%d))", c.Tp.GetFlen())
	return err
}

// dropRepeatedWith removes the second reference to the WITH clause of a parenthesized SELECT. The parser attaches the clause to the
// SELECT and to its parentheses, so it would be printed twice.
func dropRepeatedWith(list *ast.SetOprSelectList) {
	if len(list.Selects) == 1 {
		if only, ok := list.Selects[0].(*ast.SelectStmt); ok && only.With == list.With {
			list.With = nil
		}
	}
}

// encloseLockingOperand puts the last operand of a set operation in parentheses if it has a locking clause. The parser prints that
// clause before the operation's ORDER BY and LIMIT, where it is a syntax error otherwise.
func encloseLockingOperand(list *ast.SetOprSelectList) {
	if n := len(list.Selects); n > 1 {
		if last, ok := list.Selects[n-1].(*ast.SelectStmt); ok && last.LockInfo != nil && last.LockInfo.LockType != ast.SelectLockNone {
			last.IsInBraces = true
		}
	}
}
