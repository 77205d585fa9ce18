package schema

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
)

// The columns of utf8mb4_0900_ai_ci in a table have either all the current collation, or all value.Superseded0900. They have the
// latter if the table is from before cluster version 0.9, until a migration has written its keys again. Records have the IDs of
// value.StoredID.

// IsSuperseded reports whether the column has the superseded collation.
func (c *Column) IsSuperseded() bool { return c.Type.GetCollate() == value.Superseded0900 }

// HasSupersededCollation reports whether the table has such a column. Those of a view only describe its query, and do not count.
func (t *Table) HasSupersededCollation() bool {
	return t.View == nil && t.anyColumn((*Column).IsSuperseded)
}

func (t *Table) hasCurrentCollation() bool {
	return t.anyColumn(func(c *Column) bool { return c.Type.GetCollate() == value.Current0900 })
}

// ownCollation returns the ID that a collation has in the draft.
func (b *tableBuilder) ownCollation(id int32) int32 {
	if b.supersedes {
		return value.SupersededID(id)
	}
	return value.PublicID(id)
}

// storedType converts between a column's type and its stored form.
func storedType(ft *tipb.FieldType) *tipb.FieldType {
	if id := value.StoredID(ft.GetCollate()); id != ft.GetCollate() {
		ft = new(*ft)
		ft.Collate = id
	}
	return ft
}

// AdoptCurrentCollation replaces the superseded collation in a draft. It fails if the partitions are invalid in the current one.
func (t *Table) AdoptCurrentCollation() error {
	for _, c := range t.Columns {
		c.Type.Collate = value.PublicID(c.Type.Collate)
	}
	if t.Partitioning == nil {
		return nil
	}
	return t.compilePartitions().checkOrder()
}
