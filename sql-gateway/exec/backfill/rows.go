package backfill

import (
	"bytes"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// rowCopier makes the keys that rows of a table have in the form that a DDL job gives them. One goroutine.
//
// Rows pass with their TIMESTAMPs in UTC, as not all times of a zone are the only ones with their text.
type rowCopier struct {
	old, new *dml.Table
	local    *dml.Table   // new in the statement's time zone: it computes defaults, generated columns and constraints
	reader   *batchReader // of old
	// indexes are those that get entries; with rewrites, so do the rows.
	rewrites bool
	conv     *convert.Converter
	zone     *time.Location
	columns  []copiedColumn // for each of new
	slab     []datum.Datum  // memory for convert
	// retyped: some column gets another type. MySQL has another error then for a NULL that may not be one.
	retyped bool
}

// copiedColumn says where the values of a column come from.
type copiedColumn struct {
	from     int  // column of the old table, -1: it is new
	same     bool // the value fits as it is
	unused   bool // nothing that is written has it
	value    datum.Datum
	numbered bool // rows get the next AUTO_INCREMENT value: all of a new column, and those without a number of one that was there
}

// storedRow is a row as it was read.
type storedRow struct {
	name   []byte // see dml.Table.AppendRowName
	handle []byte
	vals   []datum.Datum
	number int64 // what the job has given it, 0: nothing
}

func newRowCopier(env *dml.Env, old *schema.Table, job *catalog.Job) (*rowCopier, error) {
	c := &rowCopier{rewrites: job.WritesRows(), conv: convert.New(env.Plan.Expr, env.Plan.Vars, env.Strict), zone: env.Location()}
	c.conv.Row = 0
	utc := env.InZone(time.UTC)
	var err error
	if c.old, err = dml.OpenTable(utc, old); err != nil {
		return nil, err
	}
	if c.new, err = dml.OpenTable(utc, job.Table); err != nil {
		return nil, err
	}
	if !c.rewrites {
		c.new.RetainIndexes(job.Build)
	}
	if c.local, err = dml.OpenTable(env, job.Table); err != nil {
		return nil, err
	}
	for i, f := range c.new.Fields {
		col := copiedColumn{from: slices.IndexFunc(old.Columns, func(o *schema.Column) bool { return o.ID == f.ID })}
		switch {
		case col.from >= 0:
			was := c.old.Fields[col.from]
			col.same = sameType(was, f) && (was.NotNull || !f.NotNull)
			c.retyped = c.retyped || !sameType(was, f)
			col.numbered = (f.Type.Flag&^was.Type.Flag)&column.FlagAutoIncr != 0
		case f.Type.Flag&column.FlagAutoIncr != 0:
			col.numbered = true
		case f.DefaultGenerated != "":
			c.local.IncludeDefault(i)
		case f.Generated == nil:
			if col.value, err = c.initial(i); err != nil {
				return nil, err
			}
		}
		c.columns = append(c.columns, col)
	}
	for i := range c.columns {
		from := c.columns[i].from
		c.columns[i].unused = from >= 0 && !c.needs(from)
	}
	c.keepStoredValues()
	c.reader, err = newBatchReader(c.old, c.needs)
	return c, err
}

// sameType reports whether values of one column are values of the other as they are, but for NULL.
func sameType(o, f *convert.Field) bool {
	const matters = column.FlagUnsigned
	a, b := o.Type, f.Type
	return a.Tp == b.Tp && a.Flen == b.Flen && a.Decimal == b.Decimal && a.Charset == b.Charset && (a.Flag^b.Flag)&matters == 0 &&
		slices.Equal(a.Elems, b.Elems)
}

// initial is the value that a new column has in rows that are there.
func (c *rowCopier) initial(offset int) (datum.Datum, error) {
	f := c.local.Fields[offset]
	if f.DefaultExpr != "" || f.HasDefault {
		d, err := c.local.Default(c.conv, offset)
		if err != nil {
			return d, err
		}
		return c.toUTC(f, d)
	}
	if f.NotNull {
		return convert.ImplicitDefault(f), nil
	}
	return datum.Datum{}, nil
}

func (c *rowCopier) toUTC(f *convert.Field, d datum.Datum) (datum.Datum, error) {
	if f.Type.Tp != column.TypeTimestamp || d.IsNull() {
		return d, nil
	}
	t, err := d.Time().UTC(c.zone, d.ComesAgain())
	return datum.NewTime(t), err
}

// numbersRows reports whether rows get numbers that they have not had: of a new AUTO_INCREMENT column, or as hidden row ids.
func (c *rowCopier) numbersRows() bool {
	return c.rewrites && (len(c.new.HandleColumns) == 0 && len(c.old.HandleColumns) > 0 ||
		slices.ContainsFunc(c.columns, func(col copiedColumn) bool { return col.numbered }))
}

// needsNumber reports whether a row gets a number. given is the number that it has already, 0 for none: later ones are greater.
func (c *rowCopier) needsNumber(r storedRow) (needs bool, given int64) {
	if len(c.new.HandleColumns) == 0 && len(c.old.HandleColumns) > 0 {
		return true, 0
	}
	for _, col := range c.columns {
		if col.numbered && (col.from < 0 || lacksNumber(r.vals[col.from])) {
			return true, 0
		}
		if col.numbered {
			given = max(int64(dml.AutoIncrementValue(r.vals[col.from])), 0)
		}
	}
	return false, given
}

// convert gives rows the columns of the new table. They are valid until the next call.
func (c *rowCopier) convert(rows []storedRow) ([][]datum.Datum, error) {
	out := make([][]datum.Datum, len(rows))
	slab := slices.Grow(c.slab[:0], len(rows)*len(c.columns))[:len(rows)*len(c.columns)]
	c.slab = slab
	for i, r := range rows {
		c.conv.Row++
		out[i], slab = slab[:len(c.columns):len(c.columns)], slab[len(c.columns):]
		for j := range c.columns {
			var err error
			if out[i][j], err = c.value(j, r); err != nil {
				return nil, err
			}
		}
	}
	return out, c.compute(out)
}

// entries encodes rows: for each the keys that it has in the new form.
func (c *rowCopier) entries(rows []storedRow) ([][]dml.Entry, error) {
	fresh, err := c.convert(rows)
	if err != nil {
		return nil, err
	}
	out := make([][]dml.Entry, len(rows))
	for i, r := range fresh {
		if out[i], err = c.encode(r, rows[i]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (c *rowCopier) encode(r []datum.Datum, was storedRow) ([]dml.Entry, error) {
	if !c.rewrites {
		return c.new.EncodeIndexes(r, was.handle)
	}
	rowID := was.number
	if len(c.old.HandleColumns) == 0 {
		var err error
		if rowID, err = tablekey.DecodeIntHandle(was.handle); err != nil {
			return nil, err
		}
	}
	e, err := c.new.Encode(r, rowID)
	if err != nil {
		return nil, err
	}
	return append(append(e.Indexes, e.Record), e.Postings...), nil
}

// find is the entry with a key among those of a row, nil if there is none. at is its place if it is no posting; those are in order.
func (c *rowCopier) find(entries []dml.Entry, at int, key []byte) *dml.Entry {
	if at < len(entries) && bytes.Equal(entries[at].Key, key) {
		return &entries[at]
	}
	first := len(c.new.Indexes) + 1
	if at < first || len(entries) <= first {
		return nil
	}
	i, ok := slices.BinarySearchFunc(entries[first:], key, func(x dml.Entry, key []byte) int { return bytes.Compare(x.Key, key) })
	if !ok {
		return nil
	}
	return &entries[first+i]
}

// duplicate is error 1062 for a key that another row has.
func (c *rowCopier) duplicate(x dml.Entry) *value.Error {
	return dml.DuplicateError(c.new.Schema, x.Key, x.Value)
}
