package account

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Context is what a statement about accounts depends on beside them.
type Context struct {
	Now time.Time
	// User runs the statement.
	User Name
	// Plugin is that of accounts that name none.
	Plugin string
	Rules  PasswordRules
	// History and ReuseDays are password_history and password_reuse_interval.
	History, ReuseDays int64
	// Mandatory are the roles that every account has.
	Mandatory []Name
	// DB is the current database.
	DB string
	// Columns lists the columns of a table or view; ok is false if there is none.
	Columns func(db, table string) (names []string, ok bool)
	// HasRoutine reports whether there is a PROCEDURE or FUNCTION.
	HasRoutine func(kind, db, name string) bool
	// CheckResourceGroup refuses the name of a resource group that there is not.
	CheckResourceGroup func(name string) error
}

// Draft is a change of a Set under way. Its methods are the statements; one that fails leaves a draft that must not be stored.
type Draft struct {
	*Context
	// Warnings are what the statement tells.
	Warnings []Warning

	set     *Set
	changed map[Name]*Account // nil for accounts that are dropped
}

// Edit begins a change.
func (s *Set) Edit(c *Context) *Draft {
	return &Draft{Context: c, set: s, changed: make(map[Name]*Account)}
}

// Changed has the accounts that are to be stored, and nil for those to be deleted.
func (d *Draft) Changed() map[Name]*Account { return d.changed }

// CheckSystemUsers refuses changes of accounts with the privilege SYSTEM_USER to somebody without it: CREATE USER alone would be enough to
// become root. Roles that are dropped or renamed are not a change of those who have them.
func (d *Draft) CheckSystemUsers(by *Access) error {
	if by.Has(0, SystemUser) {
		return nil
	}
	for name, now := range d.changed {
		was := d.set.byName[name]
		if was == nil || name == d.User {
			continue
		}
		if _, system := was.Dynamic[SystemUser]; !system {
			continue
		}
		same := was.clone()
		if now != nil {
			same.Roles, same.DefaultRoles = now.Roles, now.DefaultRoles
		}
		if now == nil || !reflect.DeepEqual(same, now) {
			return mysql.NewErr(mysql.ErrSpecificAccessDenied, SystemUser)
		}
	}
	return nil
}

// Set gives all accounts with the changes.
func (d *Draft) Set(version int64) *Set {
	var list []*Account
	for name, a := range d.set.byName {
		if _, changed := d.changed[name]; !changed {
			list = append(list, a)
		}
	}
	for _, a := range d.changed {
		if a != nil {
			list = append(list, a)
		}
	}
	return NewSet(version, list)
}

func (d *Draft) note(code uint16, format string, name Name) {
	d.Warnings = append(d.Warnings, Warning{true, code, fmt.Sprintf(format, name)})
}

// get finds an account as it is after the changes so far, or nil.
func (d *Draft) get(name Name) *Account {
	if a, ok := d.changed[name]; ok {
		return a
	}
	return d.set.byName[name]
}

// edit gives an account to change, or nil.
func (d *Draft) edit(name Name) *Account {
	a := d.get(name)
	if a == nil {
		return nil
	}
	if d.changed[name] == nil {
		a = a.clone()
		d.changed[name] = a
	}
	return a
}

// names lists all accounts after the changes so far.
func (d *Draft) names() []Name {
	var out []Name
	for name := range d.set.byName {
		if _, changed := d.changed[name]; !changed {
			out = append(out, name)
		}
	}
	for name, a := range d.changed {
		if a != nil {
			out = append(out, name)
		}
	}
	slices.SortFunc(out, compareNames)
	return out
}

// name is the account that a statement names.
func (c *Context) name(u *auth.UserIdentity) Name {
	if u.CurrentUser {
		return c.User
	}
	return NewName(u.Username, u.Hostname)
}

func roleName(r *auth.RoleIdentity) Name { return NewName(r.Username, r.Hostname) }
