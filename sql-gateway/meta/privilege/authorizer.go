package privilege

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Authorizer decides on the uses of tables and columns for one account at one version of the grants. It is not safe for concurrent
// use.
type Authorizer struct {
	access   *account.Access
	accounts *account.Set
	host     string                 // the client's address, for errors
	definers map[string]*Authorizer // by View.Definer; nil for one that does not exist
}

// NewAuthorizer returns an authorizer for access, which must have been computed from accounts.
func NewAuthorizer(access *account.Access, accounts *account.Set, host string) *Authorizer {
	return &Authorizer{access: access, accounts: accounts, host: host}
}

// Access returns the privileges of the authorizer's account.
func (a *Authorizer) Access() *account.Access { return a.access }

// Authorize returns an error if the acting account lacks the privileges for u. Inside a view, the error says only that the
// outermost view is invalid, because its user may not be allowed to know its query.
func (a *Authorizer) Authorize(u Use) error {
	if u.View == nil {
		return a.check(&u)
	}
	actor := a
	if u.View.Definer != "" {
		actor = a.definer(u.View.Definer)
	}
	if actor == nil {
		// An account that may read every table may also read views that were imported without their definers.
		if !u.View.Use.Writes && a.access.Global()&account.Select != 0 && (!u.Files || a.check(&u) == nil) {
			return nil
		}
		name := DefinerName(u.View.Definer)
		return mysql.NewErr(mysql.ErrNoSuchUser, name.User, name.Host)
	}
	if actor.check(&u) == nil {
		return nil
	}
	outermost := u.View
	for outermost.Use.View != nil {
		outermost = outermost.Use.View
	}
	return mysql.NewErr(mysql.ErrViewInvalid, outermost.Table.DB, outermost.Table.Name)
}

// AuthorizeAll authorizes the uses of a list, unless they have passed for the same account, roles and grants.
func (a *Authorizer) AuthorizeAll(l *List) error {
	if passed := l.passed.Load(); passed != nil && passed.Same(a.access) {
		return nil
	}
	for _, uses := range [][]Use{l.tables, l.columns} {
		for _, u := range uses {
			if err := a.Authorize(u); err != nil {
				return err
			}
		}
	}
	l.passed.Store(a.access)
	return nil
}

// AuthorizeExplain makes the additional check for a use in a statement that is explained. A plan reveals the queries of views, so
// the account itself needs SHOW VIEW on them and SELECT on their tables, and FILE for their files.
func (a *Authorizer) AuthorizeExplain(u Use) error {
	if u.View == nil || u.Column != "" {
		return nil
	}
	own := Use{DB: u.DB, Table: u.Table, Need: account.Select, Files: u.Files}
	if u.Table == "" && !u.Files {
		own = Use{DB: u.View.Use.DB, Table: u.View.Use.Table, Need: account.ShowView}
	}
	if a.check(&own) != nil {
		return mysql.NewErr(mysql.ErrViewNoExplain)
	}
	return nil
}

// DefinerName parses the definer of a view or a stored program.
func DefinerName(definer string) account.Name {
	i := strings.LastIndexByte(definer, '@')
	if i < 0 {
		return account.NewName(definer, "")
	}
	return account.NewName(definer[:i], definer[i+1:])
}

// definer returns the authorizer for a definer with its default roles, or nil if there is no such account.
func (a *Authorizer) definer(name string) *Authorizer {
	d, known := a.definers[name]
	if known {
		return d
	}
	if found := a.accounts.Definer(DefinerName(name)); found != nil {
		d = NewAuthorizer(a.accounts.Access(found.Name, found.DefaultRoles), a.accounts, a.host)
	}
	if a.definers == nil {
		a.definers = make(map[string]*Authorizer)
	}
	a.definers[name] = d
	return d
}

// check tests u against the authorizer's own account.
func (a *Authorizer) check(u *Use) error {
	if u.Files && !a.access.Has(account.File, account.FileRead) {
		return Lacks("FILE or FILE_READ")
	}
	if u.Files || u.Private || u.Rule <= WholeTable && u.Need&^a.access.Global() == 0 {
		return nil
	}
	if IsSystemDB(u.DB) && u.Need&^account.Select == 0 {
		return nil // its tables show only the rows that the reader may see
	}
	db, table := strings.ToLower(u.DB), strings.ToLower(u.Table)
	if u.Column != "" {
		switch missing := u.Need &^ a.access.Column(db, table, strings.ToLower(u.Column)); {
		case missing == 0:
			return nil
		case u.Rule == Wildcard:
			return a.tableDenied(commandOf(missing), u.Table)
		default:
			return mysql.NewErr(mysql.ErrColumnaccessDenied, commandOf(missing), a.name().User, a.host, u.Column, u.Table)
		}
	}
	command := a.refusedCommand(db, table, u)
	switch {
	case command == "":
		return nil
	case db == infoschema.Name:
		return a.dbDenied(db)
	default:
		return a.tableDenied(command, u.Table)
	}
}

// refusedCommand returns what the error for the use of a table names as denied, or "" if the use is allowed.
func (a *Authorizer) refusedCommand(db, table string, u *Use) string {
	own, columns := a.access.OnlyTable(db, table)
	inherited := a.access.Database(db)
	whole := own | inherited
	switch u.Rule {
	case WholeTable:
		return commandOf(u.Need &^ whole)
	case Locking:
		if held := whole | columns; u.Need&^held == 0 && held&(account.Update|account.Delete|account.LockTables) == 0 {
			return "SELECT with locking clause"
		}
	case SelectOrUpdate:
		if (whole|columns)&(account.Select|account.Update) == 0 {
			return "SELECT"
		}
	case Describe:
		if (own|columns)&account.OnTable == 0 && inherited&account.Select == 0 {
			return "SELECT"
		}
	case ShowCreate:
		if whole&account.OnTable == 0 {
			return "SHOW"
		}
	}
	return commandOf(u.Need &^ (whole | columns))
}

// name returns the account's name. It is empty if the account has been dropped.
func (a *Authorizer) name() account.Name {
	if a.access.Account == nil {
		return account.Name{}
	}
	return a.access.Account.Name
}

func (a *Authorizer) tableDenied(command, table string) error {
	return mysql.NewErr(mysql.ErrTableaccessDenied, command, a.name().User, a.host, table)
}

func (a *Authorizer) dbDenied(db string) error {
	return mysql.NewErr(mysql.ErrDBaccessDenied, a.name().User, a.name().Host, db)
}

// commandOf formats missing privileges for an error message.
func commandOf(p account.Privileges) string {
	if p == 0 {
		return ""
	}
	return strings.Replace(strings.Join(p.Names(), ", "), "GRANT OPTION", "GRANT", 1)
}

// Visible returns an error if the account has no privilege on the database or on any object in it. System databases are always
// visible.
func (a *Authorizer) Visible(db string) error {
	if db == "" || a.access.Uses(db) || IsSystemDB(db) {
		return nil
	}
	return a.dbDenied(db)
}

// IsSystemDB reports whether db is a system database. Every account may read those, and their contents depend on the reader's
// privileges.
func IsSystemDB(db string) bool {
	return strings.EqualFold(db, infoschema.Name) || strings.EqualFold(db, infoschema.PerformanceName) ||
		strings.EqualFold(db, infoschema.SysName)
}

// OnRoutine reports whether an account has one of the privileges in need on a routine or on its database. The definer of a routine
// created by an older release has them implicitly; see schema.Routine.Granted.
func OnRoutine(access *account.Access, r *schema.Routine, need account.Privileges) bool {
	if access.Routine(r.Kind, r.DB, r.Name)&need != 0 {
		return true
	}
	a := access.Account
	return !r.Granted && a != nil && r.Definer == (account.Name{User: a.User, Host: a.Host}).Plain()
}
