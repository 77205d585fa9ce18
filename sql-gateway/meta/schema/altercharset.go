package schema

import (
	"github.com/pingcap/tidb/pkg/parser/charset"

	"github.com/scree-db/scree/codec/column"
)

// convertText gives all columns of text the character set and collation of the table: CONVERT TO CHARACTER SET. A TEXT that may become too
// long for its type gets the next one, as in MySQL.
func (a *Alteration) convertText() error {
	id, err := CollationID(a.Table.Collate)
	if err != nil {
		return err
	}
	for _, col := range a.Table.Columns {
		ft := col.Type
		if !HasCollation(ft) {
			continue
		}
		wider := charBytes(ft)
		ft.Charset, ft.Collate = a.Table.Charset, id
		wider = charBytes(ft) / wider
		switch {
		case ft.Tp == column.TypeVarchar:
			err = checkVarchar(col.Name, ft)
		case isBlob(ft) && wider > 1:
			widenText(col)
		case ft.Tp == column.TypeEnum || ft.Tp == column.TypeSet:
			err = checkElems(col.Name, ft)
		}
		if err != nil {
			return err
		}
	}
	if a.Table.Charset == charset.CharsetBin {
		return NotSupported("CONVERT TO CHARACTER SET binary")
	}
	return nil
}

// widenText makes a TEXT the next longer one.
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
