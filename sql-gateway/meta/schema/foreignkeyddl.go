package schema

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// A statement that writes a table finds the related tables through the foreign keys in that table's definition. DDL that changes a
// foreign key, or renames a table in one, must therefore lock both the child and the parent exclusively.

// NewParents returns the existing tables that the foreign keys in constraints reference. db is the child table's database.
func (s *Snapshot) NewParents(db string, constraints []*ast.Constraint) (parents []*Table) {
	for _, c := range constraints {
		if c.Tp != ast.ConstraintForeignKey {
			continue
		}
		if t, err := s.BaseTable(DatabaseOf(c.Refer.Table, db), c.Refer.Table.Name.O); err == nil && !slices.Contains(parents, t) {
			parents = append(parents, t)
		}
	}
	return parents
}

// WithRelated returns tables together with their foreign key parents and children.
func (s *Snapshot) WithRelated(tables []*Table) []*Table {
	out := slices.Clone(tables)
	add := func(name TableName) {
		t, err := s.Table(name.DB, name.Name)
		if err == nil && !slices.ContainsFunc(out, func(x *Table) bool { return x.ID == t.ID }) {
			out = append(out, t)
		}
	}
	for _, t := range tables {
		for _, f := range t.ForeignKeys {
			add(f.Parent())
		}
		for _, r := range t.ReferencedBy {
			add(r.Child)
		}
	}
	return out
}

// CheckUnreferenced returns an error if one of the tables to drop is referenced by a table that is not dropped with it. The check
// is skipped if foreign_key_checks is off.
func CheckUnreferenced(ctx context.Context, tables []*Table) error {
	if !ChecksForeignKeys(ctx) {
		return nil
	}
	for _, t := range tables {
		for _, r := range t.ReferencedBy {
			if !slices.ContainsFunc(tables, func(x *Table) bool { return x.TableName() == r.Child }) {
				return sqlerr.Errorf(3730,
					"Cannot drop table '%s' referenced by a foreign key constraint '%s' on table '%s'.", t.Name, r.Key.Name, r.Child.Name)
			}
		}
	}
	return nil
}

// CheckTruncate returns an error if another table references t and foreign_key_checks is on.
func CheckTruncate(ctx context.Context, t *Table) error {
	for _, r := range t.ReferencedBy {
		if r.Child != t.TableName() && ChecksForeignKeys(ctx) {
			return NewError(mysql.ErrTruncateIllegalForeignKey,
				fmt.Sprintf("%s.%s, CONSTRAINT %s",
					sqlquote.Identifier(r.Child.DB), sqlquote.Identifier(r.Child.Name), sqlquote.Identifier(r.Key.Name)))
		}
	}
	return nil
}

// renameGeneratedKeys updates the generated foreign key names after the table was renamed from old. As in MySQL and MariaDB, a name
// that only begins like a generated one counts too.
func (t *Table) renameGeneratedKeys(old string) {
	for i, f := range t.ForeignKeys {
		suffix, prefixed := strings.CutPrefix(f.Name, old+generatedKeyInfix)
		if _, numbered := f.generatedNumber(old); numbered || prefixed && suffix != "" {
			renamed := *f
			renamed.Name = t.Name + generatedKeyInfix + f.Name[len(old)+len(generatedKeyInfix):]
			t.ForeignKeys[i] = &renamed
		}
	}
}
