package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/beyond"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// ReplicaWarnings names the parts of the table t of s that MySQL or MariaDB cannot replicate faithfully from the binary log.
func (s *Snapshot) ReplicaWarnings(t *Table) (warnings []Warning) {
	warn := func(format string, args ...any) {
		warnings = append(warnings, Warnf(mysql.ErrBinlogUnsafeStatement, format, args...))
	}
	for _, c := range t.Named() {
		if c.Generated != nil && hasForeignEscape(c.Generated.Expr) || hasForeignEscape(c.DefaultGenerated) {
			warn("A MariaDB replica misreads the escape sequence in the expression of column %s of %s.%s", c.Name, t.DB, t.Name)
		}
		switch {
		case c.Generated == nil:
		case c.isOwnGenerated():
			warn("Column %s of %s.%s is an ordinary one on MySQL and MariaDB, which lack its expression: they get its values from the log, "+
				"and cannot load a dump that omits them", c.Name, t.DB, t.Name)
		case !c.IsStored():
			if doubt := t.VirtualDoubt(c); doubt != "" {
				warn("MySQL and MariaDB replicas compute virtual column %s of %s.%s themselves, and may get other values from %s",
					c.Name, t.DB, t.Name, doubt)
			}
		case t.ReadsTimestamp(c):
			warn("A MySQL replica computes column %s of %s.%s in its own time zone, and may get other values", c.Name, t.DB, t.Name)
		case !t.isPortable(c):
			warn("A MySQL replica computes column %s of %s.%s itself, and may get other values from %s",
				c.Name, t.DB, t.Name, t.portabilityOf(c, c.Generated.Expr).obstacle)
		case t.portabilityOf(c, c.Generated.Expr).needsValidDates(dateClass | datetimeClass):
			warn("A MySQL replica computes column %s of %s.%s itself, and may get NULL from a date with zeros or an invalid one",
				c.Name, t.DB, t.Name)
		}
	}
	if t.exceedsInnoDBRow() {
		warn("A MySQL replica may stop at %s.%s, whose rows can exceed 65,535 bytes, or 8,126 in a page", t.DB, t.Name)
	}
	warnings = append(warnings, t.collationWarnings()...)
	warnings = append(warnings, t.mergedKeyWarnings()...)
	mixed := func(child, parent *Table, f *ForeignKey) {
		if mixesCollations(child, parent, f) {
			warn("Replicas lack foreign key %s of %s.%s until both of its sides have the same collation", f.Name, child.DB, child.Name)
		}
	}
	for _, f := range t.ForeignKeys {
		mixed(t, s.parentOf(t, f), f)
		if c := t.storedFromKey(f); c != nil && f.changesChild() {
			warn("A MySQL replica stops at %s.%s: column %s is generated from a column that foreign key %s changes",
				t.DB, t.Name, c.Name, f.Name)
		}
	}
	for _, r := range t.ReferencedBy {
		if child, err := s.Table(r.Child.DB, r.Child.Name); err == nil && child.ID != t.ID {
			mixed(child, t, r.Key)
		}
	}
	return warnings
}

// ComputedWarning returns the warning for the columns of t in ReplicaAlteration.Computed.
func ComputedWarning(t *Table, columns []*Column) Warning {
	return Warnf(mysql.ErrBinlogUnsafeStatement, "MySQL and MariaDB replicas compute the values of %s of %s.%s themselves, "+
		"and may get others: compare the tables", NameColumns(columns), t.DB, t.Name)
}

// exceedsInnoDBRow estimates whether MySQL refuses t for the size of its rows. It counts integers and times as 4 bytes.
func (t *Table) exceedsInnoDBRow() bool {
	const rowMax, pageMax, blobPointer, offPage = 65535, 8126, 12, 41
	row, page := 0, 0
	for _, c := range t.Named() {
		size, inPage := 4, 4
		switch ft := c.Type; {
		case ft.Tp == column.TypeVarchar || ft.Tp == column.TypeString:
			size = int(ft.Flen)*maxCharBytes(ft.Charset) + 1
			if inPage = size; size > 256 {
				inPage = offPage
			}
		case ft.Tp == column.TypeDecimal:
			size, inPage = int(ft.Flen)*4/9+1, int(ft.Flen)*4/9+1
		case !mayDefault(c) || ft.Tp == column.TypeJSON || column.IsGeometry(ft) || column.IsVector(ft):
			size, inPage = blobPointer, offPage
		}
		row, page = row+size, page+inPage
	}
	return row > rowMax || page > pageMax
}

// mergedKeyWarnings names the unique keys for which MySQL has a substitute collation that may take distinct values for equal.
func (t *Table) mergedKeyWarnings() (warnings []Warning) {
	for _, ix := range t.withDeferred() {
		for _, part := range ix.Columns {
			own := CollationName(t.Columns[part.Offset].Type)
			if other := beyond.Collation(own); ix.Unique && other != "" && other != "utf8mb4_0900_bin" {
				warnings = append(warnings, Warnf(mysql.ErrBinlogUnsafeStatement,
					"A MySQL replica has %s in place of %s, and stops if it then finds duplicates in key %s of %s.%s",
					other, own, ix.Name, t.DB, t.Name))
				break
			}
		}
	}
	return warnings
}

// collationWarnings names the expressions that a MariaDB replica evaluates itself, in a substitute for a collation of MySQL 8.
func (t *Table) collationWarnings() (warnings []Warning) {
	check := func(what string, c *Column) {
		// An expression that is not portable may compare text in any of its parts.
		if p := t.portabilityOf(c, c.Generated.Expr); !p.usesCollation && p.obstacle == "" {
			return
		}
		for _, in := range t.Inputs(c) {
			// The substitute for utf8mb4_0900_bin has the same rules.
			if own := CollationName(in.Type); mariaDBCollation(own) != own && own != "utf8mb4_0900_bin" {
				warnings = append(warnings, Warnf(mysql.ErrBinlogUnsafeStatement,
					"A MariaDB replica has %s in place of %s for column %s, and may get other results for %s of %s.%s",
					mariaDBCollation(own), own, in.Name, what, t.DB, t.Name))
				return
			}
		}
	}
	for _, c := range t.Named() {
		if c.Generated != nil && !c.IsStored() && !c.isOwnGenerated() {
			check("virtual column "+c.Name, c)
		}
	}
	for _, index := range t.Indexes {
		for _, part := range index.Columns {
			if c := t.Columns[part.Offset]; c.Hidden && c.Generated != nil {
				check("index "+index.Name, c)
			}
		}
	}
	for _, c := range t.Checks {
		check("check constraint "+c.Name, &Column{Type: &tipb.FieldType{Tp: column.TypeLongLong}, Generated: &Generated{Expr: c.Expr}})
	}
	return warnings
}

// hasForeignEscape reports whether an expression has an escape sequence in a literal whose introducer the log cannot hide.
func hasForeignEscape(text string) bool {
	parts := syntax.Parts(text, 0)
	for i := 1; i < len(parts); i++ {
		if before := parts[i-1].Word; strings.HasPrefix(before, "_") && before != "_utf8mb4" && isEscapedLiteral(parts[i]) {
			return true
		}
	}
	return false
}

// storedFromKey returns a stored generated column that reads a column of the foreign key f, or nil.
func (t *Table) storedFromKey(f *ForeignKey) *Column {
	inKey := func(c *Column) bool { return slices.Contains(f.Columns, c.ID) }
	for _, c := range t.Columns {
		if c.IsStored() && !c.isOwnGenerated() && slices.ContainsFunc(t.columnsIn(c.Generated.Expr), inKey) {
			return c
		}
	}
	return nil
}
