package exec

import (
	"context"
	"errors"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// jsonTableOp is the lateral join of each input row with the rows that JSON_TABLE extracts from its document. An input row without
// such rows is dropped.
//
//	JSONTable[doc](input)
type jsonTableOp struct {
	executor.Operator
	node     *logical.JSONTable
	fields   []*tipb.FieldType
	doc      int // the position of the document in the input
	produced int // the rows produced so far, for error messages
}

func (o *opener) jsonTable(p *physical.JSONTable) (executor.Operator, error) {
	child, err := o.open(p.Child)
	if err != nil {
		return nil, err
	}
	t := &jsonTableOp{Operator: child, node: p.Node, fields: p.Types()}
	for i, c := range p.Child.Basics().Cols {
		if c == p.Node.Doc {
			t.doc = i
		}
	}
	return t, nil
}

func (t *jsonTableOp) Fields() []*tipb.FieldType { return t.fields }

func (t *jsonTableOp) Next(ctx context.Context) (executor.Batch, error) {
	for {
		b, err := t.Operator.Next(ctx)
		if err != nil {
			return b, err
		}
		out := newRowSink(t.fields)
		for i := range b.Len() {
			if err := t.expand(out, b, b.Row(i)); err != nil {
				return executor.Batch{}, err
			}
		}
		if res := out.batch(); res.Rows > 0 {
			return res, nil
		}
	}
}

// expand appends the rows of the document in row i.
func (t *jsonTableOp) expand(out *rowSink, b executor.Batch, i int) error {
	doc, err := document(datum.FromColumn(b.Cols[t.doc], i, t.Operator.Fields()[t.doc]))
	if doc == nil || err != nil {
		return err
	}
	return t.rows(t.node.Rows, doc, make([]datum.Datum, len(t.node.Out)), func(row []datum.Datum) error {
		t.produced++
		if err := out.appendColumns(0, b.Cols, i); err != nil {
			return err
		}
		return out.appendDatums(len(b.Cols), row)
	})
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
	return nil, &sqlerr.Error{
		Code:    mysql.ErrInvalidTypeForJSON,
		Message: "Invalid data type for JSON data in argument 1 to function json_table; a JSON string or JSON type is required.",
	}
}

// invalidDocument converts a parse error into MySQL's error for an invalid argument of JSON_TABLE.
func invalidDocument(err error) error {
	cause := err.Error()
	if bad := new(value.Error); errors.As(err, &bad) {
		cause = strings.TrimPrefix(bad.Message, "Invalid JSON text: ")
	}
	return &sqlerr.Error{
		Code:    mysql.ErrInvalidJSONTextInParam,
		Message: "Invalid JSON text in argument 1 to function json_table: " + cause,
	}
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
	found, ok, err := value.ExtractJSON(doc, c.Path)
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
