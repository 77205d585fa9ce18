package load

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
)

// groupRows are few enough for the fields of wide records to stay in a core's cache, and enough for an expression to cost what its values do.
const groupRows = 128

// loadGroup is some records of a part of the file, for which assignments are computed by column: those that depend on nothing but the variables
// that fields go to.
type loadGroup struct {
	inputs []groupInput
	fields []loadField // of all records
	ends   []int       // of the records in fields
	at     int         // the record whose row is being made
	// stays: rows outlive the group.
	stays bool
}

// groupInput is a variable that expressions read.
type groupInput struct {
	place  int // among the columns that expressions know
	field  int // -1: no field goes there
	values *column.Builder
}

// reads notes the variables of an expression. It reports false for one that depends on something else; the table has so many columns.
func (g *loadGroup) reads(e *dml.Expr, columns int) bool {
	var places []int
	if e.Plain == nil || !e.Plain.IsFunctionOf(func(place int) bool { places = append(places, place); return place >= columns }) {
		return false
	}
	for _, place := range places {
		if !slices.ContainsFunc(g.inputs, func(in groupInput) bool { return in.place == place }) {
			g.inputs = append(g.inputs, groupInput{place: place, field: -1})
		}
	}
	return true
}

// begin readies a group for records whose fields go to the given places, behind so many columns of the table.
func (g *loadGroup) begin(into []loadColumn, columns int) {
	for i := range g.inputs {
		in := &g.inputs[i]
		in.values = column.NewBuilder(loadVariable, groupRows)
		for f, to := range into {
			if to.column < 0 && columns+to.variable == in.place {
				in.field = f
			}
		}
	}
}

// add takes a record, whose text stays as it is.
func (g *loadGroup) add(fields []loadField) (full bool) {
	g.fields = append(g.fields, fields...)
	g.ends = append(g.ends, len(g.fields))
	return len(g.ends) == groupRows
}

// each makes the row of each record with the values that belong to it, and forgets the records.
func (g *loadGroup) each(make func(fields []loadField) error) error {
	from := 0
	for i, end := range g.ends {
		g.at = i
		if err := make(g.fields[from:end]); err != nil {
			return err
		}
		from = end
	}
	g.fields, g.ends = g.fields[:0], g.ends[:0]
	return nil
}

// value is that of an assignment for the record at hand.
func (g *loadGroup) value(s *loadAssignment) datum.Datum {
	d := datum.FromColumn(s.values, g.at, s.value.Type)
	if g.stays {
		return d.Clone()
	}
	return d
}

// batch has the variables of all records in their places.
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
		b.Cols = append(b.Cols, make([]arrow.Array, max(in.place+1-len(b.Cols), 0))...)
		b.Cols[in.place] = in.values.Array()
	}
	return b
}

// compute evaluates assignments for the group's records. If any has an error or a warning, all are left to be done record by record: messages
// are in the order of the file, and after an error none come.
func (a *loadAssigner) compute(warnings *expr.Warnings) {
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
