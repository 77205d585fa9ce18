package schema

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// TableLock is what LOCK TABLES gives a connection. It is part of the table's definition: so all gateways know of it before the statement
// returns, and no transaction is left then that began on the table without knowing.
type TableLock struct {
	Conn    uint64 `json:"conn"`
	Gateway string `json:"gateway"`
	// Write keeps others from the table; without, they may read it.
	Write bool `json:"write,omitempty"`
}

// LockOf is the lock that a connection has of the table; nil: it has none.
func (t *Table) LockOf(conn uint64) *TableLock {
	for i, l := range t.Locks {
		if l.Conn == conn {
			return &t.Locks[i]
		}
	}
	return nil
}

// LockedFor is a lock that keeps a connection from reading the table, or from writing it.
func (t *Table) LockedFor(conn uint64, writes bool) *TableLock {
	for i, l := range t.Locks {
		if l.Conn != conn && (l.Write || writes) {
			return &t.Locks[i]
		}
	}
	return nil
}

// SomeTable reports whether f holds for a table that is stored.
func (s *Snapshot) SomeTable(f func(*Table) bool) bool {
	for _, t := range s.byID {
		if !t.Virtual && f(t) {
			return true
		}
	}
	return false
}

// CheckLocked gives MySQL's error where a connection that has locked tables uses another one, or writes one that it has locked to read. Foreign
// keys reach beyond the tables that were named.
func (s *Snapshot) CheckLocked(t *Table, conn uint64, writes bool) error {
	if l := t.LockOf(conn); l != nil {
		if writes && !l.Write {
			return NewError(mysql.ErrTableNotLockedForWrite, t.Name)
		}
		return nil
	}
	related := slices.ContainsFunc(t.ReferencedBy, func(r Referrer) bool { return s.isLocked(r.Child.DB, r.Child.Name, conn) }) ||
		slices.ContainsFunc(t.ForeignKeys, func(f *ForeignKey) bool { return s.isLocked(f.RefDB, f.RefTable, conn) })
	if related || IsTemporary(t.ID) {
		return nil
	}
	return NewError(mysql.ErrTableNotLocked, t.Name)
}

func (s *Snapshot) isLocked(db, name string, conn uint64) bool {
	t, err := s.Table(db, name)
	return err == nil && t.LockOf(conn) != nil
}
