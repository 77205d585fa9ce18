package session

import (
	"errors"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// tables are those that a statement names: the planner finds them here.
type tables struct{ e *execution }

var _ planner.Schema = tables{}

// Table implements planner.Schema. DDL on a table or view waits from now on until the transaction ends.
func (t tables) Table(db, name string) (*schema.Table, error) {
	s := t.e.s
	if db == "" {
		db = s.db
	}
	if db == "" {
		return nil, &planner.Error{Code: mysql.ErrNoDB, Message: "No database selected"}
	}
	if b := t.e.unlisted; b != nil && strings.EqualFold(b.Name, name) && strings.EqualFold(b.DB, db) {
		return b, nil
	}
	if own, err := t.temporary(db, name); own != nil || err != nil {
		if err == nil && s.txn.Snapshot() != nil {
			err = errAsOf("temporary tables have no past")
		}
		if err != nil {
			return nil, planError(err)
		}
		return own, t.checkAge(own)
	}
	if past := s.txn.Snapshot(); past != nil {
		return t.pastTable(past.Schema, db, name)
	}
	for {
		in := s.srv.catalog.Current()
		def, err := in.Table(db, name)
		if err != nil {
			return nil, planError(err)
		}
		if def.Virtual {
			return def, nil
		}
		if err := t.checkLocks(def); err != nil {
			return nil, planError(err)
		}
		if err := t.use(def); err != nil {
			return nil, err
		}
		if now := s.srv.catalog.Current(); now != in {
			if again, err := now.Table(db, name); err != nil || again != def {
				continue
			}
		}
		return def, t.checkAge(def)
	}
}

// still is Table for a statement whose table stood in a schema that may be the present one: then it does not have to be found by its name. It
// returns false if Table has to look.
func (t tables) still(def *schema.Table, in *schema.Snapshot) bool {
	s := t.e.s
	return s.srv.catalog.Current() == in && !s.temporary.Exist() && t.e.unlisted == nil && len(def.Locks) == 0 && !s.srv.tableLocks.has(s.id) && s.txn.TryUse(def) &&
		s.srv.catalog.Current() == in && t.checkAge(def) == nil
}

// pastTable finds a table in the schema of the time that is read.
func (t tables) pastTable(schema *schema.Snapshot, db, name string) (*schema.Table, error) {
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
	def, err = t.e.s.srv.catalog.Kept(t.e.ctx, def)
	return def, planError(err)
}

func (t tables) use(def *schema.Table) error {
	wait := t.e.s.vars.At(sysvar.LockWaitTimeout).Seconds()
	return planError(t.e.s.txn.Use(t.e.ctx, def, wait))
}

// checkAge refuses a table that was changed after the transaction's snapshot was taken in a way that the snapshot does
// not show.
func (t tables) checkAge(def *schema.Table) error {
	if txn := t.e.s.txn.Current(); txn != nil && txn.StartTS() < def.SchemaTS {
		return &planner.Error{Code: codeTableDefChanged, Message: "Table definition has changed, please retry transaction"}
	}
	return nil
}

// planError gives the catalog's errors the type that the planner promises.
func planError(err error) error {
	var e *mysql.SQLError
	if errors.As(err, &e) {
		return &planner.Error{Code: e.Code, Message: e.Message}
	}
	return err
}

// Stats implements planner.Schema.
func (t tables) Stats(table int64) (catalog.TableStats, bool) { return t.e.s.srv.catalog.Stats(table) }

// Analyzed implements planner.Schema.
func (t tables) Analyzed(def *schema.Table) bool {
	st, _ := t.Stats(def.ID)
	return st.Analyzed > 0
}

// temporary finds a temporary table, unless the name is one in a view.
func (t tables) temporary(db, name string) (*schema.Table, error) {
	if t.e.views > 0 {
		return nil, nil
	}
	return t.e.s.temporaryTable(db, name)
}
