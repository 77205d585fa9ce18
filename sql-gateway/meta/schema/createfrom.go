package schema

import (
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"

	"github.com/scree-db/scree/codec/column"
)

// Model is the source from which CREATE TABLE ... LIKE or CREATE TABLE ... SELECT copies its definition. The zero value means no
// source.
type Model struct {
	// Like is the source table of LIKE.
	Like *Table
	// Selected holds the result columns of the SELECT.
	Selected []*Column
}

// Build builds the table that stmt describes. The caller assigns its ID.
func (m Model) Build(ctx context.Context, d *Database, stmt *ast.CreateTableStmt, typeOf TypeExpr) (*Table, []Warning, error) {
	switch {
	case m.Like != nil:
		t, err := copyOf(m.Like, d, stmt)
		return t, nil, err
	case m.Selected == nil:
		return BuildTable(ctx, d, stmt, typeOf)
	}
	full := *stmt
	full.Select = nil
	full.Cols = m.definitions(stmt.Cols)
	t, warnings, err := BuildTable(ctx, d, &full, typeOf)
	if err != nil {
		return nil, nil, err
	}
	for _, from := range m.Selected {
		if c := t.Column(from.Name); findColumnDef(stmt.Cols, from.Name) == nil {
			c.Comment, c.OnUpdateNow = from.Comment, from.OnUpdateNow
			c.HasDefault, c.DefaultNull, c.Default, c.DefaultExpr = from.HasDefault, from.DefaultNull, from.Default, from.DefaultExpr
			c.DefaultUTC, c.DefaultGenerated, c.DefaultCollation = from.DefaultUTC, from.DefaultGenerated, from.DefaultCollation
			if c.Type.Flag&column.FlagNotNull != 0 { // for example, by the new table's primary key
				c.dropNullDefault()
			}
			c.Type.Flag |= from.Type.Flag & uint32(mysql.OnUpdateNowFlag)
		}
	}
	return t, append(warnings, dropInvalidDefaults(t, typeOf)...), nil
}

// dropInvalidDefaults drops the copied default expressions that are not valid in t, for example because it lacks a column that they
// reference. MySQL fails then, but release 0.4.0 accepted such statements.
func dropInvalidDefaults(t *Table, typeOf TypeExpr) (warnings []Warning) {
	b := &tableBuilder{Table: t}
	for _, c := range t.Columns {
		if c.DefaultGenerated == "" {
			continue
		}
		_, err := b.checkExpr(c.DefaultGenerated, inDefault, c, c.Name)
		if err == nil && typeOf != nil {
			_, err = typeOf(t, c.DefaultGenerated, c.DefaultCollation)
		}
		if err != nil {
			cause := NoteOf(err)
			warnings = append(warnings, Warnf(cause.Code, "The default of column '%s' was not copied: %s", c.Name, cause.Message))
			c.dropDefault()
			c.DefaultCollation = ""
		}
	}
	return warnings
}

// definitions returns the new table's column definitions: first those in own that the SELECT lacks, then one per SELECT column. A
// definition in own overrides the SELECT column of the same name.
func (m Model) definitions(own []*ast.ColumnDef) []*ast.ColumnDef {
	var out []*ast.ColumnDef
	selected := make(map[string]bool)
	for _, c := range m.Selected {
		selected[strings.ToLower(c.Name)] = true
	}
	for _, def := range own {
		if !selected[def.Name.Name.L] {
			out = append(out, def)
		}
	}
	for _, c := range m.Selected {
		def := findColumnDef(own, c.Name)
		if def == nil {
			def = columnDefOf(c)
		}
		out = append(out, def)
	}
	return out
}

// columnDefOf returns a column definition with c's name, type and nullability.
func columnDefOf(c *Column) *ast.ColumnDef {
	ft := types.NewFieldType(byte(c.Type.Tp))
	ft.SetFlen(int(c.Type.Flen))
	ft.SetDecimal(int(c.Type.Decimal))
	ft.SetElems(c.Type.Elems)
	ft.AddFlag(uint(c.Type.Flag) & (mysql.UnsignedFlag | mysql.ZerofillFlag))
	if HasCollation(c.Type) {
		ft.SetCharset(c.Type.Charset)
		ft.SetCollate(CollationName(c.Type))
	} else if isString(c.Type.Tp) {
		ft.SetCharset(c.Type.Charset)
	}
	def := &ast.ColumnDef{Name: &ast.ColumnName{Name: ast.NewCIStr(c.Name)}, Tp: ft}
	if c.Type.Flag&column.FlagNotNull != 0 {
		def.Options = append(def.Options, &ast.ColumnOption{Tp: ast.ColumnOptionNotNull})
	}
	return def
}

func findColumnDef(list []*ast.ColumnDef, name string) *ast.ColumnDef {
	for _, def := range list {
		if strings.EqualFold(def.Name.Name.O, name) {
			return def
		}
	}
	return nil
}
