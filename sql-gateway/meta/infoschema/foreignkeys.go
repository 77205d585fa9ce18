package infoschema

import (
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// foreignKeyUsage returns the rows of KEY_COLUMN_USAGE for a table's foreign keys.
func foreignKeyUsage(t *schema.Table) (rows []Row) {
	for _, f := range t.ForeignKeys {
		for i, offset := range t.ChildColumns(f) {
			at := int64(i + 1)
			rows = append(rows, Row{
				catalogName, t.DB, f.Name, catalogName, t.DB, t.Name, t.Columns[offset].Name, at, at, f.RefDB, f.RefTable, f.RefColumns[i],
			})
		}
	}
	return rows
}

func referentialConstraints(src *scope) (rows []Row) {
	src.eachTable(false, func(t *schema.Table) {
		for _, f := range t.ForeignKeys {
			var unique any // NULL while the parent table does not exist
			if parent, err := src.Schema().Table(f.RefDB, f.RefTable); err == nil {
				if ix := parent.KeyIndex(parent.ParentColumns(f)); ix != nil {
					unique = ix.Name
				}
			}
			rows = append(rows, Row{
				catalogName, t.DB, f.Name, catalogName, f.RefDB, unique, "NONE", string(f.OnUpdate), string(f.OnDelete), t.Name, f.RefTable,
			})
		}
	})
	return rows
}
