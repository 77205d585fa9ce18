package account

import (
	"fmt"
	"iter"
	"reflect"
	"time"

	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Context holds the session and server state that account statements depend on.
type Context struct {
	Now time.Time
	// User is the account that runs the statement.
	User Name
	// Plugin is the default authentication plugin.
	Plugin string
	Rules  PasswordRules
	// History and ReuseDays are password_history and password_reuse_interval.
	History, ReuseDays int64
	// Mandatory are the roles that every account has.
	Mandatory []Name
	// DB is the current database.
	DB string
	// Columns returns the columns of a table or view. ok is false if it does not exist.
	Columns func(db, table string) (names []string, ok bool)
	// HasRoutine reports whether a routine exists. kind is PROCEDURE or FUNCTION.
	HasRoutine func(kind, db, name string) bool
	// CheckResourceGroup returns an error if the named resource group does not exist.
	CheckResourceGroup func(name string) error
}

// Draft is an uncommitted change to a Set. Its methods execute account statements. If one fails, the draft must be discarded.
type Draft struct {
	*Context
	// Warnings are the warnings and notes that the statement raised.
	Warnings []Warning

	set     *Set
	changed map[Name]*Account // the value is nil for a dropped account
}

// Edit returns a new draft based on s.
func (s *Set) Edit(c *Context) *Draft {
	return &Draft{Context: c, set: s, changed: make(map[Name]*Account)}
}

// Changed returns the accounts to store. A nil value marks an account to delete.
func (d *Draft) Changed() map[Name]*Account { return d.changed }

// CheckSystemUsers rejects changes to other accounts that have SYSTEM_USER, unless by has it too. Otherwise the CREATE USER
// privilege would suffice to take over root. Changes to an account's role lists are exempt, because dropping or renaming a role
// causes them.
func (d *Draft) CheckSystemUsers(by *Access) error {
	if by.Has(0, SystemUser) {
		return nil
	}
	for name, now := range d.changed {
		was := d.set.byName.Get(name)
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

// Set returns a new Set with the changes applied.
func (d *Draft) Set(version int64) *Set { return d.set.With(version, d.changed) }

// incarnation returns the Incarnation of an account that gets its name in this draft. It exceeds all earlier ones.
func (d *Draft) incarnation() int64 { return d.set.Version + 1 }

// addNote adds a note about an account to the warnings.
func (d *Draft) addNote(code uint16, format string, name Name) {
	d.Warnings = append(d.Warnings, Warning{true, code, fmt.Sprintf(format, name)})
}

// get returns an account with the changes so far applied, or nil if it does not exist.
func (d *Draft) get(name Name) *Account {
	if a, ok := d.changed[name]; ok {
		return a
	}
	return d.set.byName.Get(name)
}

// edit returns a mutable copy of an account and records it as changed. It returns nil if the account does not exist.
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

// matching returns the names of the accounts that satisfy match, with the changes so far applied, in no particular order. stored
// must include all accounts of the draft's Set that satisfy it.
func (d *Draft) matching(stored iter.Seq[*Account], match func(*Account) bool) []Name {
	var out []Name
	for a := range stored {
		if _, changed := d.changed[a.Name]; !changed && match(a) {
			out = append(out, a.Name)
		}
	}
	for name, a := range d.changed {
		if a != nil && match(a) {
			out = append(out, name)
		}
	}
	return out
}

// name resolves an account name in a statement, including CURRENT_USER.
func (c *Context) name(u *auth.UserIdentity) Name {
	if u.CurrentUser {
		return c.User
	}
	return NewName(u.Username, u.Hostname)
}

func roleName(r *auth.RoleIdentity) Name { return NewName(r.Username, r.Hostname) }
