package session

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/exec/ddl"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// tables resolves a statement's table names for the planner.
type tables struct{ e *execution }

var _ bind.Schema = tables{}

// Table implements bind.Schema. It takes a shared metadata lock, which blocks DDL on the table or view until the transaction
// ends.
func (t tables) Table(db, name string) (*schema.Table, error) {
	s := t.e.s
	if db = cmp.Or(db, s.db); db == "" {
		return nil, sqlerr.New(mysql.ErrNoDB)
	}
	if own, err := t.private(db, name); own != nil || err != nil {
		if own != nil && own == t.e.unlisted {
			return own, nil
		}
		if err == nil && s.txn.Snapshot() != nil {
			err = errAsOf("temporary tables do not support historical reads")
		}
		if err != nil {
			return nil, planError(err)
		}
		return t.readable(own)
	}
	if t.e.readOnly != nil && t.e.targetsTable(db, name) {
		return nil, t.e.readOnly
	}
	if historical := s.txn.Snapshot(); historical != nil {
		return t.historicalTable(historical.Schema, db, name)
	}
	return t.current(db, name, t.checkLocks)
}

// Related implements dml.RelatedTables. LOCK TABLES need not have named the table, and temporary tables do not hide it.
func (t tables) Related(name schema.TableName, writes bool) (*schema.Table, error) {
	return t.current(name.DB, name.Name, func(def *schema.Table) error { return t.awaitLocks(def, writes) })
}

// writes reports whether the statement may change a table. The table must have been authorized, but need not have been looked up.
func (e *execution) writes(db, name string) bool {
	return e.effect == effect.WritesRows &&
		slices.ContainsFunc(e.uses, func(u privilege.Use) bool { return u.Writes && u.Names(db, name) })
}

// targetsTable is writes without the tables of a multi-table UPDATE that are not known to be changed.
func (e *execution) targetsTable(db, name string) bool {
	return e.effect == effect.WritesRows &&
		slices.ContainsFunc(e.uses, func(u privilege.Use) bool { return u.Writes && !u.Tentative && u.Names(db, name) })
}

// usesStoredTable reports whether the statement has been authorized for a table other than a system table.
func (e *execution) usesStoredTable() bool {
	return slices.ContainsFunc(e.uses, func(u privilege.Use) bool { return u.Table != "" && !privilege.IsSystemDB(u.DB) })
}

// current resolves a table name in the current schema. checkLocks applies the locks of LOCK TABLES.
func (t tables) current(db, name string, checkLocks func(*schema.Table) error) (*schema.Table, error) {
	s := t.e.s
	for {
		in := s.gw.Catalog.Current()
		def, err := in.Table(db, name)
		if err != nil {
			return nil, planError(err)
		}
		if def.Virtual {
			return def, nil
		}
		if err := checkLocks(def); err != nil {
			return nil, planError(err)
		}
		inUse := s.txn.TablesInUse()
		if err := t.use(def); err != nil {
			return nil, err
		}
		if now := s.gw.Catalog.Current(); now != in {
			if again, err := now.Table(db, name); err != nil || again != def {
				if s.txn.TablesInUse() > inUse { // the change may be LOCK TABLES, whose holder must not wait for this statement
					s.txn.ReleaseTable(def)
				}
				continue
			}
		}
		return t.readable(def)
	}
}

// historicalTable resolves a table name in the schema of a historical read.
func (t tables) historicalTable(schema *schema.Snapshot, db, name string) (*schema.Table, error) {
	def, err := schema.Table(db, name)
	if err != nil {
		return nil, planError(err)
	}
	if def.Virtual || def.View != nil {
		return def, nil
	}
	if err := t.use(def); err != nil {
		return nil, err
	}
	def, err = t.e.s.gw.Catalog.Kept(t.e.ctx, def)
	return def, planError(err)
}

// use takes a shared metadata lock on def, and waits for it up to lock_wait_timeout.
func (t tables) use(def *schema.Table) error {
	if t.e.s.txn.TryUse(def) {
		return nil
	}
	defer t.recordWait(def, time.Now())
	wait := t.e.s.vars.At(sysvar.LockWaitTimeout).Seconds()
	return planError(t.e.s.txn.Use(t.e.ctx, def, wait))
}

// planError converts a catalog error to a *sqlerr.Error, the error type that the planner's callers expect.
func planError(err error) error {
	if e, ok := errors.AsType[*mysql.SQLError](err); ok {
		return &sqlerr.Error{Code: e.Code, Message: e.Message}
	}
	return err
}

// ownRowsMin is the number of rows that a transaction must have added to a table for its plans to take them into account.
const ownRowsMin = 1000

// Stats implements bind.Schema. The rows that the transaction has added count as they will after its commit.
func (t tables) Stats(table int64) (catalog.TableStats, bool) {
	st, known := t.e.s.gw.Catalog.Stats(table)
	if added := t.e.s.txn.Current().AddedRows(table); added >= ownRowsMin {
		st.TableID, st.Rows, st.Changed, known = table, st.Rows+added, st.Changed+added, true
	}
	return st, known
}

// LoadHistograms implements bind.Schema. The warning also keeps the plan out of the plan cache.
func (t tables) LoadHistograms(table int64) *statistics.Table {
	values, err := t.e.s.gw.Catalog.LoadHistograms(t.e.ctx, table)
	if err != nil {
		t.e.expr.Warnings.Add(value.Errorf(mysql.ErrUnknown, "%v", err))
	}
	return values
}

// Analyzed implements bind.Schema.
func (t tables) Analyzed(def *schema.Table) bool {
	st, _ := t.Stats(def.ID)
	return st.Analyzed > 0
}

// private returns the table with the given name that only this session sees, or nil: a temporary table, or the one that DDL is
// filling. Names inside views never resolve to those.
func (t tables) private(db, name string) (*schema.Table, error) {
	if t.e.viewDepth > 0 {
		return nil, nil
	}
	unlisted := t.e.unlisted
	if unlisted != nil && name == ddl.UnlistedName {
		return unlisted, nil
	}
	def, err := t.e.s.temporary.Find(cmp.Or(db, t.e.s.db), name)
	if def != nil && unlisted != nil && def.ID == unlisted.ID {
		return nil, err
	}
	return def, err
}

// unlockedTables resolves names without metadata locks, for a plan that does not run.
type unlockedTables struct{ tables }

// Table implements bind.Schema.
func (t unlockedTables) Table(db, name string) (*schema.Table, error) {
	def, err := t.private(db, name)
	if def == nil && err == nil {
		def, err = t.e.s.txn.Schema().Table(db, name)
	}
	return def, planError(err)
}

// dropTemporary drops the session's temporary tables.
func (s *Session) dropTemporary() {
	if err := s.temporary.Drop(); err != nil {
		s.gw.Log.Warn("cannot remove the rows of temporary tables; retrying after a restart", "connection", s.id, "err", err)
	}
}

// inView hides the session's temporary tables from the planner until leave is called.
func (e *execution) inView() (leave func()) {
	e.viewDepth++
	return func() { e.viewDepth-- }
}

// CountSearch implements dml.Usage.
func (t tables) CountSearch(def *schema.Table, ix *schema.Index) {
	key := insight.UsageKey{Table: def.ID, Index: ix.ID}
	if ix.Clustered {
		key.Index = insight.PrimaryKey
	}
	t.e.s.gw.Tables.Of(key).Searches.Add(1)
}

// CountExamined implements dml.Usage.
func (t tables) CountExamined(rows int) { t.e.m.tally.Examine(uint64(rows)) }

// RowCounts implements dml.Usage.
func (t tables) RowCounts(def *schema.Table) *insight.RowCounts {
	return t.e.s.gw.Tables.Rows(def.ID)
}

// recordWait records that the statement has waited for a metadata lock or table lock on def since begin.
func (t tables) recordWait(def *schema.Table, begin time.Time) {
	usage := t.e.s.gw.Tables.Of(insight.UsageKey{Table: def.ID, Index: insight.NoIndex})
	usage.AddWait(t.e.writes(def.DB, def.Name), time.Since(begin))
}
