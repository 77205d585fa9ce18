package maintenance

import (
	"bytes"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// AdminResult returns an empty result with TiDB's columns for ADMIN RECOVER INDEX, ADMIN CLEANUP INDEX or ADMIN CHECKSUM TABLE. It
// returns nil for other statements.
func AdminResult(stmt *ast.AdminStmt) *show.Result {
	switch stmt.Tp {
	case ast.AdminRecoverIndex:
		return show.NewResult("#ADDED_COUNT", "#SCAN_COUNT")
	case ast.AdminCleanupIndex:
		return show.NewResult("#REMOVED_COUNT")
	case ast.AdminChecksumTable:
		res := show.NewResult("Db_name", "Table_name", "#Checksum_crc64_xor", "#Total_kvs", "#Total_bytes")
		for _, f := range res.Fields[2:] {
			f.Type.Flag |= column.FlagUnsigned
		}
		return res
	}
	return nil
}

func requireBaseTable(t *schema.Table) error {
	if t.Virtual || t.View != nil {
		return sqlerr.New(mysql.ErrWrongObject, t.DB, t.Name, "BASE TABLE")
	}
	return nil
}

// StoredRanges returns the key ranges of a table's rows and indexes in ascending order. They exclude the entries of indexes that
// have been dropped or are still being built.
func StoredRanges(t *schema.Table) ([]kvclient.KeyRange, error) {
	if err := requireBaseTable(t); err != nil {
		return nil, err
	}
	var ranges []kvclient.KeyRange
	for _, id := range t.PhysicalIDs() {
		ranges = append(ranges, kvclient.KeyRange(tablekey.RecordRange(id)))
		for _, ix := range t.Keys() {
			if !ix.Clustered {
				ranges = append(ranges, kvclient.IndexRange(id, ix.ID))
			}
		}
		for _, ix := range t.Fulltext {
			ranges = append(ranges, kvclient.IndexRange(id, ix.ID))
		}
	}
	slices.SortFunc(ranges, func(a, b kvclient.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return ranges, nil
}
