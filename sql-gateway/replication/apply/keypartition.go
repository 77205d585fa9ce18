package apply

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Scree has its own hash function for PARTITION BY KEY, so a partition has other rows here than at the source.

// integerBytes has the sizes of the types whose hash at the source is known.
var integerBytes = map[int32]int{
	column.TypeTiny: 1, column.TypeShort: 2, column.TypeInt24: 3, column.TypeLong: 4, column.TypeLongLong: 8,
}

// keyPartitionDelete returns the DELETE that has the effect of a TRUNCATE PARTITION at the source. It returns "" if the statement
// does not depend on the rows in a KEY partition, and an error if it cannot be repeated.
func keyPartitionDelete(n *ast.AlterTableStmt, t *schema.Table) (string, error) {
	p := t.Partitioning
	if p == nil || p.Method != schema.PartitionByKey || len(p.Partitions) == 1 {
		return "", nil
	}
	for _, spec := range n.Specs {
		truncates := spec.Tp == ast.AlterTableTruncatePartition && !spec.OnAllPartitions
		if truncates && !p.Linear && !p.OldKeyHash {
			if text := deleteBySourceHash(t, spec.PartitionNames); text != "" {
				return text, nil
			}
		}
		if truncates || spec.Tp == ast.AlterTableExchangePartition {
			return "", sqlerr.Errorf(mysql.ErrNotSupportedYet, "The source has emptied or exchanged a KEY partition of %s.%s, which has "+
				"other rows here, and has not logged the rows: copy the table again", t.DB, t.Name)
		}
	}
	return "", nil
}

// deleteBySourceHash returns a DELETE of the rows that MySQL and MariaDB keep in the named partitions. It returns "" unless all
// partitioning columns are integers and NOT NULL.
//
// The source hashes the little-endian bytes of an integer like a text in latin1_swedish_ci: by their weights, and without trailing
// spaces. The recursive CTE hashes one byte in each round.
func deleteBySourceHash(t *schema.Table, partitions []ast.CIStr) string {
	var columns, aliases, bytes, trailing, numbers []string
	for i, offset := range slices.Sorted(slices.Values(t.PartitionColumns())) { // in the table's order, not the key's
		c := t.Columns[offset]
		if integerBytes[c.Type.Tp] == 0 || c.Type.Flag&column.FlagNotNull == 0 {
			return ""
		}
		columns, aliases = append(columns, c.Reference()), append(aliases, fmt.Sprint("k", i))
		for b := range integerBytes[c.Type.Tp] {
			rest := uint64(math.MaxUint64) >> (64 - 8*(integerBytes[c.Type.Tp]-b))
			trailing = append(trailing,
				fmt.Sprintf("WHEN %d THEN (k%d >> %d & %d) = %d", len(bytes), i, 8*b, rest, rest&0x2020202020202020))
			bytes = append(bytes, fmt.Sprintf("WHEN %d THEN k%d >> %d & 255", len(bytes), i, 8*b))
		}
	}
	for _, name := range partitions {
		at := t.Partitioning.Find(name.O)
		if at < 0 {
			return ""
		}
		numbers = append(numbers, fmt.Sprint(at))
	}
	skip := "CASE done " + strings.Join(trailing, " ") + " END"
	weight := "ASCII(WEIGHT_STRING(CONVERT(CHAR(CASE done " + strings.Join(bytes, " ") + " END, 0) USING latin1) " +
		"COLLATE latin1_swedish_ci))" // the zero byte keeps a space from being a trailing one
	return fmt.Sprintf("DELETE FROM %[1]s WHERE (%[2]s) IN (WITH RECURSIVE hashes (%[3]s, done, n, h) AS ("+
		"SELECT DISTINCT %[2]s, 0, 4, CAST(1 AS UNSIGNED) FROM %[1]s UNION ALL SELECT %[3]s, done + 1, IF(%[4]s, n, n + 3), "+
		"IF(%[4]s, h, (h ^ (((h & 63) + n) * %[5]s + (h << 8))) & 4294967295) FROM hashes WHERE done < %[6]d) "+
		"SELECT %[3]s FROM hashes WHERE done = %[6]d AND h %% %[7]d IN (%[8]s))",
		quotedName(t), strings.Join(columns, ", "), strings.Join(aliases, ", "),
		skip, weight, len(bytes), len(t.Partitioning.Partitions), strings.Join(numbers, ", "))
}

// truncateKeyPartitions applies node if it empties KEY partitions. done is false for other statements.
func (a *Applier) truncateKeyPartitions(
	ctx context.Context, node ast.StmtNode, st *replica.Statement, record replica.Record,
) (done bool, err error) {
	n, ok := node.(*ast.AlterTableStmt)
	if !ok || st.Source.Scree {
		return false, nil
	}
	t, err := a.catalog.Current().BaseTable(schema.DatabaseOf(n.Table, st.DB), n.Table.Name.O)
	if err != nil {
		return false, err
	}
	text, err := keyPartitionDelete(n, t)
	if text == "" || err != nil {
		return false, err
	}
	a.configureForRows()
	prepared, err := a.ses.Prepare(text)
	if err != nil {
		return false, err
	}
	txn := a.ses.Txn()
	if err := txn.Begin(ctx, transaction.Pessimistic, "OFF"); err != nil {
		return false, err
	}
	defer txn.Rollback()
	if _, _, err := prepared.Run(ctx); err != nil {
		return false, err
	}
	open, err := txn.Open(ctx, transaction.Pessimistic)
	if err != nil {
		return false, err
	}
	if err := record(ctx, lockedRecord{open.Txn}); err != nil {
		return false, err
	}
	return true, txn.Commit(ctx)
}
