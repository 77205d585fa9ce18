package session

import (
	"cmp"
	"errors"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/accounts"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// principal is the account whose privileges are checked. While a stored program runs with its definer's privileges, it is the
// definer. It belongs to the session's goroutine.
type principal struct {
	// account is the account that the login matched. Its host may be a pattern.
	account account.Name
	// unrestricted disables privilege checks. It is set for internal sessions, for other gateways, and with --skip-grant-tables.
	unrestricted bool
	// roles are the active roles. Any that have been revoked since their activation are ignored.
	roles []account.Name
	// passwordExpired restricts the session to changing its password.
	passwordExpired bool
	// cachedAccess is the last result of access, or nil.
	cachedAccess *account.Access
	// cachedAuthorizer is the authorizer for cachedAccess. It is valid if that is not nil.
	cachedAuthorizer *privilege.Authorizer
	// invoker is the account of Internal.SetInvoker.
	invoker invoker
}

// initIdentity sets the session's principal and active roles from the connection's login.
func (s *Session) initIdentity() {
	if s.conn == nil || s.isPeer() || s.gw.SkipGrantTables {
		s.account, s.unrestricted, s.cachedAccess = account.NewName(s.user(), ""), true, nil
		return
	}
	a := s.conn.Account()
	s.account, s.unrestricted, s.passwordExpired, s.cachedAccess = account.Name{User: a.User, Host: a.Host}, false, false, nil
	set := s.gw.Catalog.Accounts()
	s.roles = s.loginRoles(set, s.account)
	if found := set.Get(s.account); found != nil {
		s.passwordExpired = found.PasswordExpired(s.gw.Clock.Now(), s.gw.Globals.Int("default_password_lifetime"))
	}
}

// access returns the session's current privileges. Only the session's goroutine may call it. Other goroutines of a running
// statement read cachedAccess instead.
func (s *Session) access() *account.Access {
	set := s.gw.Catalog.Accounts()
	if s.cachedAccess == nil || s.cachedAccess.Version != set.Version {
		switch {
		case s.unrestricted:
			s.cachedAccess = account.Everything(s.account, set.Version)
		case s.hasLostAccount(set):
			s.cachedAccess = &account.Access{Version: set.Version}
		default:
			s.cachedAccess = set.Access(s.account, set.Granted(s.account, accounts.MandatoryRoles(s.gw.Globals), s.roles))
		}
		s.cachedAuthorizer = privilege.NewAuthorizer(s.cachedAccess, set, s.addr)
	}
	return s.cachedAccess
}

// hasLostAccount reports whether the account to which the client logged in has been dropped or renamed. Its name may belong to
// another account by now.
func (s *Session) hasLostAccount(set *account.Set) bool {
	if s.conn == nil {
		return false
	}
	a := s.conn.Account()
	return !set.Contains(account.Name{User: a.User, Host: a.Host}, a.Incarnation)
}

// checkAccount returns an error that ends the connection if it has lost its account. Denying privileges would not suffice: the
// name alone lets a session change the account's password, and see and kill its connections.
func (s *Session) checkAccount() error {
	if s.access().Account != nil || !s.hasLostAccount(s.gw.Catalog.Accounts()) {
		return nil
	}
	denied := sqlerr.Errorf(mysql.ErrAccessDenied, "Access denied for user %s: the account was dropped or renamed", s.account)
	return errors.Join(denied, wire.ErrNoAnswer)
}

// loginRoles returns the roles that are active when an account logs in.
func (s *Session) loginRoles(set *account.Set, name account.Name) []account.Name {
	opt := ast.SetRoleDefault
	if s.gw.Globals.On("activate_all_roles_on_login") {
		opt = ast.SetRoleAll
	}
	// ActiveRoles fails only for explicitly named roles.
	roles, _ := set.ActiveRoles(name, accounts.MandatoryRoles(s.gw.Globals), &ast.SetRoleStmt{SetRoleOpt: opt})
	return roles
}

// authorizer returns the authorizer for the session's current privileges. Only the session's goroutine may call it.
func (s *Session) authorizer() *privilege.Authorizer {
	s.access()
	return s.cachedAuthorizer
}

// currentRole implements CURRENT_ROLE().
func (s *Session) currentRole() string {
	var names []string
	for _, r := range s.access().Roles {
		names = append(names, r.SQL())
	}
	return cmp.Or(strings.Join(names, ","), "NONE")
}

// setRole runs SET ROLE.
func (s *Session) setRole(stmt *ast.SetRoleStmt) error {
	roles, err := s.gw.Catalog.Accounts().ActiveRoles(s.account, accounts.MandatoryRoles(s.gw.Globals), stmt)
	if err == nil {
		s.roles, s.cachedAccess = roles, nil
	}
	return err
}
