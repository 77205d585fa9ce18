package tabular

import (
	"encoding/base64"
	"fmt"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/files/parquet"
)

// assembler makes records of the leaf columns of a Parquet file. Lists, structs and maps become JSON.
type assembler struct {
	fields  []*parquet.Node
	leaves  []leaf
	columns []*parquet.Column
	record  record
	// buf holds the cells of the record back to back.
	buf, scratch []byte
}

var errRowSize = fmt.Errorf("rows of more than %d MiB are not supported", recordMax>>20)

func (a *assembler) readRow(columns []*parquet.Column) (err error) {
	r := &a.record
	a.columns, a.buf, *r = columns, a.buf[:0], record{cells: r.cells[:0], line: r.line + 1}
	for _, n := range a.fields {
		c, begin, f := columns[n.First], len(a.buf), absent
		switch {
		case n.Is(format.Optional) && c.Definition < n.Definition:
			err = a.skip(n)
		case isNested(n):
			f, err = document, a.appendField(n)
		case len(c.Value) > recordMax:
			err = errRowSize
		default:
			a.buf, f = a.leaves[n.First].append(a.buf, c.Value)
			err = c.Next()
		}
		if err == nil && len(a.buf) > recordMax {
			err = errRowSize
		}
		if err != nil {
			return err
		}
		if f == document {
			f = documentCell(r, a.buf[begin:]).form
		}
		r.cells = append(r.cells, cell{a.buf[begin:], f})
	}
	return nil
}

// skip passes a node that is null or an empty list, for which each of its leaves has one entry.
func (a *assembler) skip(n *parquet.Node) error {
	for _, c := range a.columns[n.First:n.End] {
		if c.Definition >= n.Definition {
			return fmt.Errorf("%w: the columns of %q disagree", parquet.ErrDamaged, n.Name)
		}
		if err := c.Next(); err != nil {
			return err
		}
	}
	return nil
}

// appendField appends a node whose parent is present.
func (a *assembler) appendField(n *parquet.Node) error {
	switch {
	case n.Is(format.Repeated):
		return a.appendRepeated(n, "[]", func() error { return a.appendValue(n) })
	case n.Is(format.Optional) && a.columns[n.First].Definition < n.Definition:
		a.buf = append(a.buf, "null"...)
		return a.skip(n)
	}
	return a.appendValue(n)
}

// appendRepeated calls item for each repetition of a node, between two brackets.
func (a *assembler) appendRepeated(n *parquet.Node, brackets string, item func() error) error {
	c := a.columns[n.First]
	if c.Definition < n.Definition {
		a.buf = append(a.buf, brackets...)
		return a.skip(n)
	}
	for before := brackets[0]; before != ',' || c.Repetition == n.Repetition; before = ',' {
		if a.buf = append(a.buf, before); len(a.buf) > recordMax {
			return errRowSize
		}
		if err := item(); err != nil {
			return err
		}
	}
	a.buf = append(a.buf, brackets[1])
	return nil
}

// appendValue appends one occurrence of a node that is present. It follows the format's rules for lists and maps of older writers.
func (a *assembler) appendValue(n *parquet.Node) error {
	if len(n.Children) == 0 {
		return a.appendLeaf(n, false)
	}
	if inner := n.Children[0]; len(n.Children) == 1 && inner.Is(format.Repeated) {
		_, isList := n.LogicalType.Value.(*format.ListType)
		_, isMap := n.LogicalType.Value.(*format.MapType)
		old := n.ConvertedType
		isList = isList || old.Valid && old.V == deprecated.List
		isMap = isMap || old.Valid && (old.V == deprecated.Map || old.V == deprecated.MapKeyValue)
		switch members := inner.Children; {
		case isMap && len(members) == 2 && !isNested(members[0]):
			return a.appendRepeated(inner, "{}", func() error { return a.appendEntry(members[0], members[1]) })
		case (isList || isMap) && len(members) == 1 && !members[0].Is(format.Repeated) &&
			inner.Name != "array" && inner.Name != n.Name+"_tuple":
			return a.appendRepeated(inner, "[]", func() error { return a.appendField(members[0]) })
		case isList || isMap:
			return a.appendField(inner)
		}
	}
	before := byte('{')
	for _, child := range n.Children {
		a.buf, before = append(value.AppendJSONQuoted(append(a.buf, before), []byte(validName(child.Name))), ':'), ','
		if err := a.appendField(child); err != nil {
			return err
		}
	}
	a.buf = append(a.buf, '}')
	return nil
}

func validName(name string) string { return string([]rune(name)) }

func (a *assembler) appendEntry(key, value *parquet.Node) error {
	if err := a.appendLeaf(key, true); err != nil {
		return err
	}
	a.buf = append(a.buf, ':')
	return a.appendField(value)
}

// appendLeaf appends the current value of a column, as a string if it is a key. Binary strings are in base64.
func (a *assembler) appendLeaf(n *parquet.Node, key bool) error {
	c := a.columns[n.First]
	if c.Definition < n.Definition {
		return fmt.Errorf("%w: column %q lacks a required value", parquet.ErrDamaged, n.Name)
	} else if len(a.buf)+len(c.Value) > recordMax {
		return errRowSize
	}
	var f form
	switch a.scratch, f = a.leaves[n.First].append(a.scratch[:0], c.Value); {
	case f == octets:
		a.record.warn("binary strings within nested values are in base64")
		a.buf = append(base64.StdEncoding.AppendEncode(append(a.buf, '"'), a.scratch), '"')
	case key || f == verbatim || f == dated:
		a.buf = value.AppendJSONQuoted(a.buf, a.scratch)
	case f == notFinite:
		a.buf = append(a.buf, "null"...)
		a.record.warn(warnNonFinite)
	default:
		a.buf = append(a.buf, a.scratch...)
	}
	return c.Next()
}
