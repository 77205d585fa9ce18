// Package tablediff compares a table at a MySQL or MariaDB server with its copy.
//
// Servers print the same definition in different ways, so it compares a normal form of SHOW CREATE TABLE (shape.go). Compare
// reports everything, for scree import --verify. Drift leaves out what may differ by design, for a replication channel. Both
// callers compare rows by checksum (checksum.go).
package tablediff

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/sqlquote"
)

// Table is the definition of a table as a server prints it.
type Table struct {
	DB, Name string
	// Definition is the output of SHOW CREATE TABLE, with quoted names.
	Definition string
	Columns    []Column
}

// QuotedName returns the qualified name for a statement.
func (t Table) QuotedName() string {
	return sqlquote.Identifier(t.DB) + "." + sqlquote.Identifier(t.Name)
}

// Column has the properties of a column that SHOW CREATE TABLE leaves implicit.
type Column struct {
	Name string
	// Kind is the name of the type, in lower case. Collation is empty unless the values are text.
	Kind, Collation string
	// Scale is the number of decimals of a DECIMAL or a DOUBLE(M,D).
	Scale                       string
	Generated, Stored, Nullable bool
	// ListsDecimals makes the checksum of a JSON column distinguish decimals from doubles. The server needs JSON_TABLE.
	ListsDecimals bool
	// ExcessDigits makes the checksum of a DOUBLE(M,D) include the decimals beyond D that an ALTER TABLE in place has kept.
	ExcessDigits bool
}

// Compare describes how the definition of a table differs from that of its copy, which has the same columns. skipped names what a
// server does not print exactly.
func Compare(source, copied Table) (differences, skipped []string) {
	name := "table " + source.DB + "." + source.Name
	a, b := shapeOf(source), shapeOf(copied)
	if len(a.columns) != len(source.Columns) || len(b.columns) != len(source.Columns) {
		return []string{name + ": its definition cannot be compared, or has changed meanwhile"}, nil
	}
	differ := func(what, there, here string) {
		switch {
		case there == here:
		case isInexact(there, here) || isInexact(here, there):
			skipped = append(skipped, fmt.Sprintf("%s: %s %s, which is not printed exactly", name, what, strings.ToValidUTF8(there, "?")))
		default:
			differences = append(differences, name+" differs: "+describe(what, there, here))
		}
	}
	for i, c := range source.Columns {
		there, here := a.columns[i], b.columns[i]
		differ("column "+c.Name+" is", there.definition(there.expression), here.definition(here.expression))
		differ("the default of column "+c.Name+" is", there.defaultValue, here.defaultValue)
	}
	there, here := a.constraints(source.DB), b.constraints(copied.DB)
	differ("it has", lacking(there, here), lacking(here, there))
	return differences, skipped
}

func describe(what, there, here string) string {
	return fmt.Sprintf("%s %s at the source, %s in the cluster", what, there, here)
}

// constraints prints the indexes, checks and foreign keys of a table in the database db.
func (s tableShape) constraints(db string) []string {
	list := slices.Clone(s.checks)
	for _, ix := range s.indexes {
		list = append(list, ix.text)
	}
	for _, f := range s.foreignKeys {
		list = append(list, f.text(strings.TrimPrefix(strings.ToLower(f.parent.DB+"."+f.parent.Name), strings.ToLower(db)+".")))
	}
	return list
}

// isInexact reports whether printed can be the text exact, with "?" for characters or bytes that the server cannot print.
func isInexact(printed, exact string) bool {
	isOther := func(r rune) bool { return r >= utf8.RuneSelf }
	ascii := func(text string) string {
		return strings.Map(func(r rune) rune {
			if r == '?' || isOther(r) {
				return -1
			}
			return r
		}, text)
	}
	return strings.Count(printed, "?") > strings.Count(exact, "?") && strings.ContainsFunc(exact, isOther) &&
		ascii(printed) == ascii(exact)
}

// lacking prints the elements of list that other does not have as often.
func lacking(list, other []string) string {
	list = slices.Sorted(slices.Values(list))
	for _, text := range other {
		if i := slices.Index(list, text); i >= 0 {
			list = slices.Delete(list, i, i+1)
		}
	}
	return "[" + strings.Join(list, ", ") + "]"
}
