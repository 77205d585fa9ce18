package account

import (
	"iter"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// MySQL's codes for a statement that changes the account behind a definer.
const (
	codeDefinerChanged = 4005
	codeDefinerInUse   = 4006
)

// CheckDefiners rejects a draft after which a view or stored program would run as another account, or as none, unless by may choose
// definers. Otherwise a later account of the same name would lend its privileges to old code. definers yields the definer and the
// kind of each object, such as "a view".
func (d *Draft) CheckDefiners(by *Access, operation string, definers iter.Seq2[Name, string]) error {
	isSame := func(a, b *Account) bool {
		return a == b || a != nil && b != nil && a.Name == b.Name && a.Incarnation == b.Incarnation
	}
	users := make(map[string]bool)
	for name, now := range d.changed {
		if !isSame(d.set.byName.Get(name), now) {
			users[name.User] = true
		}
	}
	if len(users) == 0 {
		return nil
	}
	after, warned := d.Set(d.set.Version), make(map[Name]bool)
	for name, kind := range definers {
		switch {
		case !users[name.User] || warned[name] || isSame(d.set.Definer(name), after.Definer(name)):
		case !by.Has(0, SetUserID):
			return sqlerr.Errorf(codeDefinerInUse, "Operation %s failed for %s as it is referenced as a definer account in %s.",
				operation, name, kind)
		default:
			warning := sqlerr.Errorf(codeDefinerChanged, "User %s is referenced as a definer account in %s.", name, kind)
			d.Warnings, warned[name] = append(d.Warnings, Warning{Code: warning.Code, Message: warning.Message}), true
		}
	}
	return nil
}
