package dialect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// The names of the internal forms to which the extensions rewrite their syntax. Views and tables of earlier releases are stored in
// these forms, so they must not change.
const (
	filterCall       = "scree_filter"
	withinGroupCall  = "scree_within_group"
	distinctCall     = "scree_distinct"
	overCall         = "scree_over"
	qualifyWindow    = "scree_qualify"
	groupByAllCall   = "scree_all"
	groupingSetsCall = "scree_grouping_sets"
	rollupCall       = "scree_rollup"
	emptySetCall     = "scree_no_keys"
	nullOrderCall    = "scree_null_order"
	fullJoinMarker   = "scree_full_join"
	jsonTableCall    = "scree_json_table"
	seriesCall       = "scree_generate_series"
	seriesStepCall   = "scree_step"
	filesCall        = "scree_files"
	likePatternCall  = "scree_like_pattern"
	soundsLikeCall   = "scree_sounds_like"
	introducedCall   = "scree_introduced"
	intervalCall     = "scree_value"
	defaultCall      = "scree_default"
	invisibleMark    = "scree_invisible"
	visibleMark      = "scree_visible"
	dualTable        = "scree_dual"
	notLateral       = "scree_not_lateral"
	indexNameMark    = "scree_index:"
	geometryMark     = "scree_geometry:"
	sridMark         = "scree_srid:"
	spatialMark      = "scree_spatial"
)

// mayHaveInternalForm reports whether a text may have an internal form, as the extensions write it or as the parser prints it.
func mayHaveInternalForm(text string) bool {
	markers := []string{"scree_", "SCREE_", "json_value", "JSON_VALUE", noLimit}
	return slices.ContainsFunc(markers, func(s string) bool { return strings.Contains(text, s) })
}

// decodeStatement replaces the internal forms in the parser's tree of a text by the nodes that they stand for, and adds the clauses
// that the parser drops.
func decodeStatement(stmt ast.StmtNode, text string, mode mysql.SQLMode) ast.StmtNode {
	if mayHaveInternalForm(text) {
		astutil.Rewrite(stmt, nil, decode)
	}
	switch n := stmt.(type) {
	case *ast.DropProcedureStmt:
		return &DropRoutineStmt{Kind: string(program.Procedure), Name: n.ProcedureName, IfExists: n.IfExists}
	case *ast.CreateViewStmt:
		return &CreateViewStmt{CreateViewStmt: n, CheckOption: checkOptionOf(syntax.Parts(text, mode))}
	case *ast.CreateUserStmt:
		return &CreateUserStmt{CreateUserStmt: n}
	case *ast.BRIEStmt:
		return &BackupStmt{n, n}
	case *ast.SetStmt:
		return &SetStmt{SetStmt: n, Scopes: scopesOf(n, text, mode)}
	case *ast.BeginStmt:
		return decodeBegin(n, syntax.Parts(text, mode))
	case *ast.CommitStmt:
		decodeCompletion(&n.CompletionType, syntax.Parts(text, mode))
	case *ast.RollbackStmt:
		decodeCompletion(&n.CompletionType, syntax.Parts(text, mode))
	case *ast.ExplainStmt: // the parser reports the format "row" without a FORMAT clause
		if words := syntax.Parts(text, mode); words.Match(1, "format =") || words.Match(1, "analyze format =") {
			n.Format = cmp.Or(n.Format, "row")
		} else {
			n.Format = ""
		}
	}
	return stmt
}

// Label returns TiDB's name for the type of a statement.
func Label(stmt ast.StmtNode) string {
	switch n := stmt.(type) {
	case *CreateViewStmt:
		stmt = n.CreateViewStmt
	case *CreateUserStmt:
		stmt = n.CreateUserStmt
	case *SetStmt:
		stmt = n.SetStmt
	case *BeginStmt:
		return "Begin"
	case *TableStmt:
		if n.Op == "optimize" {
			return "Optimize"
		}
	}
	return ast.GetStmtLabel(stmt)
}

// decode returns the node that n stands for. Its children have been decoded.
func decode(node ast.Node) ast.Node {
	switch n := node.(type) {
	case *ast.FuncCallExpr:
		return decodeCall(n)
	case *ast.WindowFuncExpr:
		if args, ok := internalCall(cmp.Or(n.Args...), overCall, 1); ok {
			call := aggregateCallOf(args[0])
			call.Over = &n.Spec
			return call
		}
	case *ast.PatternLikeOrIlikeExpr:
		return soundexComparison(n)
	case *ast.ByItem:
		if key, ok := n.Expr.(*NullsGreatest); ok && n.Desc {
			key.Desc, n.Desc = true, false
		}
	case *ast.SelectStmt:
		decodeQualify(n)
		decodeDual(n)
	case *ast.SetOprStmt:
		if hasNestedWith(n) && n.Limit != nil && n.Limit.Offset == nil && isNoLimit(n.Limit.Count) {
			n.Limit = nil
		}
	case *ast.Join:
		decodeFullJoin(n)
	case *ast.TableSource:
		decodeTableFunction(n)
		if len(n.ColumnNames) > 0 && n.ColumnNames[0].L == notLateral {
			n.Lateral, n.ColumnNames = false, n.ColumnNames[1:]
		}
	case *ast.ColumnDef:
		decodeGeometryType(n)
	case *ast.ColumnOption:
		decodeVisibility(n)
		decodeSRID(n)
	case *ast.Constraint:
		decodeSpatialIndex(n)
		if name, ok := strings.CutPrefix(n.Name, indexNameMark); ok && n.Tp == ast.ConstraintForeignKey {
			n.Name, n.Expr = "", &indexName{name: name}
		}
	}
	return node
}

func decodeCall(n *ast.FuncCallExpr) ast.ExprNode {
	if n.Schema.L != "" {
		return n
	}
	switch name, args := n.FnName.L, n.Args; {
	case name == distinctCall && len(args) == 1:
		return &AggregateCall{Call: args[0], Distinct: true}
	case name == withinGroupCall && len(args) == 3:
		call := aggregateCallOf(args[0])
		descending, ok := args[2].(ast.ValueExpr)
		call.Within, call.Descending = args[1], ok && descending.GetValue() == int64(1)
		return call
	case name == filterCall && len(args) == 2:
		call := aggregateCallOf(args[0])
		call.Filter = args[1]
		return call
	case name == groupByAllCall:
		return &Grouping{Kind: GroupByAll}
	case name == groupingSetsCall:
		return &Grouping{Kind: GroupingSets, Args: args}
	case name == rollupCall:
		return &Grouping{Kind: Rollup, Args: args}
	case name == emptySetCall:
		return &Grouping{Kind: EmptySet}
	case name == nullOrderCall && len(args) == 1:
		return &NullsGreatest{Key: args[0]}
	case name == likePatternCall && len(args) == 2:
		return &EscapedPattern{Pattern: args[0], Escape: astutil.Unparen(args[1])}
	case name == introducedCall && len(args) == 2:
		return &Introduced{Charset: literalText(args[0]), Bytes: []byte(literalText(args[1]))}
	case name == intervalCall && len(args) == 1:
		return &ast.ParenthesesExpr{Expr: astutil.Unparen(args[0])}
	case name == defaultCall && len(args) == 1:
		return args[0]
	case name == "json_value" && len(args) == 7:
		out := &JSONValue{Doc: args[0], Path: args[1], Defaults: [2]ast.ExprNode{args[4], args[6]}}
		out.Returning, _ = args[2].(*ast.FuncCastExpr)
		out.Actions = [2]string{literalText(args[3]), literalText(args[5])}
		return out
	}
	return n
}

// aggregateCallOf returns the node to which a further clause of call is added.
func aggregateCallOf(call ast.ExprNode) *AggregateCall {
	if n, ok := call.(*AggregateCall); ok {
		return n
	}
	return &AggregateCall{Call: call}
}

// literalText returns the bytes of a string or hexadecimal literal.
func literalText(n ast.ExprNode) string {
	if v, ok := n.(*driver.ValueExpr); ok {
		return string(v.GetBytes())
	}
	return ""
}

// internalCall returns the arguments of node if it calls the given function with n arguments.
func internalCall(node ast.Node, name string, n int) ([]ast.ExprNode, bool) {
	call, ok := node.(*ast.FuncCallExpr)
	if !ok || call.FnName.L != name || call.Schema.L != "" || len(call.Args) != n {
		return nil, false
	}
	return call.Args, true
}

// decodeQualify moves the condition of QUALIFY out of the named windows.
func decodeQualify(s *ast.SelectStmt) {
	i := slices.IndexFunc(s.WindowSpecs, func(w ast.WindowSpec) bool { return w.Name.L == qualifyWindow && w.PartitionBy != nil })
	if i < 0 {
		return
	}
	having, _ := Conditions(s)
	condition := s.WindowSpecs[i].PartitionBy.Items[0].Expr
	if added, ok := condition.(*ast.ParenthesesExpr); ok {
		condition = added.Expr
	}
	s.Having = &ast.HavingClause{Expr: &qualified{having: having, qualify: condition}}
	if s.WindowSpecs = slices.Delete(s.WindowSpecs, i, i+1); len(s.WindowSpecs) == 0 {
		s.WindowSpecs = nil
	}
}

// decodeTableFunction replaces the lateral derived table whose only field calls a table function.
func decodeTableFunction(ts *ast.TableSource) {
	s, ok := ts.Source.(*ast.SelectStmt)
	if !ok || !ts.Lateral || s.From != nil || s.Fields == nil || len(s.Fields.Fields) != 1 {
		return
	}
	field := s.Fields.Fields[0].Expr
	if args, ok := internalCall(field, jsonTableCall, 3); ok {
		ts.Lateral, ts.Source = false, &JSONTable{Doc: args[0], Path: literalText(args[1]), Columns: literalText(args[2])}
	}
	if call, ok := field.(*ast.FuncCallExpr); ok && call.FnName.L == filesCall {
		if files := decodeFileTable(call.Args); files != nil {
			ts.Lateral, ts.Source = false, files
		}
	}
	if call, ok := field.(*ast.FuncCallExpr); ok && call.FnName.L == seriesCall {
		series := &Series{Args: call.Args}
		for i, arg := range call.Args {
			step, _ := internalCall(arg, seriesStepCall, 1)
			if interval, ok := internalCall(cmp.Or(step...), ast.DateAdd, 3); ok {
				series.Args[i], series.Unit = interval[1], interval[2].(*ast.TimeUnitExpr).Unit
			}
		}
		ts.Lateral, ts.Source = false, series
	}
}
