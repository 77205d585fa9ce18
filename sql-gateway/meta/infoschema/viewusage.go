package infoschema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// viewUsageDefinitions are the tables that list what the queries of views name directly.
const viewUsageDefinitions = `
VIEW_TABLE_USAGE
	VIEW_CATALOG l, VIEW_SCHEMA s, VIEW_NAME s, TABLE_CATALOG l, TABLE_SCHEMA s, TABLE_NAME s
VIEW_ROUTINE_USAGE
	TABLE_CATALOG l, TABLE_SCHEMA s, TABLE_NAME s, SPECIFIC_CATALOG l, SPECIFIC_SCHEMA s, SPECIFIC_NAME s
`

// viewUsage returns a row for each distinct name that used finds in a view. Like the view's definition, these need SHOW VIEW.
func viewUsage(src *scope, used func(view *schema.Table, query ast.Node) []schema.TableName) (rows []Row) {
	src.eachTable(false, func(t *schema.Table) {
		if t.View == nil {
			return
		}
		if p, _ := src.Access().Table(strings.ToLower(t.DB), strings.ToLower(t.Name)); p&account.ShowView == 0 {
			return
		}
		query, err := dialect.ParseStored(t.View.Select)
		if err != nil {
			src.WarnIncomplete(fmt.Errorf("cannot parse the view %s.%s: %w", t.DB, t.Name, err))
			return
		}
		names := used(t, query)
		slices.SortFunc(names, func(a, b schema.TableName) int { return cmp.Or(cmp.Compare(a.DB, b.DB), cmp.Compare(a.Name, b.Name)) })
		for _, n := range slices.Compact(names) {
			rows = append(rows, Row{catalogName, t.DB, t.Name, catalogName, n.DB, n.Name})
		}
	})
	return rows
}

// viewTableUsage lists the tables and views on which the reader has a privilege, including those that no longer exist.
func viewTableUsage(src *scope) []Row {
	return viewUsage(src.namedBy("VIEW_SCHEMA", "VIEW_NAME"), func(view *schema.Table, query ast.Node) (names []schema.TableName) {
		ctes := make(map[string]bool)
		astutil.Each(query, func(cte *ast.CommonTableExpression) { ctes[cte.Name.L] = true })
		astutil.Each(query, func(s *ast.TableSource) {
			n, ok := s.Source.(*ast.TableName)
			if !ok || n.Schema.L == "" && ctes[n.Name.L] {
				return
			}
			name := schema.TableName{DB: cmp.Or(n.Schema.O, view.DB), Name: n.Name.O}
			if e := src.Schema().Entry(name.DB, name.Name); e != nil {
				names = append(names, e.TableName())
			} else if own, columns := src.Access().Table(strings.ToLower(name.DB), n.Name.L); (own|columns)&account.OnTable != 0 {
				names = append(names, name)
			}
		})
		return names
	})
}

// viewRoutineUsage lists the stored functions that the reader sees in ROUTINES.
func viewRoutineUsage(src *scope) []Row {
	return viewUsage(src.namedBy("TABLE_SCHEMA", "TABLE_NAME"), func(_ *schema.Table, query ast.Node) (names []schema.TableName) {
		astutil.Each(query, func(call *ast.FuncCallExpr) { // a stored query qualifies the names of stored functions
			r := src.Schema().Routine(schema.FunctionKind, call.Schema.O, call.FnName.O)
			if r != nil && seesRoutine(src.Access(), r) {
				names = append(names, schema.TableName{DB: r.DB, Name: r.Name})
			}
		})
		return names
	})
}
