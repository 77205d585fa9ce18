package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
)

func init() {
	extend(
		statement("check|checksum|repair table|tables", parseTableMaintenance),
		statement("repair local|no_write_to_binlog table", parseTableMaintenance),
		statement("alter table", parseAnalyzeAllPartitions),
	)
}

// TableStmt is a table maintenance statement: CHECK, CHECKSUM or REPAIR TABLE, or one that Upkeep has converted.
type TableStmt struct {
	ddlNode
	Tables []*ast.TableName
	// Op is the operation in lower case, such as "check".
	Op string
	// Options are the keywords after the table names, such as QUICK, in lower case.
	Options []string
	// OfPartitions is set if the statement applies to partitions of a single table: those in Partitions, or all if that is empty.
	OfPartitions bool
	Partitions   []ast.CIStr
}

// Accept implements ast.Node.
func (n *TableStmt) Accept(v ast.Visitor) (ast.Node, bool) {
	return accept(n, v, func(n *TableStmt) bool {
		for i := range n.Tables {
			if !acceptChild(&n.Tables[i], v) {
				return false
			}
		}
		return true
	})
}

// parseTableMaintenance parses CHECK, CHECKSUM or REPAIR TABLE. It parses the table names as those of an OPTIMIZE TABLE.
func parseTableMaintenance(s *source) ast.StmtNode {
	const options = "for|upgrade|quick|fast|medium|extended|changed|use_frm"
	first := len(s.Tokens)
	// A word that comes first, or after a comma or a dot, is a table name even if it is spelled like an option.
	for first-1 > s.Pos && s.Match(first-1, options) && !s.Match(first-2, ",|.") {
		first--
	}
	stmt := &TableStmt{Op: s.Word(0)}
	for _, t := range s.Tokens[first:] {
		stmt.Options = append(stmt.Options, t.Word)
	}
	if stmt.Options != nil {
		s.set(first, len(s.Tokens), "")
	}
	if parsed := parseAs[*ast.OptimizeTableStmt](s, "OPTIMIZE TABLE"); parsed != nil {
		stmt.Tables = parsed.Tables
	}
	return stmt
}

// partitionOps maps the partition maintenance clauses of ALTER TABLE, which do not change the schema, to their TableStmt.Op.
var partitionOps = map[ast.AlterTableType]string{
	ast.AlterTableCheckPartitions: "check", ast.AlterTableOptimizePartition: "optimize", ast.AlterTableRepairPartition: "repair",
}

// Upkeep converts OPTIMIZE TABLE, and ALTER TABLE ... CHECK, OPTIMIZE or REPAIR PARTITION, to a TableStmt. It returns other
// statements unchanged.
func Upkeep(node ast.StmtNode) ast.StmtNode {
	stmt := node
	switch n := node.(type) {
	case *ast.OptimizeTableStmt:
		stmt = &TableStmt{Tables: n.Tables, Op: "optimize"}
	case *ast.AlterTableStmt:
		if len(n.Specs) == 1 && partitionOps[n.Specs[0].Tp] != "" {
			only := n.Specs[0]
			op, tables := partitionOps[only.Tp], []*ast.TableName{n.Table}
			stmt = &TableStmt{Tables: tables, Op: op, OfPartitions: true, Partitions: only.PartitionNames}
		}
	}
	if stmt != node {
		stmt.SetText(nil, node.Text())
	}
	return stmt
}

// parseAnalyzeAllPartitions parses ALTER TABLE t ANALYZE PARTITION ALL as ANALYZE TABLE t. The parser accepts only a list of
// partition names there.
func parseAnalyzeAllPartitions(s *source) ast.StmtNode {
	if !s.cutSuffix("analyze partition all") {
		return nil
	}
	return parseAs[ast.StmtNode](s, "ANALYZE TABLE")
}
