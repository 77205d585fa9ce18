package load

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
)

// groupRows is the number of records in a loadGroup. It is small enough for the fields of wide records to stay in the CPU cache,
// and large enough to amortize the per-batch cost of an expression.
const groupRows = 128

// loadGroup buffers records of a part for vectorized evaluation of the SET clause. Only assignments that depend on nothing but the
// user variables of the field list are evaluated this way.
type loadGroup struct {
	inputs  []groupInput
	fields  []loadField // the fields of all records
	ends    []int       // the end offset of each record in fields
	current int         // the record whose row is being built
	// rowsRetained is set if rows outlive the group, so that computed values must be copied.
	rowsRetained bool
}

// groupInput is a user variable that the expressions read.
type groupInput struct {
	offset int // offset among the input columns of the expressions
	field  int // the field that is assigned to it, or -1
	values *column.Builder
}

// addInputs registers the variables that e reads. It returns false if e depends on anything else. columns is the number of the
// table's columns, which precede the variables.
func (g *loadGroup) addInputs(e *dml.Expr, columns int) bool {
	var offsets []int
	if e.Plain == nil || !e.Plain.IsFunctionOf(func(offset int) bool { offsets = append(offsets, offset); return offset >= columns }) {
		return false
	}
	for _, offset := range offsets {
		if !slices.ContainsFunc(g.inputs, func(in groupInput) bool { return in.offset == offset }) {
			g.inputs = append(g.inputs, groupInput{offset: offset, field: -1})
		}
	}
	return true
}

// bindFields maps each input to its field. into holds the destination of each field, and columns is the number of the table's
// columns. ft is the type of the variables.
func (g *loadGroup) bindFields(into []loadColumn, columns int, ft *tipb.FieldType) {
	for i := range g.inputs {
		in := &g.inputs[i]
		in.values = column.NewBuilder(ft, groupRows)
		for f, to := range into {
			if to.column < 0 && columns+to.variable == in.offset {
				in.field = f
			}
		}
	}
}

// add appends a record, whose text must remain unchanged until drain. It reports whether the group is full.
func (g *loadGroup) add(fields []loadField) (full bool) {
	g.fields = append(g.fields, fields...)
	g.ends = append(g.ends, len(g.fields))
	return len(g.ends) == groupRows
}

// drain calls build for each record in order, and empties the group. During each call, value refers to that record.
func (g *loadGroup) drain(build func(fields []loadField) error) error {
	from := 0
	for i, end := range g.ends {
		g.current = i
		if err := build(g.fields[from:end]); err != nil {
			return err
		}
		from = end
	}
	g.fields, g.ends = g.fields[:0], g.ends[:0]
	return nil
}

// value returns the precomputed value of an assignment for the current record.
func (g *loadGroup) value(s *loadAssignment) datum.Datum {
	d := datum.FromColumn(s.values, g.current, s.value.Type)
	if g.rowsRetained {
		return d.Clone()
	}
	return d
}

// batch returns the variables of all records as columns, at their input offsets.
func (g *loadGroup) batch() column.Batch {
	b := column.Batch{Rows: len(g.ends)}
	for i := range g.inputs {
		in, from := &g.inputs[i], 0
		in.values.Reset()
		for _, end := range g.ends {
			if f := g.fields[from:end]; in.field < 0 || in.field >= len(f) || f[in.field].null {
				in.values.AppendNull()
			} else {
				in.values.AppendBytes(f[in.field].text)
			}
			from = end
		}
		b.Cols = append(b.Cols, make([]arrow.Array, max(in.offset+1-len(b.Cols), 0))...)
		b.Cols[in.offset] = in.values.Array()
	}
	return b
}

// precompute evaluates the vectorized assignments for the group. If one fails or warns, it discards all results, and the
// assignments are evaluated record by record. That keeps the messages in file order, with none after an error.
func (a *loadAssigner) precompute(warnings *expr.Warnings) {
	b, before := a.group.batch(), *warnings
	for i := range a.set {
		s := &a.set[i]
		if !s.grouped {
			continue
		}
		var err error
		if s.values, err = s.value.Plain.Batch(b); err != nil || warnings.Count > before.Count {
			*warnings = before
			for i := range a.set {
				a.set[i].values = nil
			}
			return
		}
	}
}
