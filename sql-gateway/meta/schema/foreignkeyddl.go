package schema

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/sqlquote"
)

// A statement that writes a table looks up the others that foreign keys connect with it by what the table's definition says of them. So a
// change of a foreign key, or of the name of a table in one, has the tables at both ends to itself.

// NewParents are the tables that foreign keys in the definition of a table of db refer to, as far as they exist.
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

// WithRelated adds the parents and children of tables.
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

// CheckUnreferenced refuses to drop a table that one which stays refers to.
func CheckUnreferenced(ctx context.Context, tables []*Table) error {
	if !ChecksForeignKeys(ctx) {
		return nil
	}
	for _, t := range tables {
		for _, r := range t.ReferencedBy {
			if !slices.ContainsFunc(tables, func(x *Table) bool { return x.TableName() == r.Child }) {
				return &mysql.SQLError{Code: 3730, State: "HY000", Message: fmt.Sprintf(
					"Cannot drop table '%s' referenced by a foreign key constraint '%s' on table '%s'.", t.Name, r.Key.Name, r.Child.Name)}
			}
		}
	}
	return nil
}

// CheckTruncate refuses to truncate a table that others refer to.
func CheckTruncate(ctx context.Context, t *Table) error {
	for _, r := range t.ReferencedBy {
		if r.Child != t.TableName() && ChecksForeignKeys(ctx) {
			return NewError(mysql.ErrTruncateIllegalForeignKey,
				fmt.Sprintf("%s.%s, CONSTRAINT %s", sqlquote.Identifier(r.Child.DB), sqlquote.Identifier(r.Child.Name), sqlquote.Identifier(r.Key.Name)))
		}
	}
	return nil
}

// renameGeneratedKeys has the names that were made for foreign keys follow that of the table.
func (t *Table) renameGeneratedKeys(old string) {
	for i, f := range t.ForeignKeys {
		if n, ok := f.generatedNumber(old); ok {
			renamed := *f
			renamed.Name = t.Name + generatedKeyMark + strconv.Itoa(n)
			t.ForeignKeys[i] = &renamed
		}
	}
}
