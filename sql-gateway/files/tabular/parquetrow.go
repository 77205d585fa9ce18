package tabular

import (
	"cmp"
	"encoding/base64"
	"fmt"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/internal/files/parquet"
)

// assembler makes records of the leaf columns of a Parquet file. Lists, structs and maps become JSON. It keeps its first error,
// which ends every list.
type assembler struct {
	err     error
	fields  []*parquet.Node
	leaves  []leaf
	columns []*parquet.Column
	record  record
	// buf holds the cells of the record back to back.
	buf, scratch []byte
	held         charge.Held
}

var errRowSize = fmt.Errorf("rows of more than %d MiB are not supported", recordMax>>20)

func (a *assembler) fail(err error) { a.err = cmp.Or(a.err, err) }

// hasRoom reports whether the row can grow by n bytes, and fails otherwise.
func (a *assembler) hasRoom(n int) bool {
	if size := len(a.buf) + n; size > recordMax {
		a.fail(errRowSize)
	} else if size > ordinaryRecord {
		a.fail(a.held.Cover(rowCopies * size))
	}
	return a.err == nil
}

func (a *assembler) readRow(columns []*parquet.Column) error {
	r := &a.record
	a.columns, a.buf, *r = columns, a.buf[:0], record{cells: r.cells[:0], line: r.line + 1}
	for _, n := range a.fields {
		c, begin, f := columns[n.First], len(a.buf), absent
		switch {
		case n.Is(format.Optional) && c.Definition < n.Definition:
			a.skip(n)
		case isNested(n):
			f = document
			a.appendField(n)
		case a.hasRoom(len(c.Value)):
			a.buf, f = a.leaves[n.First].append(a.buf, c.Value)
			a.fail(c.Next())
		}
		if !a.hasRoom(0) {
			return a.err
		}
		if f == document {
			f = documentCell(r, a.buf[begin:]).form
		}
		r.cells = append(r.cells, cell{a.buf[begin:], f})
	}
	return nil
}

// skip passes a node that is null or an empty list, for which each of its leaves has one entry.
func (a *assembler) skip(n *parquet.Node) {
	for _, c := range a.columns[n.First:n.End] {
		if c.Definition >= n.Definition {
			a.fail(fmt.Errorf("%w: the columns of %q disagree", parquet.ErrDamaged, n.Name))
		} else if a.err == nil {
			a.fail(c.Next())
		}
	}
}

// appendField appends a node whose parent is present.
func (a *assembler) appendField(n *parquet.Node) {
	switch {
	case n.Is(format.Repeated):
		a.appendRepeated(n, "[]", func() { a.appendValue(n) })
	case n.Is(format.Optional) && a.columns[n.First].Definition < n.Definition:
		a.buf = append(a.buf, "null"...)
		a.skip(n)
	default:
		a.appendValue(n)
	}
}

// appendRepeated calls item for each repetition of a node, between two brackets.
func (a *assembler) appendRepeated(n *parquet.Node, brackets string, item func()) {
	c := a.columns[n.First]
	if c.Definition < n.Definition {
		a.buf = append(a.buf, brackets...)
		a.skip(n)
		return
	}
	for before := brackets[0]; a.hasRoom(1) && (before != ',' || c.Repetition == n.Repetition); before = ',' {
		a.buf = append(a.buf, before)
		item()
	}
	a.buf = append(a.buf, brackets[1])
}

// appendValue appends one occurrence of a node that is present. It follows the format's rules for lists and maps of older writers.
func (a *assembler) appendValue(n *parquet.Node) {
	if len(n.Children) == 0 {
		a.appendLeaf(n, false)
		return
	}
	_, isList := n.LogicalType.Value.(*format.ListType)
	_, isMap := n.LogicalType.Value.(*format.MapType)
	old, inner := n.ConvertedType, n.Children[0]
	isList = isList || old.Valid && old.V == deprecated.List
	isMap = isMap || old.Valid && (old.V == deprecated.Map || old.V == deprecated.MapKeyValue)
	switch members := inner.Children; {
	case !isList && !isMap || len(n.Children) > 1 || !inner.Is(format.Repeated): // a struct
		before := byte('{')
		for _, child := range n.Children {
			a.buf, before = append(value.AppendJSONQuoted(append(a.buf, before), []byte(validName(child.Name))), ':'), ','
			a.appendField(child)
		}
		a.buf = append(a.buf, '}')
	case isMap && len(members) == 2 && !isNested(members[0]):
		a.appendRepeated(inner, "{}", func() {
			a.appendLeaf(members[0], true)
			a.buf = append(a.buf, ':')
			a.appendField(members[1])
		})
	case len(members) == 1 && !members[0].Is(format.Repeated) && inner.Name != "array" && inner.Name != n.Name+"_tuple":
		a.appendRepeated(inner, "[]", func() { a.appendField(members[0]) })
	default:
		a.appendField(inner)
	}
}

func validName(name string) string { return string([]rune(name)) }

// appendLeaf appends the current value of a column, as a string if it is a key. Binary strings are in base64.
func (a *assembler) appendLeaf(n *parquet.Node, key bool) {
	c := a.columns[n.First]
	if c.Definition < n.Definition {
		a.fail(fmt.Errorf("%w: column %q lacks a required value", parquet.ErrDamaged, n.Name))
	}
	if a.hasRoom(len(c.Value)) {
		a.appendScalar(n, c.Value, key)
		a.fail(c.Next())
	}
}

// appendScalar appends a value of a leaf as JSON.
func (a *assembler) appendScalar(n *parquet.Node, v []byte, key bool) {
	var f form
	switch a.scratch, f = a.leaves[n.First].append(a.scratch[:0], v); {
	case f == octets:
		a.record.warn("binary strings within nested values are in base64")
		a.buf = append(base64.StdEncoding.AppendEncode(append(a.buf, '"'), a.scratch), '"')
	case key || f == verbatim || f == dated:
		a.buf = value.AppendJSONQuoted(a.buf, a.scratch)
	case cell{a.scratch, f}.isInfinite(): // as Python writes it
		if a.scratch[0] == '-' {
			a.buf = append(a.buf, '-')
		}
		a.buf = append(a.buf, "Infinity"...)
	case f == notFinite:
		a.buf = append(a.buf, "null"...)
		a.record.warn(warnNaN)
	default:
		a.buf = append(a.buf, a.scratch...)
	}
}
