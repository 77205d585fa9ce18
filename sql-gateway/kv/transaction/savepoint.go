package transaction

import (
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

type savepoint struct {
	name string // lower case
	at   int
	rows map[int64]int64 // copy of Transaction.rows at the savepoint
}

// SetSavepoint implements SAVEPOINT. It replaces an existing savepoint of the same name.
func (t *Transaction) SetSavepoint(name string) {
	name = strings.ToLower(name)
	t.savepoints = slices.DeleteFunc(t.savepoints, func(p savepoint) bool { return p.name == name })
	t.savepoints = append(t.savepoints, savepoint{name, t.Savepoint(), maps.Clone(t.rows)})
}

// RollbackToSavepoint implements ROLLBACK TO. It removes the savepoints after the named one. As for ReleaseSavepoint, t may be nil.
func (t *Transaction) RollbackToSavepoint(name string) error {
	i, err := t.findSavepoint(name)
	if err != nil {
		return err
	}
	p := t.savepoints[i]
	t.RollbackTo(p.at)
	t.rows = maps.Clone(p.rows)
	t.savepoints = t.savepoints[:i+1]
	return nil
}

// ReleaseSavepoint implements RELEASE SAVEPOINT. It removes the named savepoint and all later ones.
func (t *Transaction) ReleaseSavepoint(name string) error {
	i, err := t.findSavepoint(name)
	if err == nil {
		t.savepoints = t.savepoints[:i]
	}
	return err
}

func (t *Transaction) findSavepoint(name string) (int, error) {
	if t != nil {
		lower := strings.ToLower(name)
		if i := slices.IndexFunc(t.savepoints, func(p savepoint) bool { return p.name == lower }); i >= 0 {
			return i, nil
		}
	}
	return 0, sqlerr.New(mysql.ErrSpDoesNotExist, "SAVEPOINT", name)
}
