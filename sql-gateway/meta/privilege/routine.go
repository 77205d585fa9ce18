package privilege

import (
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// OnRoutine reports whether an account has one of the privileges in need on a routine or on its database. The definer of a routine
// created by an older release has them implicitly; see schema.Routine.Granted.
func OnRoutine(access *account.Access, r *schema.Routine, need account.Privileges) bool {
	if access.Routine(r.Kind, r.DB, r.Name)&need != 0 {
		return true
	}
	a := access.Account
	return !r.Granted && a != nil && r.Definer == (account.Name{User: a.User, Host: a.Host}).Plain()
}
