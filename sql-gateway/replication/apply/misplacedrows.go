package apply

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// A source can keep rows in a partition that their values do not belong to. If they are in another partition here, a later
// statement that drops, truncates or exchanges a partition affects other rows.

// partitionCollationRisks adds a new collation of a partitioning column. MariaDB moves no rows for it unless it copies the table.
func (x *alteration) partitionCollationRisks() {
	if !x.st.Source.MariaDB || x.method == byCopy {
		return
	}
	for _, offset := range x.altered.PartitionColumns() {
		c := x.altered.Columns[offset]
		if was := x.before(c); was != nil && isString(was) && was.Type.Collate != c.Type.Collate {
			x.add(allRows, "may have left rows in their old partitions when it changed the collation of the partitioning %s",
				x.describe(was))
		}
	}
}

// warnOfUnvalidatedExchange warns of EXCHANGE PARTITION ... WITHOUT VALIDATION. Scree logs every exchange in that form.
func (a *Applier) warnOfUnvalidatedExchange(node ast.StmtNode, st *replica.Statement) {
	n, ok := node.(*ast.AlterTableStmt)
	if ok && !st.Source.Scree && slices.ContainsFunc(n.Specs, func(s *ast.AlterTableSpec) bool {
		return s.Tp == ast.AlterTableExchangePartition && !s.WithValidation
	}) {
		a.warn(st, "The source has exchanged a partition of %s WITHOUT VALIDATION, which may have put rows in the wrong partition",
			qualifiedName(n.Table, st))
	}
}

// warnOfPartitionRepair warns of REPAIR PARTITION, which is not run here.
func (a *Applier) warnOfPartitionRepair(node ast.StmtNode, st *replica.Statement, names *databaseNames) {
	n, ok := node.(*dialect.TableStmt)
	if ok && n.OfPartitions && n.Op == "repair" && !st.Source.Scree && isReplicated(n.OptimizeTableStmt, Other, st.DB, names) {
		a.warn(st, "The source has run REPAIR PARTITION on %s, which may have moved rows to other partitions there, but not here",
			qualifiedName(n.Tables[0], st))
	}
}
