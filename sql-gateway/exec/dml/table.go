package dml

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// Table is a table compiled for one statement, for the packages that produce rows themselves. A row holds the values of all columns
// in the table's order, with TIMESTAMPs in the time zone of the Env. A Table is not safe for concurrent use, and callers must not
// modify its fields.
type Table struct {
	Schema *schema.Table
	Fields []*convert.Field
	// Indexes are the indexes that have entries of their own, in the order of EncodedRow.Indexes.
	Indexes []*schema.Index
	// HandleColumns are the columns of the clustered key. It is empty if rows have a hidden row id.
	HandleColumns []int
	// LocalTimestamps are the stored TIMESTAMP columns, unless the time zone is UTC.
	LocalTimestamps []int

	HasAutoIncrement bool
	HasExpressions   bool // computed defaults, generated columns, CHECK constraints or a view's CHECK OPTION
	HasForeignKeys   bool // that the statement has to enforce
	HasPartitions    bool
	HasPostings      bool // FULLTEXT or multi-valued indexes
	HasTriggers      bool
	HasVirtualKey    bool // a virtual column is part of an index

	tg *target
}

// OpenTable compiles t for the statement that runs in env.
func OpenTable(env *Env, t *schema.Table) (*Table, error) {
	tg, err := newTarget(env, t)
	if err != nil {
		return nil, err
	}
	return newTable(tg), nil
}

// OpenLoadTable compiles the table that a LOAD DATA statement writes to.
func OpenLoadTable(env *Env, stmt *ast.LoadDataStmt) (*Table, error) {
	bound, err := bind.LoadTarget(env.Plan, stmt)
	if err != nil {
		return nil, err
	}
	tg, err := newBoundTarget(env, bound)
	if err != nil {
		return nil, err
	}
	return newTable(tg), nil
}

func newTable(tg *target) *Table {
	t := &Table{
		Schema:           tg.table,
		HandleColumns:    tg.handles,
		HasAutoIncrement: tg.autoInc >= 0,
		HasExpressions:   tg.rules != nil,
		HasForeignKeys:   tg.keys != nil,
		HasPartitions:    tg.partitions != nil,
		HasPostings:      tg.inverted != nil || tg.arrays != nil,
		HasTriggers:      tg.triggers != nil,
		HasVirtualKey:    tg.rules != nil && tg.rules.indexed,
		tg:               tg,
	}
	for i, f := range tg.fields {
		t.Fields = append(t.Fields, &f.Field)
		if f.toUTC && !f.IsVirtual() {
			t.LocalTimestamps = append(t.LocalTimestamps, i)
		}
	}
	for _, ix := range tg.indexes {
		t.Indexes = append(t.Indexes, ix.Index)
	}
	return t
}

// NamedColumns returns the offsets of the columns that the statement of OpenLoadTable names; see bind.Target.
func (t *Table) NamedColumns() (list, assigned []int) { return t.tg.bound.Columns, t.tg.bound.Assigned }

// Default returns the default of a column. It returns NULL for AUTO_INCREMENT and computed columns.
func (t *Table) Default(c *convert.Converter, column int) (datum.Datum, error) {
	return t.tg.defaultValue(c, t.tg.fields[column])
}

// Now returns the statement's time in the precision of a column.
func (t *Table) Now(column int) datum.Datum { return t.tg.now(t.tg.fields[column]) }

// NeedsAutoIncrement reports whether the AUTO_INCREMENT value of r has yet to be generated.
func (t *Table) NeedsAutoIncrement(r []datum.Datum) bool {
	return t.HasAutoIncrement && t.tg.wantsNumber(r)
}

// AllocRowIDs reserves n hidden row ids and returns the first, or 0 if the table has a clustered key. It may be called concurrently
// with the other methods.
func (t *Table) AllocRowIDs(ctx context.Context, n int) (int64, error) { return t.tg.rowIDs(ctx, n) }

// Encode returns the record and the index entries of r. rowID is ignored if the table has a clustered key.
func (t *Table) Encode(r []datum.Datum, rowID int64) (EncodedRow, error) {
	return t.tg.encode(r, rowID)
}

// EncodeIndexes returns the entries in Indexes of the row with the given handle.
func (t *Table) EncodeIndexes(r []datum.Datum, handle []byte) (_ []Entry, err error) {
	if t.HasPartitions {
		if err := t.tg.partitions.route(r); err != nil {
			return nil, err
		}
	}
	out := make([]Entry, len(t.tg.indexes))
	for i, ix := range t.tg.indexes {
		if out[i], err = t.tg.indexEntry(ix, r, handle); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// RetainIndexes restricts Indexes, and the entries that are encoded, to the indexes with the given ids.
func (t *Table) RetainIndexes(ids []int64) {
	t.tg.indexes = slices.DeleteFunc(t.tg.indexes, func(ix *index) bool { return !slices.Contains(ids, ix.ID) })
	t.Indexes = slices.DeleteFunc(t.Indexes, func(ix *schema.Index) bool { return !slices.Contains(ids, ix.ID) })
}

// ResetBuffer reuses the memory of all keys and values encoded so far, which must no longer be in use.
func (t *Table) ResetBuffer() { t.tg.mem.reset() }

// Decode decodes a record, and computes its virtual columns.
func (t *Table) Decode(handle, val []byte) ([]datum.Datum, error) { return t.tg.read(handle, val) }

// AppendRowName appends the name that a row has in change logs: its handle, preceded by the partition's id if there are partitions.
func (t *Table) AppendRowName(dst, recordKey []byte) []byte {
	return t.tg.appendRowName(dst, recordKey)
}

// RecordKey is the inverse of AppendRowName.
func (t *Table) RecordKey(name []byte) []byte { return t.tg.recordKeyOfName(name) }

// Compute fills in the generated columns of rows and checks the constraints. It requires HasExpressions.
func (t *Table) Compute(rows [][]datum.Datum) error {
	env := t.tg.env
	if err := t.tg.rules.computeColumns(rows, newConverter(env, env.Strict), nil); err != nil {
		return err
	}
	_, err := t.tg.rules.checkConstraints(rows)
	return err
}

// ComputeVirtual sets the virtual columns of rows to the values that indexes store, which do not depend on the session.
func (t *Table) ComputeVirtual(rows [][]datum.Datum) error { return t.tg.computeVirtual(rows...) }

// IncludeDefault makes Compute also fill in a column whose default is an expression.
func (t *Table) IncludeDefault(column int) { t.tg.rules.exprFor(column).allRows = true }

// VolatileColumns returns the columns to which Compute may give other values each time, such as those with the default UUID().
func (t *Table) VolatileColumns() (columns []int, err error) {
	if !t.HasExpressions {
		return nil, nil
	}
	for _, r := range t.tg.rules.computed {
		if t.Fields[r.column].Generated == nil && !r.allRows {
			continue
		}
		if r.RowExpr == nil {
			if err := t.tg.rules.compile(r); err != nil {
				return nil, err
			}
		}
		if r.Typed.IsVolatile() || slices.ContainsFunc(r.Reads, func(c int) bool { return slices.Contains(columns, c) }) {
			columns = append(columns, r.column)
		}
	}
	return columns, nil
}

// ExcludeGenerated makes Compute skip the generated columns for which skip returns true. It calls skip once for each of them, in
// the table's order, with the columns that its expression reads.
func (t *Table) ExcludeGenerated(skip func(column int, reads []int) bool) {
	if !t.HasExpressions {
		return
	}
	var kept []*tableExpr
	for _, r := range t.tg.rules.computed {
		if t.Fields[r.column].Generated == nil || !skip(r.column, r.Reads) {
			kept = append(kept, r)
		}
	}
	t.tg.rules.computed = kept
}

// ExcludeChecks makes Compute skip the CHECK constraints.
func (t *Table) ExcludeChecks() {
	if t.HasExpressions {
		clear(t.tg.rules.checks)
	}
}

// Validate makes Compute fail, as a strict INSERT does, if certain expressions truncate a value or divide by zero. These are the
// generated columns and CHECK constraints that column and check select by their offsets, and the virtual columns that they read.
func (t *Table) Validate(column, check func(offset int) bool) {
	if !t.HasExpressions {
		return
	}
	strict := *t.tg.env.Plan.Expr
	strict.Flags &^= dag.FlagInSelect | dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning
	if strict.Flags |= dag.FlagInInsert; t.tg.env.mode(mysql.ModeErrorForDivisionByZero) {
		strict.Flags &^= dag.FlagDivideByZeroAsWarning
	}
	var read []int
	validate := func(r *tableExpr) { r.ctx, r.compiled, r.build, read = &strict, nil, nil, append(read, r.Reads...) }
	for i, r := range t.tg.rules.checks {
		if r != nil && check(i) {
			validate(r)
		}
	}
	for _, r := range slices.Backward(t.tg.rules.computed) {
		if f := t.Fields[r.column]; f.Generated != nil && (column(r.column) || f.IsVirtual() && slices.Contains(read, r.column)) {
			validate(r)
		}
	}
}
