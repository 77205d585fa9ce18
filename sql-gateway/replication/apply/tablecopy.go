package apply

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// copyMethod is how the source has run an ALTER TABLE. The log does not say it. A source that copies the table
// stores each value again, under the statement's time zone and sql_mode.
type copyMethod uint8

const (
	unknownMethod copyMethod = iota
	inPlace
	byCopy
)

func (x *alteration) has(kinds ...ast.AlterTableType) bool {
	return slices.ContainsFunc(x.node.Specs, func(s *ast.AlterTableSpec) bool { return slices.Contains(kinds, s.Tp) })
}

func (x *alteration) sourceMethod() copyMethod {
	for _, s := range x.node.Specs {
		switch {
		case s.Algorithm == ast.AlgorithmTypeInplace, s.LockType == ast.LockTypeNone:
			return inPlace
		case s.Algorithm == ast.AlgorithmTypeCopy && slices.ContainsFunc(x.node.Specs, func(s *ast.AlterTableSpec) bool {
			return !schema.IsIdle(s) && s.Tp != ast.AlterTableRenameTable
		}):
			return byCopy
		}
	}
	switch {
	case slices.ContainsFunc(x.altered.Named(), x.needsCopy), x.has(ast.AlterTablePartition, ast.AlterTableRemovePartitioning),
		x.old.PrimaryKey() != nil && x.altered.PrimaryKey() == nil:
		return byCopy
	case !schema.ChangesColumnsInPlace(x.old, x.altered), slices.ContainsFunc(x.node.Specs, x.mayCopy),
		len(x.altered.Checks) > len(x.old.Checks), x.old.Engine != "", x.altered.Engine != "":
		return unknownMethod
	}
	return inPlace
}

// needsCopy reports whether no source can give a table the column c in place.
func (x *alteration) needsCopy(c *schema.Column) bool {
	was := x.old.ColumnByID(c.ID)
	if was == nil {
		return c.IsStored()
	}
	return c.Generated == nil && was.Type.Tp != c.Type.Tp && !(isString(was) && isString(c))
}

// mayCopy reports whether a clause may make the source copy the table, apart from what it does to columns.
func (x *alteration) mayCopy(s *ast.AlterTableSpec) bool {
	switch s.Tp {
	case ast.AlterTableAddConstraint:
		return s.Constraint.Tp == ast.ConstraintCheck || s.Constraint.Tp == ast.ConstraintForeignKey && x.st.ForeignKeyChecks
	case ast.AlterTableAddPartitions:
		return !x.old.Partitioning.IsRange() && !x.old.Partitioning.IsList()
	case ast.AlterTableAddColumns, ast.AlterTableDropColumn, ast.AlterTableModifyColumn, ast.AlterTableChangeColumn,
		ast.AlterTableRenameColumn, ast.AlterTableAlterColumn, ast.AlterTableRenameTable, ast.AlterTableOption, ast.AlterTableForce,
		ast.AlterTableDropIndex, ast.AlterTableRenameIndex, ast.AlterTableIndexInvisible, ast.AlterTableDropForeignKey,
		ast.AlterTableDropCheck, ast.AlterTableDropPartition, ast.AlterTableTruncatePartition:
		return false
	}
	return !schema.IsIdle(s)
}

// copyUpdates returns the statements that repeat what a copy of the table does to columns that the ALTER TABLE need not name.
func (x *alteration) copyUpdates() (updates []string) {
	update := "UPDATE " + quotedName(x.old) + " SET "
	for _, c := range x.old.Columns {
		if c.OnUpdateNow {
			update += c.Reference() + " = " + c.Reference() + ", "
		}
	}
	for _, c := range x.altered.Named() {
		switch was := x.old.ColumnByID(c.ID); {
		case was == nil:
		case was.IsStored() && c.IsStored() && x.old.ReadsTimestamp(was) && x.st.TimeZone != "": // a zone is logged if it was used
			computed := was.Generated.Expr
			switch was.Type.Tp {
			case column.TypeDate:
				computed = "CAST(" + computed + " AS DATE)"
			case column.TypeDatetime:
				computed = fmt.Sprintf("CAST(%s AS DATETIME(%d))", computed, max(was.Type.Decimal, 0))
			}
			updates = append(updates,
				update+fmt.Sprintf("%s = %s WHERE NOT (%[1]s <=> %[3]s)", was.Reference(), was.Generated.Expr, computed))
		case was.Generated == nil && isDate(was) && isDate(c):
			if where := rejectedDates(was.Reference(), mysql.SQLMode(x.st.SQLMode)); where != "" {
				updates = append(updates, update+was.Reference()+" = '0000-00-00' WHERE "+where)
			}
		}
	}
	return updates
}

func isDate(c *schema.Column) bool {
	return c.Type.Tp == column.TypeDate || c.Type.Tp == column.TypeDatetime
}

// rejectedDates returns the condition for the values of a column that become zero when they are stored under mode, or "". In strict
// mode they fail the statement, which is then not logged.
func rejectedDates(name string, mode mysql.SQLMode) string {
	var conditions []string
	if !mode.HasStrictMode() && mode.HasNoZeroInDateMode() {
		conditions = append(conditions, "@ NOT LIKE '0000-00-00%' AND (@ LIKE '____-00-%' OR @ LIKE '____-__-00%')")
	}
	if !mode.HasStrictMode() && !mode.HasAllowInvalidDatesMode() {
		conditions = append(conditions, "IF(SUBSTR(@, 9, 2) > '28' AND SUBSTR(@, 6, 2) <> '00', "+
			"SUBSTR(@, 9, 2) > DAY(LAST_DAY(CONCAT(LEFT(@, 8), '01'))), FALSE)")
	}
	return strings.ReplaceAll(strings.Join(conditions, " OR "), "@", "CAST("+name+" AS CHAR)")
}
