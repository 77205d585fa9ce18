package transaction

import (
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// savepoint is a named Mark. Only statements of the same nesting level see it; see State.Enter.
//
// With range locks, its Mark is zero if no statement has opened the transaction yet. As in InnoDB, a rollback to it then discards
// the snapshot and the locks too.
type savepoint struct {
	Mark
	name  string // lower case
	level int
}

// SetSavepoint implements SAVEPOINT in a multi-statement transaction. It replaces an existing savepoint of the same name.
func (s *State) SetSavepoint(ctx context.Context, single Mode, name string) error {
	point := savepoint{name: strings.ToLower(name), level: s.inner}
	if s.txn != nil || s.Inner() || !s.UsesRangeLocks() {
		t, err := s.Open(ctx, single)
		if err != nil {
			return err
		}
		point.Mark = t.Mark()
	}
	if i, err := s.findSavepoint(name); err == nil {
		s.savepoints = slices.Delete(s.savepoints, i, i+1)
	}
	s.savepoints = append(s.savepoints, point)
	return nil
}

// RollbackToSavepoint implements ROLLBACK TO. It removes the savepoints after the named one.
func (s *State) RollbackToSavepoint(ctx context.Context, name string) error {
	i, err := s.findSavepoint(name)
	if err != nil {
		return err
	}
	s.savepoints = s.savepoints[:i+1]
	if s.savepoints[i].txn != nil || s.txn == nil {
		s.RollbackToMark(s.savepoints[i].Mark)
		return nil
	}
	if err := s.Confirm(ctx); err != nil {
		return s.LockError(ctx, err)
	}
	txn := s.txn
	s.txn, s.begun = nil, true // the next statement opens another one with the same options
	txn.Txn.Rollback()
	s.recordEnd(txn, insight.Rollback)
	s.release()
	return nil
}

// ReleaseSavepoint implements RELEASE SAVEPOINT. It removes the named savepoint and all later ones.
func (s *State) ReleaseSavepoint(name string) error {
	i, err := s.findSavepoint(name)
	if err == nil {
		s.savepoints = s.savepoints[:i]
	}
	return err
}

func (s *State) findSavepoint(name string) (int, error) {
	lower := strings.ToLower(name)
	if i := slices.IndexFunc(s.savepoints, func(p savepoint) bool { return p.name == lower && p.level == s.inner }); i >= 0 {
		return i, nil
	}
	return 0, sqlerr.New(mysql.ErrSpDoesNotExist, "SAVEPOINT", name)
}
