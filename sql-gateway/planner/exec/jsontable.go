package exec

import (
	"context"
	"errors"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// jsonTableOp is the lateral join of each input row with the rows that JSON_TABLE extracts from its document. An input row without
// such rows is dropped, unless the join is outer.
//
//	JSONTable[doc](input)
type jsonTableOp struct {
	executor.Operator
	node     *logical.JSONTable
	fields   []*tipb.FieldType
	x        *expr.Context
	doc      int   // the position of the document in the input
	passed   []int // the positions of the input columns that are output
	produced int   // the rows produced so far, for error messages

	input     executor.Batch
	next      int           // the first row of input that has not been expanded
	extracted []datum.Datum // the rows of the document before next, one after another
	sent      int           // the number of values in extracted that have been output
}

// maxLateralBytes ends a batch of a lateral join, whose rows may each repeat a large input value.
const maxLateralBytes = 4 << 20

func (o *opener) jsonTable(p *physical.JSONTable) (executor.Operator, error) {
	child, err := o.open(p.Child)
	if err != nil {
		return nil, err
	}
	at := scalar.OffsetsOf(p.Child.Basics().Cols)
	t := &jsonTableOp{Operator: child, node: p.Node, fields: p.Types(), x: o.env.Expr, doc: at[p.Node.Doc]}
	for _, c := range p.Cols[:len(p.Cols)-len(p.Node.Out)] {
		t.passed = append(t.passed, at[c])
	}
	return t, nil
}

func (t *jsonTableOp) Fields() []*tipb.FieldType { return t.fields }

func (t *jsonTableOp) Next(ctx context.Context) (_ executor.Batch, err error) {
	out, rows, size := newRowSink(t.fields), 0, 0
	for rows < expr.Threshold(t.x, column.BatchSize, 4) && size < maxLateralBytes && err == nil {
		switch {
		case t.sent < len(t.extracted):
			row := t.extracted[t.sent:][:len(t.node.Out)]
			t.sent += len(row)
			rows, size = rows+1, size+payloadSize(row...)
			for k, at := range t.passed {
				size += out.repeat(k, t.input.Cols[at], t.input.Row(t.next-1), t.x)
			}
			err = out.appendDatums(len(t.passed), row)
		case t.next < t.input.Len():
			err = t.expand()
		case rows > 0:
			return out.batch(), overload.Checkpoint(ctx)
		default:
			t.next = 0
			t.input, err = t.Operator.Next(ctx)
		}
	}
	if err != nil {
		return executor.Batch{}, err
	}
	return out.batch(), overload.Checkpoint(ctx)
}

// payloadSize returns the bytes of the strings and documents in row.
func payloadSize(row ...datum.Datum) (n int) {
	for _, d := range row {
		if d.Kind() == datum.Bytes || d.Kind() == datum.JSON {
			n += len(d.Bytes())
		}
	}
	return n
}

// expand extracts the rows of the document in the next input row.
func (t *jsonTableOp) expand() error {
	i, fields := t.input.Row(t.next), t.Operator.Fields()
	t.next, t.extracted, t.sent = t.next+1, t.extracted[:0], 0
	doc, err := document(datum.FromColumn(t.input.Cols[t.doc], i, fields[t.doc]))
	if err != nil {
		return err
	}
	if doc != nil {
		err = t.rows(t.node.Rows, doc, make([]datum.Datum, len(t.node.Out)), func(row []datum.Datum) error {
			t.produced++
			t.extracted = append(t.extracted, row...)
			return nil
		})
	}
	if t.node.Outer && len(t.extracted) == 0 {
		t.extracted = append(t.extracted, make([]datum.Datum, len(t.node.Out))...)
	}
	return err
}

// document returns d as binary JSON, parsing it if it is a string. It returns nil for NULL.
func document(d datum.Datum) ([]byte, error) {
	switch d.Kind() {
	case datum.Null:
		return nil, nil
	case datum.JSON:
		return d.Bytes(), nil
	case datum.Bytes:
		doc, err := value.ParseJSON(d.Bytes())
		if err != nil {
			return nil, invalidDocument(err)
		}
		return doc, nil
	}
	return nil, sqlerr.Newf(mysql.ErrInvalidTypeForJSON,
		"Invalid data type for JSON data in argument 1 to function json_table; a JSON string or JSON type is required.")
}

// invalidDocument converts a parse error into MySQL's error for an invalid argument of JSON_TABLE.
func invalidDocument(err error) error {
	cause := err.Error()
	if bad := new(value.Error); errors.As(err, &bad) {
		cause = strings.TrimPrefix(bad.Message, "Invalid JSON text: ")
	}
	return sqlerr.Newf(mysql.ErrInvalidJSONTextInParam, "Invalid JSON text in argument 1 to function json_table: %s", cause)
}

// rows calls emit for each row that r extracts from doc. It sets the columns of r and of its nested paths in row, and leaves the
// others unchanged.
func (t *jsonTableOp) rows(r *logical.JSONRows, doc []byte, row []datum.Datum, emit func([]datum.Datum) error) error {
	matches, err := matchesOf(doc, r.Path)
	if err != nil {
		return err
	}
	for n, m := range matches {
		for _, c := range r.Columns {
			if row[c.Offset], err = t.value(c, m, n+1); err != nil {
				return err
			}
		}
		nested := false
		for _, part := range r.Nested {
			err := t.rows(part, m, row, func(row []datum.Datum) error {
				nested = true
				return emit(row)
			})
			if err != nil {
				return err
			}
			clearColumns(part, row)
		}
		if !nested {
			if err := emit(row); err != nil {
				return err
			}
		}
	}
	return nil
}

func clearColumns(r *logical.JSONRows, row []datum.Datum) {
	for _, c := range r.Columns {
		row[c.Offset] = datum.Datum{}
	}
	for _, n := range r.Nested {
		clearColumns(n, row)
	}
}

// extract returns a copy of what JSON_EXTRACT finds at path.
func extract(doc []byte, path *value.JSONPath) (found []byte, ok bool, err error) {
	if path.HasWildcard() {
		return value.ExtractJSON(doc, path)
	}
	return value.AppendJSONAt(nil, doc, path)
}

func matchesOf(doc []byte, path *value.JSONPath) ([][]byte, error) {
	found, ok, err := value.ExtractJSON(doc, path)
	if err != nil || !ok {
		return nil, err
	}
	if !path.HasWildcard() {
		return [][]byte{found}, nil
	}
	members, err := value.JSONMembers(found)
	out := make([][]byte, len(members))
	for i, m := range members {
		out[i] = m.Value
	}
	return out, err
}

// value returns the value of column c for doc, the n-th match of the row path, counting from 1.
func (t *jsonTableOp) value(c *logical.JSONColumn, doc []byte, n int) (datum.Datum, error) {
	if c.Path == nil {
		return datum.NewInt64(int64(n)), nil
	}
	found, ok, err := extract(doc, c.Path)
	if err != nil {
		return datum.Datum{}, err
	}
	ft := t.node.Out[c.Offset].Type
	switch {
	case c.Exists:
		return logical.FromJSON(value.JSONFromInt64(int64(b2i(ok))), ft, c.Name, t.produced+1)
	case !ok && c.OnEmpty.Fail:
		return datum.Datum{}, &sqlerr.Error{Code: errMissingJSONValue, Message: "Missing value for JSON_TABLE column '" + c.Name + "'"}
	case !ok:
		return c.OnEmpty.Value, nil
	}
	d, err := logical.FromJSON(found, ft, c.Name, t.produced+1)
	if err != nil && !c.OnError.Fail {
		return c.OnError.Value, nil
	}
	return d, err
}

// errMissingJSONValue is MySQL's ER_MISSING_JSON_TABLE_VALUE.
const errMissingJSONValue = 3665

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}
