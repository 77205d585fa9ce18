// Package privilege decides what an account may do. It resolves no names, because a second resolver would differ from the first.
//
// Whoever resolves the name of a table or a column describes it as a Use, and has an Authorizer decide on it before the lookup; see
// bind.Context.Table. A cached plan keeps the List of its uses.
//
// A Checker has the rules for whole statements: users.go covers accounts, variables.go SET, and rules.go the others. Those of
// schema changes are in exec/ddl, where their names are resolved.
package privilege

import (
	"cmp"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// Checker checks a statement against the privileges of an account.
type Checker struct {
	*Authorizer
	db string // the current database, in lower case
}

// NewChecker returns a checker. db is the session's current database, or "" if there is none.
func NewChecker(a *Authorizer, db string) *Checker {
	return &Checker{Authorizer: a, db: strings.ToLower(db)}
}

func (c *Checker) denied() error {
	return mysql.NewErr(mysql.ErrAccessDenied, c.name().User, c.name().Host, "YES")
}

// Lacks returns the error for a user who has none of the privileges named in the text.
func Lacks(privileges string) error { return mysql.NewErr(mysql.ErrSpecificAccessDenied, privileges) }

// requireGlobal returns an error unless the account has one of the global privileges in need or one of the named dynamic
// privileges. text names them in the error.
func (c *Checker) requireGlobal(need account.Privileges, text string, names ...string) error {
	if c.access.Has(need, names...) {
		return nil
	}
	return Lacks(text)
}

// requireTable checks for privileges on a table. Column-level privileges do not count.
func (c *Checker) requireTable(name *ast.TableName, need account.Privileges) error {
	db := cmp.Or(name.Schema.L, c.db)
	if db == "" {
		return mysql.NewErr(mysql.ErrNoDB)
	}
	return c.Authorize(Use{DB: db, Table: name.Name.O, Need: need, Rule: WholeTable})
}

// RequireDatabase checks for privileges on a database; "" means the current one.
func (c *Checker) RequireDatabase(db string, need account.Privileges) error {
	switch db = cmp.Or(db, c.db); {
	case db == "":
		return mysql.NewErr(mysql.ErrNoDB)
	case c.access.Database(db)&need != need:
		return c.dbDenied(db)
	}
	return nil
}

// RequireDefiner checks the DEFINER clause of a view or stored program. definer is nil if there is none.
func (c *Checker) RequireDefiner(definer *auth.UserIdentity) error {
	if !c.isOther(definer) {
		return nil
	}
	if err := c.requireGlobal(account.Super, "SUPER or SET_USER_ID", account.SetUserID); err != nil {
		return err
	}
	if d := c.definer(account.NewName(definer.Username, definer.Hostname).Plain()); d != nil && d.access.Has(0, account.SystemUser) {
		return c.requireGlobal(0, account.SystemUser, account.SystemUser)
	}
	return nil
}
