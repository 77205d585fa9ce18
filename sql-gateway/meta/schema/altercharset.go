package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
)

// ConvertsCharset reports whether the clause is CONVERT TO CHARACTER SET.
func ConvertsCharset(spec *ast.AlterTableSpec) bool {
	return slices.ContainsFunc(spec.Options, func(o *ast.TableOption) bool {
		return o.Tp == ast.TableOptionCharset && o.UintValue == ast.TableOptionCharsetWithConvertTo
	})
}

func isCharsetOption(o *ast.TableOption) bool {
	return o.Tp == ast.TableOptionCharset || o.Tp == ast.TableOptionCollate
}

// setDefaultCharset sets the table's default character set and collation before any clause is applied: all column definitions of
// the statement inherit them. CHARACTER SET and COLLATE count as one option, and take precedence over CONVERT TO.
func (a *Alteration) setDefaultCharset() error {
	var converted, named []*ast.TableOption
	for _, spec := range a.specs {
		if ConvertsCharset(spec) {
			converted = spec.Options
		} else if spec.Tp == ast.AlterTableOption {
			named = append(named, spec.Options...)
		}
	}
	if err := a.options(converted); err != nil {
		return err
	}
	return a.options(slices.DeleteFunc(named, func(o *ast.TableOption) bool { return !isCharsetOption(o) }))
}

// charsetBefore returns the character set from which CONVERT TO converts an existing column: the one that the statement gives it
// explicitly, or else its old one. It returns "" for a new column.
func (a *Alteration) charsetBefore(col *Column) string {
	was := a.old.ColumnByID(col.ID)
	if was == nil {
		return ""
	}
	for _, spec := range a.specs {
		for _, def := range spec.NewColumns {
			if def.Tp != nil && def.Tp.GetCharset() != "" && strings.EqualFold(def.Name.Name.O, col.Name) {
				return col.Type.Charset
			}
		}
	}
	if !HasCollation(was.Type) {
		return ""
	}
	return was.Type.Charset
}

// convertCharset implements CONVERT TO CHARACTER SET: it sets the clause's character set and collation on every character column.
// As in MySQL, an existing TEXT column is promoted to the next larger type if its characters may need more bytes.
func (a *Alteration) convertCharset(spec *ast.AlterTableSpec) error {
	target := tableBuilder{Table: &Table{Charset: a.Table.Charset, Collate: a.Table.Collate}}
	if err := target.options(spec.Options); err != nil {
		return err
	}
	to := target.Table.Charset
	id, err := CollationID(target.Table.Collate)
	if err != nil {
		return err
	}
	for _, col := range a.Table.Columns {
		ft := col.Type
		if !HasCollation(ft) {
			continue
		}
		from := a.charsetBefore(col)
		wider := from != "" && maxCharBytes(to) > maxCharBytes(from)
		ft.Charset, ft.Collate = to, a.ownCollation(id)
		switch set := charset.Find(ft.Charset); {
		case set != nil && !set.Has([]byte(col.Default)):
			err = NewError(mysql.ErrInvalidDefault, col.Name)
		case set != nil && !set.Has([]byte(strings.Join(ft.Elems, ""))):
			err = NotSupported("CONVERT TO a character set that lacks a member of column %s", col.Name)
		case ft.Tp == column.TypeVarchar:
			err = checkVarchar(col.Name, ft)
		case isBlob(ft) && wider:
			widenText(col)
		case ft.Tp == column.TypeEnum || ft.Tp == column.TypeSet:
			err = checkElems(col.Name, ft)
		}
		if err != nil {
			return err
		}
	}
	if to == "binary" {
		return NotSupported("CONVERT TO CHARACTER SET binary")
	}
	return nil
}

// maxCharBytes returns the size of the longest character of a character set, in its own encoding.
func maxCharBytes(name string) int {
	if set := charset.Find(name); set != nil {
		return set.MaxLen
	}
	return 1
}

// widenText promotes a TEXT column to the next larger TEXT type.
func widenText(col *Column) {
	switch col.Type.Tp {
	case column.TypeTinyBlob:
		col.Type.Tp = column.TypeBlob
	case column.TypeBlob:
		col.Type.Tp = column.TypeMedBlob
	case column.TypeMedBlob:
		col.Type.Tp = column.TypeLongBlob
	}
	setBlob(col.Type, false)
}
