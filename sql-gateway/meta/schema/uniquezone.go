package schema

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

// checkUniqueZones warns about a new unique index in which duplicates depend on the time zone. Indexes store virtual columns as
// computed in UTC, so sessions in other zones cannot write its columns.
func (b *tableBuilder) checkUniqueZones() error {
	for _, ix := range b.Table.Keys() {
		depends, err := b.Table.UniquenessDependsOnZone(ix)
		if err != nil {
			return err
		}
		if !depends {
			continue
		}
		if b.old != nil {
			keys := b.old.Keys()
			if i := slices.IndexFunc(keys, func(o *Index) bool { return o.ID == ix.ID || o.Name == ix.Name }); i >= 0 {
				existed, err := b.old.UniquenessDependsOnZone(keys[i])
				if err != nil {
					return err
				}
				if existed {
					continue
				}
			}
		}
		b.Warnings = append(b.Warnings, Warnf(mysql.ErrNotSupportedYet,
			"UNIQUE index '%s' finds duplicates in UTC, so only sessions in UTC can write it; index a STORED column instead", ix.Name))
	}
	return nil
}

// UniquenessDependsOnZone reports whether rows can be duplicates in ix in one time zone and not in another.
func (t *Table) UniquenessDependsOnZone(ix *Index) (bool, error) {
	if !ix.Unique {
		return false, nil
	}
	f := zoneFinder{table: t, seen: make(map[zoneUse]bool)}
	for _, part := range ix.Columns {
		f.column(t.Columns[part.Offset], true)
	}
	return f.found, f.err
}

// zoneFinder searches expressions for computations on local time in the session's zone. A value that is only passed through
// unchanged, or tested for NULL, is harmless: equal instants have equal local times in every zone.
type zoneFinder struct {
	table *Table
	seen  map[zoneUse]bool
	found bool
	err   error
}

// zoneUse is a reference to a column. whole is true if the value is passed through unchanged.
type zoneUse struct {
	col   *Column
	whole bool
}

func (f *zoneFinder) column(c *Column, whole bool) {
	if c == nil || f.seen[zoneUse{c, whole}] {
		return
	}
	f.seen[zoneUse{c, whole}] = true
	if !c.IsVirtual() {
		f.found = f.found || !whole && c.Type.Tp == column.TypeTimestamp
		return
	}
	node, err := ParseExpr(c.Generated.Expr)
	if err != nil {
		f.err = err
		return
	}
	f.expr(node, whole && c.Type.Tp != column.TypeDate && c.Type.Tp != column.TypeDuration)
}

func (f *zoneFinder) expr(node ast.Node, whole bool) {
	switch n := node.(type) {
	case *ast.ColumnNameExpr:
		f.column(f.table.Column(n.Name.Name.L), whole)
	case *ast.ParenthesesExpr:
		f.expr(n.Expr, whole)
	case *ast.IsNullExpr:
		f.expr(n.Expr, true)
	case *ast.FuncCallExpr:
		name := n.FnName.L
		f.found = f.found || name == ast.FromUnixTime && (!whole || len(n.Args) > 1)
		for i, arg := range n.Args {
			passed := name == ast.Coalesce || name == ast.Ifnull || name == ast.If && i > 0
			f.expr(arg, whole && passed || name == ast.IsNull || name == ast.UnixTimestamp)
		}
	default:
		astutil.Inspect(node, func(operand ast.Node) bool {
			if operand != node {
				f.expr(operand, false)
			}
			return operand == node
		})
	}
}
