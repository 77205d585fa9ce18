package dialect

import (
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
)

func init() {
	extend(
		statement("check|checksum|repair table|tables", parseTableMaintenance),
		statement("repair local|no_write_to_binlog table", parseTableMaintenance),
		statement("alter table", parseAnalyzeAllPartitions),
	)
}

// TableStmt is a table maintenance statement: CHECK, CHECKSUM or REPAIR TABLE, or a partition maintenance statement that Upkeep has
// converted.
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

// Restore implements ast.Node, except for statements on partitions.
func (n *TableStmt) Restore(ctx *format.RestoreCtx) error {
	if n.OfPartitions {
		return errNotPrintable
	}
	ctx.WriteKeyWord(n.Op + " TABLE ")
	for i, t := range n.Tables {
		if i > 0 {
			ctx.WritePlain(", ")
		}
		if err := t.Restore(ctx); err != nil {
			return err
		}
	}
	for _, option := range n.Options {
		ctx.WriteKeyWord(" " + option)
	}
	return nil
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

// Upkeep converts ALTER TABLE ... CHECK, OPTIMIZE or REPAIR PARTITION to a TableStmt, because the client expects the result set of
// a table maintenance statement. It returns other statements unchanged.
func Upkeep(node ast.StmtNode) ast.StmtNode {
	alter, ok := node.(*ast.AlterTableStmt)
	if !ok || len(alter.Specs) != 1 || partitionOps[alter.Specs[0].Tp] == "" {
		return node
	}
	spec := alter.Specs[0]
	stmt := &TableStmt{
		Tables: []*ast.TableName{alter.Table}, Op: partitionOps[spec.Tp], OfPartitions: true, Partitions: spec.PartitionNames,
	}
	stmt.SetText(nil, node.Text())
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
