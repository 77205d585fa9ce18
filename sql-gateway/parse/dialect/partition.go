package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
)

// partitionOps are the clauses of ALTER TABLE that change nothing: they look after partitions as other statements do after tables.
var partitionOps = map[ast.AlterTableType]string{
	ast.AlterTableCheckPartitions: "check", ast.AlterTableOptimizePartition: "optimize", ast.AlterTableRepairPartition: "repair",
}

// Upkeep turns ALTER TABLE ... CHECK, OPTIMIZE or REPAIR PARTITION into a TableStmt, whose rows the client expects. It returns all other
// statements as they are.
func Upkeep(node ast.StmtNode) ast.StmtNode {
	alter, ok := node.(*ast.AlterTableStmt)
	if !ok || len(alter.Specs) != 1 || partitionOps[alter.Specs[0].Tp] == "" {
		return node
	}
	spec := alter.Specs[0]
	stmt := &TableStmt{OptimizeTableStmt: &ast.OptimizeTableStmt{Tables: []*ast.TableName{alter.Table}}, Op: partitionOps[spec.Tp],
		OfPartitions: true, Partitions: spec.PartitionNames}
	stmt.SetText(nil, node.Text())
	return stmt
}

// analyzeAll is ALTER TABLE t ANALYZE PARTITION ALL, of which the parser knows the form with names.
func analyzeAll(s *source, parse Parser) (ast.StmtNode, error) {
	n := len(s.tokens) - 3
	if n < 3 || s.tokens[n].Word != "analyze" || s.tokens[n+1].Word != "partition" || s.tokens[n+2].Word != "all" {
		return nil, nil
	}
	return parse.one("ANALYZE TABLE " + s.text[s.tokens[2].From:s.tokens[n-1].To()])
}
