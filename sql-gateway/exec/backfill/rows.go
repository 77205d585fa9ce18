package backfill

import (
	"bytes"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// rowCopier converts rows of the old table to the keys of the new definition. It is not safe for concurrent use.
//
// TIMESTAMPs stay in UTC throughout, because wall-clock times in other zones can be ambiguous.
type rowCopier struct {
	truncatesFractions, roundsLikeMySQL bool // see catalog.Settings

	old, new *dml.Table
	local    *dml.Table   // new in the statement's time zone, for defaults, generated columns and constraints
	reader   *batchReader // reads old
	// rewrites is set if the job writes records as well as index entries.
	rewrites bool
	conv     *convert.Converter
	zone     *time.Location
	columns  []copiedColumn // one per column of new
	slab     []datum.Datum  // reusable buffer for convert
	// retyped is set if some column changes its type. MySQL then reports a different error for NULL in a NOT NULL column.
	retyped bool
	// volatile is set if converting a row again may give other values, and volatileKeys if it may give other keys.
	volatile, volatileKeys bool
	// computesDefaults is set if a new column has an expression default, which may read the session's state.
	computesDefaults bool
	compared         []int // see catalog.Job.Compared
}

// copiedColumn describes the source of a column's values.
type copiedColumn struct {
	from     int  // offset in the old table, or -1 for a new column
	same     bool // the value needs no conversion
	unused   bool // no written key contains the column
	value    datum.Datum
	numbered bool // the column becomes AUTO_INCREMENT: rows without a value get a generated one
}

// storedRow is a decoded row of the old table.
type storedRow struct {
	name   []byte // see dml.Table.AppendRowName
	handle []byte
	vals   []datum.Datum
	number int64 // the number that the job has assigned, or 0
}

func newRowCopier(env *dml.Env, old *schema.Table, job *catalog.Job) (*rowCopier, error) {
	c := &rowCopier{rewrites: job.WritesRows(), conv: convert.New(env.Plan.Expr, env.Plan.Vars, env.Strict), zone: env.Location()}
	c.conv.Row, c.truncatesFractions, c.roundsLikeMySQL = 0, job.Settings.TruncatesFractions, job.Settings.RoundsLikeMySQL
	c.compared = job.Compared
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
			c.computesDefaults = true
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
	if job.Settings.SkipsChecks {
		c.local.ExcludeChecks()
	}
	changed := c.keepStoredValues(job.Settings.KeepsGenerated, env.Strict)
	if job.Settings.ValidatesExpressions && env.Strict {
		c.validateNewExpressions(changed)
	}
	if err := c.findVolatile(); err != nil {
		return nil, err
	}
	c.reader, err = newBatchReader(c.old, c.needs)
	return c, err
}

// sameType reports whether the non-NULL values of column o are valid in column f without conversion.
func sameType(o, f *convert.Field) bool {
	const matters = column.FlagUnsigned
	a, b := o.Type, f.Type
	return a.Tp == b.Tp && a.Flen == b.Flen && a.Decimal == b.Decimal && a.Charset == b.Charset && (a.Flag^b.Flag)&matters == 0 &&
		slices.Equal(a.Elems, b.Elems)
}

// initial returns the value of a new column in existing rows.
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

// assignsNumbers reports whether the job generates a number for rows: a value for a new AUTO_INCREMENT column, or a hidden row id.
func (c *rowCopier) assignsNumbers() bool {
	return c.rewrites && (len(c.new.HandleColumns) == 0 && len(c.old.HandleColumns) > 0 ||
		slices.ContainsFunc(c.columns, func(col copiedColumn) bool { return col.numbered }))
}

// needsNumber reports whether r needs a generated number. If not, existing is its AUTO_INCREMENT value, or 0. Numbers generated
// later must be greater.
func (c *rowCopier) needsNumber(r storedRow) (needs bool, existing int64) {
	if len(c.new.HandleColumns) == 0 && len(c.old.HandleColumns) > 0 {
		return true, 0
	}
	for _, col := range c.columns {
		if col.numbered && (col.from < 0 || lacksNumber(r.vals[col.from])) {
			return true, 0
		}
		if col.numbered {
			existing = max(int64(dml.AutoIncrementValue(r.vals[col.from])), 0)
		}
	}
	return false, existing
}

// convert converts rows to the columns of the new table. The result is valid until the next call.
func (c *rowCopier) convert(rows []storedRow) ([][]datum.Datum, error) {
	if err := c.compareKeys(rows); err != nil {
		return nil, err
	}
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

// entries returns the keys of each row under the new definition.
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

// kinds returns the number of kinds of keys, which are sorted separately: one for each index, then records, then postings.
func (c *rowCopier) kinds() int { return len(c.new.Indexes) + 2 }

// kindAt returns the kind of the key at a position among a row's entries.
func (c *rowCopier) kindAt(position int) int { return min(position, c.kinds()-1) }

// find returns the entry with the given key among a row's entries, or nil. A record or ordinary index entry can only be at position
// at. Postings follow those, sorted by key.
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
