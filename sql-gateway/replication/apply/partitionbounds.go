package apply

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// The log has the bounds of partitions as the client wrote them, and each side evaluates them. If the results differ, a later
// statement that drops, truncates or exchanges a partition affects other rows here.

// checkBounds rejects partitions with a bound that depends on an ambiguous local time, and warns of those with a bound that is not
// known to be portable.
func (a *Applier) checkBounds(node ast.StmtNode, st *replica.Statement) error {
	table, definitions := definedPartitions(node)
	if len(definitions) == 0 || st.Source.Scree {
		return nil
	}
	zone, err := sysvar.ParseZone(cmp.Or(st.TimeZone, "SYSTEM"))
	if err != nil {
		return err
	}
	var doubtful []string
	for _, def := range definitions {
		check := boundCheck{zone: zone}
		for _, x := range boundsOf(def) {
			astutil.Inspect(x, func(n ast.Node) bool { return check.visit(n, n == x) })
		}
		if check.ambiguous != "" {
			return sqlError(mysql.ErrNotSupportedYet, "The source has computed a bound of partition %s of %s from the time %s, which "+
				"occurs twice or never in its time zone: run the statement here with the numbers that SHOW CREATE TABLE has at the source, "+
				"and skip it", def.Name.O, qualifiedName(table, st), check.ambiguous)
		}
		if check.doubtful {
			doubtful = append(doubtful, def.Name.O)
		}
	}
	if len(doubtful) > 0 {
		a.warn(st, "The source may have computed other bounds for the partitions %s of %s, and would then drop, truncate or exchange "+
			"other rows", strings.Join(doubtful, ", "), qualifiedName(table, st))
	}
	return nil
}

// definedPartitions returns the partitions that a statement defines, and their table.
func definedPartitions(node ast.StmtNode) (table *ast.TableName, definitions []*ast.PartitionDefinition) {
	switch n := node.(type) {
	case *ast.CreateTableStmt:
		if n.Partition != nil {
			return n.Table, n.Partition.Definitions
		}
	case *ast.AlterTableStmt:
		for _, spec := range n.Specs {
			if definitions = append(definitions, spec.PartDefinitions...); spec.Partition != nil {
				definitions = append(definitions, spec.Partition.Definitions...)
			}
		}
		return n.Table, definitions
	}
	return nil, nil
}

func boundsOf(def *ast.PartitionDefinition) []ast.ExprNode {
	switch clause := def.Clause.(type) {
	case *ast.PartitionDefinitionClauseLessThan:
		return clause.Exprs
	case *ast.PartitionDefinitionClauseIn:
		return slices.Concat(clause.Values...)
	}
	return nil
}

// boundCheck visits the bounds of a partition. It allows literals, sums and products of integers, and date functions of a valid
// date in plain notation.
type boundCheck struct {
	zone      *time.Location
	doubtful  bool
	ambiguous string // a local time that is not exactly one instant
}

func (c *boundCheck) visit(node ast.Node, isRoot bool) (descend bool) {
	known, skipChildren := false, false
	switch n := node.(type) {
	case *ast.MaxValueExpr, *ast.DefaultExpr, *ast.ParenthesesExpr:
		known = true
	case ast.ValueExpr:
		_, isInteger := n.GetValue().(int64)
		_, isUnsigned := n.GetValue().(uint64)
		known = isRoot || isInteger || isUnsigned
	case *ast.UnaryOperationExpr:
		known = n.Op == opcode.Minus || n.Op == opcode.Plus
	case *ast.BinaryOperationExpr:
		known = n.Op == opcode.Plus || n.Op == opcode.Minus || n.Op == opcode.Mul
	case *ast.FuncCallExpr:
		known = c.isDateFunction(n)
		skipChildren = known
	}
	c.doubtful = c.doubtful || !known
	return !skipChildren
}

// isDateFunction reports whether n applies a portable function to a valid date.
func (c *boundCheck) isDateFunction(n *ast.FuncCallExpr) bool {
	if len(n.Args) != 1 || !schema.IsPortablePartitionFunction(n.FnName.L) {
		return false
	}
	text := stringOf(n.Args[0])
	for _, layout := range []string{time.DateOnly, time.DateTime} {
		wall, err := time.Parse(layout, text)
		if err != nil || wall.Year() == 0 || wall.Nanosecond() != 0 {
			continue
		}
		if n.FnName.L != ast.UnixTimestamp {
			return true
		}
		if !occursOnce(wall, c.zone) {
			c.ambiguous = text
		}
		return wall.Year() > 1970 && wall.Year() < 2038 // servers have their own ranges
	}
	return false
}

// occursOnce reports whether the clocks in zone show a time exactly once. wall has that time in UTC.
func occursOnce(wall time.Time, zone *time.Location) bool {
	offsetAt := func(t time.Time) time.Duration {
		_, seconds := t.In(zone).Zone()
		return time.Duration(seconds) * time.Second
	}
	before, after := offsetAt(wall.AddDate(0, 0, -1)), offsetAt(wall.AddDate(0, 0, 1))
	return before == after || (offsetAt(wall.Add(-before)) == before) != (offsetAt(wall.Add(-after)) == after)
}
