package dml

import (
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// target is a table compiled for writing, in one statement. A row is the datums of all columns in the table's order, TIMESTAMPs in the
// session's time zone; a handle is what follows the record prefix in the row's key. One goroutine.
type target struct {
	*layout
	env        *Env
	table      *schema.Table
	indexes    []*index         // the layout's, or with partitions, ones for the partition that keys are made for
	numbers    *reservation     // of autoInc, once a row needs a value
	given      storedNumbers    // of autoInc
	mem        arena            // of what is written
	texts      arena            // of what is read
	work       *workspace       // never nil
	enc        *row.Encoder     // nil until it is needed
	scratch    row.Encoder      // for restored data
	restored   []byte           // the last result of restoredData
	prefix     []byte           // of record keys there
	partitions *partitionRouter // nil: all keys have the table's id
	reader     *rowReader
	keys       *foreignKeys // nil: there are none to obey
	unchecked  *foreignKeys // nil, unless they are not obeyed but earlier statements have left references for COMMIT
	rules      *tableExprs  // nil: rows are written as they are given
	// alone: the transaction had no writes when the statement began.
	alone bool
	// unsettled: commits of rows of this statement may be under way, and Txn does not see them; see Env.Settle.
	unsettled bool
	// inverted are the FULLTEXT indexes.
	inverted []*fulltextIndex
	// arrays are the multi-valued indexes.
	arrays []*arrayIndex
	// written has the greatest key that the statement may have written among records and, behind it, in each index.
	written     [][]byte
	writtenRoom [3][]byte
	// largestRecord is the greatest length of a record that was encoded.
	largestRecord int
	// triggers is nil if there are none to run.
	triggers *triggers
	counts   *insight.RowCounts
	// bound has the columns that an INSERT or LOAD DATA names. It has only the table for other targets.
	bound bind.Target
}

func newTarget(env *Env, t *schema.Table) (*target, error) {
	l, err := layoutOf(t, env.Location())
	if err != nil {
		return nil, err
	}
	tg := place(env, func(r *Room) *target { return r.target.New() })
	*tg = target{layout: l, env: env, table: t, indexes: l.indexes, prefix: l.prefix, alone: env.Txn.Len() == 0, work: noWorkspace}
	tg.bound.Table = t
	if env.Usage != nil {
		tg.counts = env.Usage.RowCounts(t)
	} else {
		tg.counts = new(insight.RowCounts)
	}
	for _, ix := range t.Fulltext {
		inv, err := newFulltextIndex(env, t, ix)
		if err != nil {
			return nil, err
		}
		tg.inverted = append(tg.inverted, inv)
	}
	for _, ix := range t.Arrays {
		a, err := newArrayIndex(env, t, ix)
		if err != nil {
			return nil, err
		}
		tg.arrays = append(tg.arrays, a)
	}
	if tg.partitions, err = newPartitionRouter(tg); err != nil {
		return nil, err
	}
	tg.written = inline.Make(tg.writtenRoom[:], 1+len(tg.indexes))
	if t.Computes() {
		if tg.rules, err = newTableExprs(tg); err != nil {
			return nil, err
		}
	}
	tg.useForeignKeys()
	tg.useTriggers()
	return tg, nil
}

// newBoundTarget compiles the target of an INSERT or LOAD DATA.
func newBoundTarget(env *Env, bound *bind.Target) (*target, error) {
	tg, err := newTarget(env, bound.Table)
	if err != nil {
		return nil, err
	}
	if tg.bound = *bound; bound.View == nil {
		return tg, nil
	}
	if selected := bound.View.Partitions(); selected != nil {
		tg.partitions.selected = selected
	}
	return tg, tg.addViewCheck(bound.View.Check())
}

// columnByName is the offset of a column, in any case; -1 if there is none.
func (tg *target) columnByName(name string) int {
	if at := tg.table.ColumnOffset(name); at >= 0 && !tg.fields[at].Hidden {
		return at
	}
	return -1
}

// stored is the form of a column's value in rows and keys: a TIMESTAMP in UTC.
func (tg *target) stored(f *field, d datum.Datum) (datum.Datum, error) {
	if !f.toUTC || d.IsNull() {
		return d, nil
	}
	utc, err := d.Time().UTC(tg.env.Location(), d.ComesAgain())
	return datum.NewTime(utc), err
}

// rowWritten ends the change of a row. Its keys in the transaction keep their blocks alive, with the old rows that are in them.
func (tg *target) rowWritten(record []byte) error {
	tg.env.Txn.Internal().Pin(tg.mem.allocated)
	tg.mem.allocated = 0
	return tg.logChange(record)
}
