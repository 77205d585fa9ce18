package dml

import (
	"bytes"
	"errors"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// MySQL's error codes for values that a multi-valued index cannot store.
const (
	codeElementTruncated  = 3751
	codeElementOutOfRange = 3752
	codeInvalidElement    = 3903
	codeElementTooLong    = 3907
	codeNestedElement     = 3908
)

// arrayIndex is a multi-valued index compiled for writing. It has one entry for each element of a row's JSON array.
type arrayIndex struct {
	*schema.Index
	array   int     // offset of the array column
	element *field  // the type that elements are converted to
	entries *target // the index modeled as a table with one row per entry
	columns []int   // the offset in the table's row of each column of entries
}

func newArrayIndex(env *Env, t *schema.Table, ix *schema.Index) (*arrayIndex, error) {
	elements := t.ElementsOf(ix)
	entries, err := newTarget(env, elements)
	if err != nil {
		return nil, err
	}
	a := &arrayIndex{Index: ix, array: t.ArrayOf(ix), entries: entries}
	for _, c := range elements.Columns {
		a.columns = append(a.columns, slices.IndexFunc(t.Columns, func(o *schema.Column) bool { return o.ID == c.ID }))
	}
	a.element, err = newField(&schema.Column{Name: ix.Name, Type: t.Columns[a.array].Elements}, true)
	return a, err
}

// appendElements appends the entries of r in all multi-valued indexes to list. It sorts the whole list by key and removes
// duplicates.
func (tg *target) appendElements(list []Entry, r []datum.Datum, handle []byte) ([]Entry, error) {
	for _, ix := range tg.arrays {
		elements, err := ix.elements(tg.env, r[ix.array])
		if err != nil {
			return nil, err
		}
		row := make([]datum.Datum, len(ix.columns))
		for i, from := range ix.columns {
			row[i] = r[from]
		}
		at := slices.Index(ix.columns, ix.array)
		for _, d := range elements {
			row[at] = d
			e, err := ix.entries.indexEntry(ix.entries.indexes[0], row, handle)
			if err != nil {
				return nil, err
			}
			list = append(list, e)
		}
	}
	slices.SortFunc(list, func(a, b Entry) int { return bytes.Compare(a.Key, b.Key) })
	return slices.CompactFunc(list, func(a, b Entry) bool { return bytes.Equal(a.Key, b.Key) }), nil
}

// elements converts the elements of a JSON array to the index's type. A JSON scalar counts as one element. NULL and an empty array
// have no elements.
func (ix *arrayIndex) elements(env *Env, array datum.Datum) ([]datum.Datum, error) {
	if array.IsNull() {
		return nil, nil
	}
	doc := array.Bytes()
	list := []value.JSONMember{{Value: doc}}
	switch doc[0] {
	case value.JSONObject:
		return nil, schema.NotSupported("CAST-ing JSON OBJECT type to array")
	case value.JSONArray:
		var err error
		if list, err = value.JSONMembers(doc); err != nil {
			return nil, err
		}
	}
	conv := newConverter(env, true) // strict in every sql_mode: a row is rejected unless all of its elements can be indexed
	out := make([]datum.Datum, len(list))
	for i, m := range list {
		if m.Value[0] == value.JSONObject || m.Value[0] == value.JSONArray {
			return nil, value.Errorf(codeNestedElement,
				"Cannot store an array or an object in a scalar key part of the index '%s'.", ix.Name)
		}
		d, err := ix.convert(conv, m.Value)
		if err != nil {
			return nil, ix.elementError(err)
		}
		out[i] = ix.entries.mem.own(d)
	}
	return out, nil
}

func (ix *arrayIndex) convert(conv *convert.Converter, element []byte) (datum.Datum, error) {
	d := datum.NewJSON(element)
	if kind, err := value.JSONTypeName(element); err != nil || kind == "NULL" {
		return d, value.Errorf(codeInvalidElement, "null")
	}
	if ix.element.Collator != nil {
		text, err := value.UnquoteJSON(nil, element)
		if err != nil {
			return d, err
		}
		d = datum.NewBytes(text)
	}
	return conv.Convert(&ix.element.Field, d, nil)
}

// elementError translates a column conversion error into the corresponding functional index error.
func (ix *arrayIndex) elementError(err error) error {
	var bad *value.Error
	if !errors.As(err, &bad) {
		return err
	}
	switch bad.Code {
	case value.CodeDataOutOfRangeCol:
		return value.Errorf(codeElementOutOfRange, "Value is out of range for functional index '%s' at row 1", ix.Name)
	case value.CodeDataTooLong:
		return value.Errorf(codeElementTooLong, "Data too long for functional index '%s'.", ix.Name)
	}
	switch ix.element.ft.Tp {
	case column.TypeDate, column.TypeDatetime, column.TypeDuration:
		return value.Errorf(codeElementTruncated, "Data truncated for functional index '%s' at row 1", ix.Name)
	}
	return value.Errorf(codeInvalidElement, "Invalid JSON value for CAST for functional index '%s'.", ix.Name)
}

// indexAt returns the index at a conflict's position. Positions number target.indexes first and target.arrays after them; clustered
// stands for the primary key.
func (tg *target) indexAt(at int) *schema.Index {
	switch {
	case at == clustered:
		return tg.primary
	case at < len(tg.indexes):
		return tg.indexes[at].Index
	}
	return tg.arrays[at-len(tg.indexes)].Index
}

// arrayAt returns the position, as defined by indexAt, of the multi-valued index that key belongs to.
func (tg *target) arrayAt(key []byte) int {
	return len(tg.indexes) + slices.IndexFunc(tg.arrays, func(ix *arrayIndex) bool {
		return bytes.HasPrefix(key, tablekey.IndexPrefix(tg.table.ID, ix.ID))
	})
}

// addsUniqueElement reports whether an update gives a row a new entry in a unique multi-valued index.
func addsUniqueElement(old, now []Entry) bool {
	return slices.ContainsFunc(now, func(x Entry) bool {
		return x.Unique && !slices.ContainsFunc(old, func(o Entry) bool { return bytes.Equal(o.Key, x.Key) })
	})
}
