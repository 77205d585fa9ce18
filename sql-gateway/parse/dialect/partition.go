package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
)

// partitionOps maps the partition maintenance clauses of ALTER TABLE, which do not change the schema, to their TableStmt.Op.
var partitionOps = map[ast.AlterTableType]string{
	ast.AlterTableCheckPartitions: "check", ast.AlterTableOptimizePartition: "optimize", ast.AlterTableRepairPartition: "repair",
}

// Upkeep converts ALTER TABLE ... CHECK, OPTIMIZE or REPAIR PARTITION to a TableStmt, because the client expects the result set of
// a table maintenance statement. It returns other statements unchanged.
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

// parseAnalyzeAllPartitions parses ALTER TABLE t ANALYZE PARTITION ALL as ANALYZE TABLE t. The parser accepts only a list of
// partition names there.
func parseAnalyzeAllPartitions(s *source, parse Parser) (ast.StmtNode, error) {
	n := len(s.tokens) - 3
	if n < 3 || s.tokens[n].Word != "analyze" || s.tokens[n+1].Word != "partition" || s.tokens[n+2].Word != "all" {
		return nil, nil
	}
	return parse.one("ANALYZE TABLE " + s.text[s.tokens[2].From:s.tokens[n-1].To()])
}
