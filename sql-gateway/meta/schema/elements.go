package schema

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// CheckElements checks the new and changed ENUM and SET columns of t for duplicate elements. A duplicate is an error in strict mode
// and a note otherwise; a value then maps to the first equal element. old is the previous definition, or nil for a new table.
func CheckElements(ctx context.Context, old, t *Table) (warnings []Warning, err error) {
	for _, c := range t.Columns {
		if c.Type.Tp != column.TypeEnum && c.Type.Tp != column.TypeSet || old != nil && old.hasElements(c) {
			continue
		}
		elem, repeated, err := repeatedElement(c.Type)
		switch {
		case err != nil:
			return nil, err
		case !repeated:
		case !sessionOf(ctx).Lenient:
			return nil, NewError(mysql.ErrDuplicatedValueInType, c.Name, elem, TypeName(c.Type))
		default:
			warnings = append(warnings, NoteOf(NewError(mysql.ErrDuplicatedValueInType, c.Name, elem, TypeName(c.Type))))
		}
	}
	return warnings, nil
}

// hasElements reports whether t has column c with the same elements and collation.
func (t *Table) hasElements(c *Column) bool {
	return slices.ContainsFunc(t.Columns, func(o *Column) bool {
		return o.ID == c.ID && o.Type.Collate == c.Type.Collate && slices.Equal(o.Type.Elems, c.Type.Elems)
	})
}

// RepeatsMember reports whether an ENUM or SET has members that are equal in its collation, or the collation is unknown.
func (c *Column) RepeatsMember() bool {
	if len(c.Type.Elems) == 0 {
		return false
	}
	_, repeated, err := repeatedElement(c.Type)
	return repeated || err != nil
}

func repeatedElement(ft *tipb.FieldType) (elem string, repeated bool, err error) {
	collator, err := value.CollatorByID(ft.Collate)
	if err != nil {
		return "", false, err
	}
	seen := make(map[string]bool, len(ft.Elems))
	for _, elem := range ft.Elems {
		key := string(collator.AppendKey(nil, []byte(elem)))
		if seen[key] {
			return elem, true, nil
		}
		seen[key] = true
	}
	return "", false, nil
}
