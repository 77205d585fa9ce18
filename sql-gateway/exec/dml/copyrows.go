package dml

import (
	"bytes"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// rowCopier makes the keys that rows of a table have in the form that a DDL job gives them. One goroutine.
//
// Rows pass with their TIMESTAMPs in UTC, as not all times of a zone are the only ones with their text.
type rowCopier struct {
	old, new *target
	local    *target      // new in the statement's time zone: it computes defaults, generated columns and constraints
	reader   *batchReader // of old
	// indexes are those that get entries; with rewrites, so do the rows.
	rewrites bool
	conv     *converter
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
	name   []byte // see target.appendRowName
	handle []byte
	vals   []datum.Datum
	number int64 // what the job has given it, 0: nothing
}

func newRowCopier(env *Env, old *schema.Table, job *catalog.Job) (*rowCopier, error) {
	c := &rowCopier{rewrites: job.WritesRows(), conv: newConverter(env, env.Strict), zone: env.location()}
	c.conv.row = 0
	utc := env.in(time.UTC)
	var err error
	if c.old, err = newTarget(utc, old); err != nil {
		return nil, err
	}
	if c.new, err = newTarget(utc, job.Table); err != nil {
		return nil, err
	}
	if !c.rewrites {
		c.new.indexes = slices.DeleteFunc(c.new.indexes, func(ix *index) bool { return !slices.Contains(job.Build, ix.ID) })
	}
	if c.local, err = newTarget(env, job.Table); err != nil {
		return nil, err
	}
	for i, f := range c.new.fields {
		col := copiedColumn{from: slices.IndexFunc(old.Columns, func(o *schema.Column) bool { return o.ID == f.ID })}
		switch {
		case col.from >= 0:
			was := c.old.fields[col.from]
			col.same = sameType(was, f) && (was.notNull || !f.notNull)
			c.retyped = c.retyped || !sameType(was, f)
			col.numbered = (f.ft.Flag&^was.ft.Flag)&column.FlagAutoIncr != 0
		case f.ft.Flag&column.FlagAutoIncr != 0:
			col.numbered = true
		case f.DefaultGenerated != "":
			c.local.rules.ruleFor(i).everywhere = true
		case f.Generated == nil:
			if col.value, err = c.initial(c.local.fields[i]); err != nil {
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
func sameType(o, f *field) bool {
	const matters = column.FlagUnsigned
	a, b := o.ft, f.ft
	return a.Tp == b.Tp && a.Flen == b.Flen && a.Decimal == b.Decimal && a.Charset == b.Charset && (a.Flag^b.Flag)&matters == 0 &&
		slices.Equal(a.Elems, b.Elems)
}

// initial is the value that a new column has in rows that are there.
func (c *rowCopier) initial(f *field) (datum.Datum, error) {
	if f.DefaultExpr != "" || f.HasDefault {
		d, err := c.local.defaultValue(c.conv, f)
		if err != nil {
			return d, err
		}
		return c.toUTC(f, d)
	}
	if f.notNull {
		return implicitDefault(f), nil
	}
	return datum.Datum{}, nil
}

func (c *rowCopier) toUTC(f *field, d datum.Datum) (datum.Datum, error) {
	if f.ft.Tp != column.TypeTimestamp || d.IsNull() {
		return d, nil
	}
	t, err := d.Time().UTC(c.zone, d.ComesAgain())
	return datum.NewTime(t), err
}

// numbersRows reports whether rows get numbers that they have not had: of a new AUTO_INCREMENT column, or as hidden row ids.
func (c *rowCopier) numbersRows() bool {
	return c.rewrites && (len(c.new.handles) == 0 && len(c.old.handles) > 0 ||
		slices.ContainsFunc(c.columns, func(col copiedColumn) bool { return col.numbered }))
}

// needsNumber reports whether a row gets a number. given is the number that it has already, 0 for none: later ones are greater.
func (c *rowCopier) needsNumber(r storedRow) (needs bool, given int64) {
	if len(c.new.handles) == 0 && len(c.old.handles) > 0 {
		return true, 0
	}
	for _, col := range c.columns {
		if col.numbered && (col.from < 0 || lacksNumber(r.vals[col.from])) {
			return true, 0
		}
		if col.numbered {
			given = max(int64(numberIn(r.vals[col.from])), 0)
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
		c.conv.row++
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
func (c *rowCopier) entries(rows []storedRow) ([][]entry, error) {
	fresh, err := c.convert(rows)
	if err != nil {
		return nil, err
	}
	out := make([][]entry, len(rows))
	for i, r := range fresh {
		if out[i], err = c.encode(r, rows[i]); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (c *rowCopier) encode(r []datum.Datum, was storedRow) ([]entry, error) {
	if !c.rewrites {
		if c.new.partitions != nil {
			if err := c.new.partitions.enter(r); err != nil {
				return nil, err
			}
		}
		out := make([]entry, len(c.new.indexes))
		for i, ix := range c.new.indexes {
			var err error
			if out[i], err = c.new.indexEntry(ix, r, was.handle); err != nil {
				return nil, err
			}
		}
		return out, nil
	}
	rowID := was.number
	if len(c.old.handles) == 0 {
		rowID = intHandle(was.handle)
	}
	e, err := c.new.encode(r, rowID)
	if err != nil {
		return nil, err
	}
	return append(append(e.indexes, e.record), e.postings...), nil
}

// find is the entry with a key among those of a row, nil if there is none. at is its place if it is no posting; those are in order.
func (c *rowCopier) find(entries []entry, at int, key []byte) *entry {
	if at < len(entries) && bytes.Equal(entries[at].key, key) {
		return &entries[at]
	}
	first := len(c.new.indexes) + 1
	if at < first || len(entries) <= first {
		return nil
	}
	i, ok := slices.BinarySearchFunc(entries[first:], key, func(x entry, key []byte) int { return bytes.Compare(x.key, key) })
	if !ok {
		return nil
	}
	return &entries[first+i]
}

// duplicate is error 1062 for a key that another row has.
func (c *rowCopier) duplicate(x entry) *value.Error { return DuplicateError(c.new.table, x.key, x.val) }
