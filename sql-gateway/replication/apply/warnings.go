package apply

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// warn reports that st may have left other values here than at the source. The channel stores the warning.
func (a *Applier) warn(st *replica.Statement, format string, args ...any) {
	message := fmt.Sprintf(format, args...) + "; compare with scree import --verify"
	st.Warnings = append(st.Warnings, message)
	a.log.Warn("a replicated statement may have left other values than at the source", "warning", message)
}

// exactEngines are the storage engines whose tables hold the rows that the source logs for them. BLACKHOLE is handled separately.
var exactEngines = []string{"", "innodb", "myisam", "aria", "memory", "heap", "archive", "blackhole"}

// warnOfEngine warns of an engine such as CSV, which rounds values after they are logged, or MERGE, which has other tables' rows.
func (a *Applier) warnOfEngine(table *ast.TableName, options []*ast.TableOption, st *replica.Statement) {
	if engine := engineOf(options, ""); !st.Source.Scree && !slices.Contains(exactEngines, engine) {
		a.warn(st, "Table %s has the engine %s at the source, which may hold other values than it logs",
			qualifiedName(table, st), strings.ToUpper(engine))
	}
}

// zoneHasTransitions reports whether the statement has used a time zone whose UTC offset has changed since 1970.
func (x *alteration) zoneHasTransitions() bool {
	if x.st.TimeZone == "" {
		return false
	}
	zone, err := sysvar.ParseZone(x.st.TimeZone)
	if err != nil {
		return true
	}
	_, end := time.Unix(0, 0).In(zone).ZoneBounds()
	return !end.IsZero()
}

// computedRisk adds the warning for all columns whose values each side computes itself. It covers the differences that no other
// risk knows of.
func (x *alteration) computedRisk() {
	computed := schema.ComputedColumns(x.old, x.altered, schema.Execution{
		MayCopy: x.method != inPlace, Strict: mysql.SQLMode(x.st.SQLMode).HasStrictMode(), ZoneHasTransitions: x.zoneHasTransitions(),
	})
	computed = slices.DeleteFunc(slices.Clone(x.altered.Named()), func(c *schema.Column) bool {
		return !slices.Contains(computed, c) && (x.before(c) != nil || !x.convertsDefault(c))
	})
	if len(computed) > 0 {
		x.risks = append(x.risks, risk{where: allRows, onlyWarns: true, effect: fmt.Sprintf(
			"and this cluster have each computed the values of %s of %s.%s themselves in ALTER TABLE, and may differ",
			schema.NameColumns(computed), x.old.DB, x.old.Name)})
	}
}

// convertsDefault reports whether the statement spells the default of the new column c in another way than its value.
func (x *alteration) convertsDefault(c *schema.Column) bool {
	for _, spec := range x.node.Specs {
		for _, def := range spec.NewColumns {
			v, negative, _ := defaultLiteral(def)
			if v == nil || v.Kind() == driver.KindNull || !strings.EqualFold(def.Name.Name.O, c.Name) {
				continue
			}
			text, stored := fmt.Sprint(v.GetValue()), c.Default
			if negative {
				text = "-" + text
			}
			if !c.IsString() {
				text, stored = withoutTrailingZeros(text), withoutTrailingZeros(stored)
			}
			return text != stored || v.Kind() == driver.KindFloat64 || hasMembers(c) && v.Kind() != driver.KindString
		}
	}
	return false
}

func withoutTrailingZeros(number string) string {
	if !strings.Contains(number, ".") {
		return number
	}
	return strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
}

// asAlteration returns the ALTER TABLE that has the same effect on rows at the source as node, or nil.
func asAlteration(node ast.StmtNode) *ast.AlterTableStmt {
	index := func(table *ast.TableName, spec *ast.AlterTableSpec, how *ast.IndexLockAndAlgorithm) *ast.AlterTableStmt {
		specs := []*ast.AlterTableSpec{spec}
		if how != nil {
			specs = append(specs, &ast.AlterTableSpec{Tp: ast.AlterTableAlgorithm, Algorithm: how.AlgorithmTp, LockType: how.LockTp})
		}
		return &ast.AlterTableStmt{Table: table, Specs: specs}
	}
	switch n := node.(type) {
	case *ast.AlterTableStmt:
		return n
	case *ast.CreateIndexStmt:
		return index(n.Table, &ast.AlterTableSpec{Tp: ast.AlterTableAddConstraint, Constraint: &ast.Constraint{Tp: ast.ConstraintIndex}},
			n.LockAlg)
	case *ast.DropIndexStmt:
		return index(n.Table, &ast.AlterTableSpec{Tp: ast.AlterTableDropIndex}, n.LockAlg)
	}
	return nil
}
