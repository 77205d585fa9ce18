package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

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
		case !c.IsStored():
		case t.ReadsTimestamp(c):
			warn("A MySQL replica computes column %s of %s.%s in its own time zone, and may get other values", c.Name, t.DB, t.Name)
		case !t.isPortable(c):
			warn("A MySQL replica computes column %s of %s.%s itself, and may get other values from %s",
				c.Name, t.DB, t.Name, t.PortabilityOf(c, c.Generated.Expr).Doubt())
		case t.convertsZeroDates(c):
			warn("A MySQL replica computes column %s of %s.%s itself, and may get NULL from a date with zeros", c.Name, t.DB, t.Name)
		}
	}
	mixed := func(child, parent *Table, f *ForeignKey) {
		if mixesCollations(child, parent, f) {
			warn("Replicas lack foreign key %s of %s.%s until both of its sides have the same collation", f.Name, child.DB, child.Name)
		}
	}
	for _, f := range t.ForeignKeys {
		mixed(t, s.parentOf(t, f), f)
		if c := t.storedFromKey(f); c != nil && (f.OnUpdate == Cascade || f.OnUpdate == SetNull || f.OnDelete == SetNull) {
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

// convertsZeroDates reports whether the generated column c makes a date of a column that can hold dates with zeros.
func (t *Table) convertsZeroDates(c *Column) bool {
	p := t.PortabilityOf(c, c.Generated.Expr)
	return p.convertsDates && slices.ContainsFunc(p.Columns, func(in *Column) bool {
		return operandOf(in).class&(dateClass|datetimeClass) != 0
	})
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
	for _, c := range t.Columns {
		if c.IsStored() && slices.ContainsFunc(syntax.Parts(c.Generated.Expr, 0), func(p syntax.Part) bool {
			name, _ := p.Identifier()
			return p.Kind == syntax.Name && t.Column(name) != nil && slices.Contains(f.Columns, t.Column(name).ID)
		}) {
			return c
		}
	}
	return nil
}
