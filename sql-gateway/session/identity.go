package session

import (
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// identity is who a session works for, and with which privileges.
type identity struct {
	actor
	visible atomic.Pointer[visibleSchema]
	views   viewQueries
}

// actor is whose privileges count. Stored programs run as those of their definers.
type actor struct {
	// account is the one that the client has logged in to: its host may be a pattern.
	account account.Name
	// everything: no privileges are asked for. So it is for the server's own work, for other gateways, and with --skip-grant-tables.
	everything bool
	// roles are the active ones; those that were revoked since do not count.
	roles []account.Name
	// expired: the password has to be changed first.
	expired bool
	known   *account.Access
}

// identify takes over who has logged in.
func (s *Session) identify() {
	if s.conn == nil || s.isPeer() || s.srv.cfg.SkipGrantTables {
		s.account, s.everything, s.known = account.NewName(s.user(), ""), true, nil
		return
	}
	a := s.conn.Account()
	s.account, s.everything, s.expired, s.known = account.Name{User: a.User, Host: a.Host}, false, false, nil
	set := s.srv.catalog.Accounts()
	opt := ast.SetRoleDefault
	if s.srv.globals.On("activate_all_roles_on_login") {
		opt = ast.SetRoleAll
	}
	s.roles, _ = set.ActiveRoles(s.account, s.srv.auth.mandatoryRoles(), &ast.SetRoleStmt{SetRoleOpt: opt}) // fails for single roles only
	if found := set.Get(s.account); found != nil {
		s.expired = found.PasswordExpired(time.Now(), s.srv.globals.Int("default_password_lifetime"))
	}
}

// access gives the session's privileges as they are now. It belongs to the session's goroutine; what statements do beside it reads known.
func (s *Session) access() *account.Access {
	set := s.srv.catalog.Accounts()
	if s.known == nil || s.known.Version != set.Version {
		if s.everything {
			s.known = account.Everything(s.account, set.Version)
		} else {
			s.known = set.Access(s.account, set.Granted(s.account, s.srv.auth.mandatoryRoles(), s.roles))
		}
	}
	return s.known
}

// mandatoryRoles are those that all accounts may take.
func (au *authenticator) mandatoryRoles() []account.Name {
	text, _ := au.globals.Get("mandatory_roles")
	return account.ParseRoles(text)
}

// currentRole is CURRENT_ROLE().
func (s *Session) currentRole() string {
	out := ""
	for _, r := range s.access().Roles {
		if out != "" {
			out += ","
		}
		out += r.SQL()
	}
	if out == "" {
		return "NONE"
	}
	return out
}

// setRole is SET ROLE.
func (s *Session) setRole(stmt *ast.SetRoleStmt) error {
	roles, err := s.srv.catalog.Accounts().ActiveRoles(s.account, s.srv.auth.mandatoryRoles(), stmt)
	if err == nil {
		s.roles, s.known = roles, nil
	}
	return err
}
