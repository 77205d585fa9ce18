package schema

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
)

// convertCharset implements CONVERT TO CHARACTER SET: it sets the table's character set and collation on every character column. As
// in MySQL, a TEXT column is promoted to the next larger type if its characters may need more bytes.
func (a *Alteration) convertCharset() error {
	id, err := CollationID(a.Table.Collate)
	if err != nil {
		return err
	}
	for _, col := range a.Table.Columns {
		ft := col.Type
		if !HasCollation(ft) {
			continue
		}
		wider := maxCharBytes(a.Table.Charset) > maxCharBytes(ft.Charset)
		ft.Charset, ft.Collate = a.Table.Charset, id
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
	if a.Table.Charset == "binary" {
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
