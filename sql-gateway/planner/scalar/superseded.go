package scalar

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/value"
)

// Columns that await a migration have the collation value.Superseded0900. The optimizer sees one like any other, so their indexes
// serve comparisons with constants. Beside a column of the current utf8mb4_0900_ai_ci, that one applies.

// areTwins reports whether two string types have collations of the same name.
func areTwins(a, b *tipb.FieldType) bool {
	return value.PublicID(a.Collate) == value.PublicID(b.Collate)
}

// supersedes reports whether the name utf8mb4_0900_ai_ci means the superseded rules. Release 0.10 deletes it and its uses.
func (b *Builder) supersedes() bool { return b.Superseded || b.Frozen }

// Named returns the type that the statement means by ft, whose collation comes from a name or from a stored program.
func (b *Builder) Named(ft *tipb.FieldType) *tipb.FieldType {
	if ft.Collate != value.Current0900 || !b.supersedes() {
		return ft
	}
	old := *ft
	old.Collate = value.Superseded0900
	return &old
}
