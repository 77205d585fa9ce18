// Package dml turns changed rows into record and index keys in a transaction's buffer: INSERT, REPLACE, UPDATE and
// DELETE. Packages load (LOAD DATA) and backfill (ALTER TABLE) build on it through Table, RowBuilder and Inserter.
//
// A statement compiles its table to a target, which knows how each column converts values, how rows are encoded and which
// entries the indexes have. Rows then pass through in chunks: values are converted to the columns' types, row ids
// and AUTO_INCREMENT values are handed out for the chunk, conflicts are looked up with one batch of reads, and keys go to
// Env.Txn. Nothing is sent to a store before the transaction commits, so a statement that fails is undone by rolling the
// buffer back to the savepoint that the session took. But in a bulk write (kvclient.Client.BeginBulk) rows are sent as the
// statement goes on, and so are those that it reads not kept: it is one with its transaction, and fails with it.
//
// Where foreign keys connect a table with others, each row also has its parents looked for, and its children changed: see foreignKeys.
//
// A statement is not the only writer of its transaction: cascades, triggers and stored functions write between its rows. So
// whatever it has read in advance (matched rows, readCache, lookup) is only the base under the transaction's buffer, which is
// consulted at each use.
package dml

import (
	"bytes"
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

// Env is what a data-changing statement runs in.
type Env struct {
	Plan    *bind.Context
	Runtime exec.Runtime
	Txn     *kvclient.Txn
	IDs     IDs
	// Strict: STRICT_TRANS_TABLES or STRICT_ALL_TABLES is set; a bad value is an error and not a warning.
	Strict bool
	// CheckNow makes a plain INSERT look for duplicates at once, as a transaction of several statements wants it.
	// Otherwise the stores find them at COMMIT, in the same round trip; DuplicateError then tells the client.
	CheckNow bool
	// Found, when not nil, collects the record keys of rows that the statement met and did not write: UPDATE of a row to what it
	// is, INSERT IGNORE over one. A pessimistic transaction locks them like others.
	Found *record.Keys
	// Skipped, when not nil, collects the taken keys for which IGNORE has skipped rows.
	Skipped *record.Keys
	// Progress, when not nil, is called with the rows done so far.
	Progress func(rows uint64)
	// Flush, when not nil, commits what is buffered and starts a new transaction (LOAD DATA in batches); it updates Txn.
	Flush func(ctx context.Context) error
	// Settle, when not nil, says that Flush returns while the commit is under way. The new transaction does not see what
	// it writes, and has to keep away from its keys, until Settle has waited for it and put a newer transaction in Txn; what
	// Txn had buffered must have been flushed before. The next Flush or Settle returns the error of the commit.
	Settle func(ctx context.Context) error
	// Ingest, when not nil, says that the target of INSERT ... SELECT is empty and not yet visible to others, and that the statement
	// is not run again. It writes the rows that write passes to add, without the transaction. It returns false, and does not call
	// write, if the stores cannot ingest.
	Ingest func(ctx context.Context, t *Table, write func(add func(EncodedRow) error) error) (bool, error)
	// SnapshotOf returns the snapshot of Txn for a scan. It may be nil if that snapshot is never deferred.
	SnapshotOf func(context.Context, *kvclient.Txn) (*kvclient.Snapshot, error)
	// MayBulk, when not nil, reports whether INSERT ... SELECT may make Txn a bulk write.
	MayBulk func() bool
	// Guard protects the parents that rows are about to refer to. nil: nobody changes them, or COMMIT finds out.
	Guard Guard
	// Constraints, when not nil, protects the reads of unique and foreign key checks. It takes the place of Guard and of the
	// references that COMMIT checks.
	Constraints ConstraintReads
	// ForeignKeyChecks is foreign_key_checks: writes obey foreign keys.
	ForeignKeyChecks bool
	// Usage, when not nil, is told of reads that do not go through Runtime.
	Usage Usage
	// Replicates is set for rows from a replication source, whose session may have had another time zone and sql_mode. INSERT ...
	// VALUES and UPDATE may then assign to stored generated columns, and the table's expressions are not evaluated strictly.
	Replicates bool
	// Triggers runs the triggers of tables that have some; nil: there are none to run.
	Triggers Triggers
	// Related resolves the other tables of foreign keys. ForeignKeyChecks requires it.
	Related RelatedTables
	// RowByRow makes LOAD DATA write each row before it evaluates the expressions of the next.
	RowByRow bool
	// FunctionReads reports whether the stored function with a qualified name may read something that a change of t writes, also
	// through triggers and cascades; nil: none does.
	FunctionReads func(name string, t *schema.Table) bool
	// Kept has the expressions of earlier executions of the statement; nil: there are none, or it is not prepared.
	Kept *KeptExprs
	// Arena is that of Txn. If it is nil, each statement begins a block of its own.
	Arena *Arena
	// Room is nil if several goroutines use the Env or its copies.
	Room *Room
	// Returning, when not nil, receives the rows that INSERT or REPLACE stores, or that ON DUPLICATE KEY UPDATE leaves unchanged.
	Returning *Returning
	// SharesLocks: SKIP LOCKED locks rows so that others may lock them, too.
	SharesLocks bool
	cascade     *cascade // of the statement; nil: it has not met any foreign key
	// ignores: the statement says IGNORE, or works as if it did.
	ignores bool
}

// snapshot returns what Txn reads, without its own writes.
func (env *Env) snapshot(ctx context.Context) (*kvclient.Snapshot, error) {
	if env.SnapshotOf == nil {
		return env.Txn.Snapshot(), nil
	}
	return env.SnapshotOf(ctx, env.Txn)
}

// Guard protects the keys of parent rows.
type Guard interface {
	// GuardKeys keeps others from changing keys until the transaction ends, and tells which of them exist. It waits for
	// transactions that change them.
	GuardKeys(ctx context.Context, keys [][]byte) (exist map[string]bool, err error)
}

// ConstraintReads keeps other transactions from changing what a constraint check has read, or has the statement retried.
type ConstraintReads interface {
	AddRow(key []byte)
	AddConflict(record []byte)
	// LockSources locks the rows and ranges that the statement's queries have read so far, and those of writes that lie in
	// shared ranges. HasSharedRanges reports whether there are such ranges.
	LockSources(ctx context.Context, writes [][]byte) error
	HasSharedRanges() bool
	AddRanges(ctx context.Context, ranges ...kvclient.KeyRange) error
}

// readRecordOf passes the record of an index entry that a check has found to Constraints. A statement that finds a row by a unique
// key locks only its record, so a lock on the entry alone would not exclude it.
func (tg *target) readRecordOf(index int, entry pair) error {
	if tg.env.Constraints == nil || index == clustered {
		return nil
	}
	handle, err := tg.handleOfPair(index, entry)
	if err == nil {
		tg.env.readRow(tg.recordKeyForEntry(entry.key, handle))
	}
	return err
}

// readDuplicate passes a duplicate key to Constraints, with its record; see readRecordOf.
func (env *Env) readDuplicate(c *conflict) {
	if env.readRow(c.taken); c.index != clustered {
		env.readRow(c.key)
	}
}

// readRow and readPrefix pass the reads of a check to Constraints.
func (env *Env) readRow(key []byte) {
	if env.Constraints != nil {
		env.Constraints.AddRow(bytes.Clone(key))
	}
}

func (env *Env) readPrefix(ctx context.Context, prefix []byte) error {
	if env.Constraints == nil {
		return nil
	}
	return env.Constraints.AddRanges(ctx, kvclient.PrefixRange(bytes.Clone(prefix)))
}

// RelatedTables resolves the tables that a statement uses only through foreign keys.
type RelatedTables interface {
	// Related returns a table and takes its metadata lock. writes means that a cascade may change it.
	Related(name schema.TableName, writes bool) (*schema.Table, error)
}

// Usage records reads and writes for the statistics. It is safe for concurrent use.
type Usage interface {
	// CountSearch records that a foreign key searches an index.
	CountSearch(t *schema.Table, ix *schema.Index)
	// CountExamined records rows that were read by their keys to be changed.
	CountExamined(rows int)
	// RowCounts returns the counters of a table.
	RowCounts(t *schema.Table) *insight.RowCounts
}

// IDs allocates row numbers; see package autoid.
type IDs interface {
	// NextAutoInc returns the first of n consecutive AUTO_INCREMENT values.
	NextAutoInc(ctx context.Context, t *schema.Table, n uint64) (uint64, error)
	// BumpAutoInc makes later values greater than v (an explicit value was inserted).
	BumpAutoInc(ctx context.Context, t *schema.Table, v uint64) error
	// NextRowID returns the first of n hidden row ids.
	NextRowID(ctx context.Context, t *schema.Table, n uint64) (int64, error)
}

// Result is what the client is told.
type Result struct {
	Affected uint64
	// Matched rows were found by an UPDATE, or by INSERT ... ON DUPLICATE KEY UPDATE; Changed ones got other values.
	Matched, Changed uint64
	// LastInsertID is the first AUTO_INCREMENT value that was generated, LastNumber the value in the last row that was written; 0 for none.
	LastInsertID, LastNumber uint64
	Info                     string // "Records: 3  Duplicates: 0  Warnings: 0"
	// RowDelta is the change of the row count by table id, for statistics. It is nil until deltas is called.
	RowDelta map[int64]int64
}

// deltas returns RowDelta for a change.
func (r *Result) deltas() map[int64]int64 {
	if r.RowDelta == nil {
		r.RowDelta = map[int64]int64{}
	}
	return r.RowDelta
}

// Location returns the session's time zone.
func (env *Env) Location() *time.Location {
	if loc := env.Plan.Expr.Location; loc != nil {
		return loc
	}
	return time.UTC
}

func (env *Env) mode(bit mysql.SQLMode) bool { return env.Plan.Expr.SQLMode&uint64(bit) != 0 }

// Relax makes what expressions lose on conversion a warning, for statements with IGNORE.
func (env *Env) Relax() {
	plan, e := *env.Plan, *env.Plan.Expr
	e.Flags |= dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning
	plan.Expr = &e
	env.Plan, env.ignores = &plan, true
}

// InZone is env with another time zone.
func (env *Env) InZone(zone *time.Location) *Env {
	out, plan, e := *env, *env.Plan, *env.Plan.Expr
	e.Location = zone
	plan.Expr, out.Plan = &e, &plan
	return &out
}

// Fork returns a copy of env for another goroutine of the statement. It has its own warnings and foreign key state.
func (env *Env) Fork(warnings *expr.Warnings) *Env {
	out, plan, e := *env, *env.Plan, *env.Plan.Expr
	e.Warnings = warnings
	plan.Expr, out.Plan, out.cascade = &e, &plan, nil
	return &out
}

// found adds a key to Found.
func (env *Env) found(key []byte) {
	if env.Found != nil {
		env.Found.Add(env.Txn, key)
	}
}

// WarningCount is the number of warnings so far.
func (env *Env) WarningCount() uint64 {
	if w := env.Plan.Expr.Warnings; w != nil {
		return w.Count
	}
	return 0
}

// withoutComplaint tries something, and calls undo if that fails or warns. Nobody learns of it.
func (env *Env) withoutComplaint(try func() error, undo func()) {
	w := env.Plan.Expr.Warnings
	if w == nil {
		w = new(expr.Warnings)
	}
	list, count := w.List, w.Count
	if err := try(); err != nil || w.Count != count {
		undo()
	}
	w.List, w.Count = list[:len(list):len(list)], count
}

// newConverter returns a converter with the settings of the statement.
func newConverter(env *Env, strict bool) *convert.Converter {
	c := place(env, func(r *Room) *convert.Converter { return r.converter.New() })
	c.Init(env.Plan.Expr, env.Plan.Vars, strict)
	return c
}
