package importinto

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// importTarget returns the target columns for the fields of an input record. It also returns a map from each lower-case target name
// to the corresponding column or user variable of LOAD DATA.
func importTarget(t *schema.Table, list []*ast.ColumnNameOrUserVar) (*tabular.Target, map[string]*ast.ColumnNameOrUserVar) {
	target, destinations := new(tabular.Target), make(map[string]*ast.ColumnNameOrUserVar)
	implicit := len(list) == 0
	if implicit {
		for _, i := range t.Listed() {
			if c := t.Columns[i]; c.Generated == nil {
				list = append(list, &ast.ColumnNameOrUserVar{ColumnName: &ast.ColumnName{Name: ast.NewCIStr(c.Name)}})
			}
		}
	}
	for _, c := range t.Named() {
		target.Others = append(target.Others, tabular.TargetColumn{
			Name: c.Name, Type: importType(c), Optional: implicit && c.Invisible,
			NotNull: mysql.HasNotNullFlag(uint(c.Type.Flag)), AutoIncrement: c.IsAutoIncrement(), Generated: c.Generated != nil,
		})
	}
	for i, dest := range list {
		to := tabular.TargetColumn{Name: fmt.Sprintf("@%d", i+1), Type: "TEXT"}
		if dest.ColumnName == nil {
			to.Variable = dest.UserVar.Name
		} else {
			to.Name = dest.ColumnName.Name.O
			at := slices.IndexFunc(target.Others, func(c tabular.TargetColumn) bool { return strings.EqualFold(c.Name, to.Name) })
			if at >= 0 {
				to = target.Others[at]
				target.Others = slices.Delete(target.Others, at, at+1)
			}
		}
		target.Columns = append(target.Columns, to)
		destinations[strings.ToLower(to.Name)] = dest
	}
	for _, dest := range list { // a file with its own column names fills the variable of the same name
		if dest.UserVar == nil || destinations[strings.ToLower(dest.UserVar.Name)] != nil {
			continue
		}
		name := dest.UserVar.Name
		target.Others = slices.DeleteFunc(target.Others, func(c tabular.TargetColumn) bool { return strings.EqualFold(c.Name, name) })
		target.Others = append(target.Others, tabular.TargetColumn{Name: name, Type: "TEXT"})
		destinations[strings.ToLower(name)] = dest
	}
	return target, destinations
}

// importType returns the type of a column, with its SRID.
func importType(c *schema.Column) string {
	if srid, ok := spatial.SRIDOf(c.Type); ok {
		return fmt.Sprintf("%s SRID %d", schema.TypeString(c.Type), srid)
	}
	return schema.TypeString(c.Type)
}

// checkImportVariables fails unless each variable that the SET clause of stmt reads is filled by exactly one column of the
// files. filled lists the destinations of these columns.
func checkImportVariables(stmt *ast.LoadDataStmt, filled []*ast.ColumnNameOrUserVar) error {
	if len(filled) == 0 { // empty files
		return nil
	}
	read := map[string]bool{}
	for _, a := range stmt.ColumnAssignments {
		astutil.Each(a.Expr, func(v *ast.VariableExpr) {
			if !v.IsSystem {
				read[strings.ToLower(v.Name)] = true
			}
		})
	}
	for _, dest := range stmt.ColumnsAndUserVars {
		if dest.UserVar == nil || !read[strings.ToLower(dest.UserVar.Name)] {
			continue
		}
		if at := slices.Index(filled, dest); at < 0 || slices.Contains(filled[at+1:], dest) {
			return sqlerr.Errorf(mysql.ErrUnknown, "The variable @%s needs exactly one column of the files. "+
				"In Parquet and JSON, that is the column of the same name", dest.UserVar.Name)
		}
	}
	return nil
}
