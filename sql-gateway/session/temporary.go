package session

import (
	"cmp"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// temporaryTable returns the session's temporary table with the given name, or nil. A temporary table hides a permanent table of
// the same name.
func (s *Session) temporaryTable(db, name string) (*schema.Table, error) {
	return s.temporary.Find(cmp.Or(db, s.db), name)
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
