package session

import (
	"time"

	"github.com/scree-db/scree/sql-gateway/exec/accounts"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// changeAccounts executes an account management statement. It commits the open transaction first.
func (e command) changeAccounts() error {
	s := e.s
	if err := s.txn.Commit(e.ctx); err != nil {
		return err
	}
	release, err := e.shareInstance()
	if err != nil {
		return err
	}
	defer release()
	logged := new(changes.SchemaChange)
	warnings, err := s.gw.Catalog.ChangeAccounts(
		changes.WithChange(e.ctx, logged), s.accountContext(e.now),
		func(d *account.Draft) error {
			stmt, text, err := accounts.Effective(d, e.node, e.text, s.parser.mode)
			if err != nil || stmt == nil {
				return err
			}
			if err := accounts.Edit(d, stmt); err != nil {
				return err
			}
			if logged.Statement, err = accounts.Logged(d, stmt, text, s.gw.Catalog.Current(), s.vars, s.parser.mode); err != nil {
				return err
			}
			if err := d.CheckSystemUsers(s.access()); err != nil {
				return err
			}
			return d.CheckDefiners(s.access(), accounts.Operation(stmt), privilege.Definers(s.gw.Catalog.Current()))
		})
	if err != nil {
		return err
	}
	for _, w := range warnings {
		s.warnOf(schema.Warning(w))
	}
	if a := s.gw.Catalog.Accounts().Get(s.account); a != nil && s.passwordExpired {
		s.passwordExpired = a.PasswordExpired(e.now, s.gw.Globals.Int("default_password_lifetime"))
	}
	return nil
}

// kill ends a connection, or only its running statement. Killing another user's connection requires SUPER or CONNECTION_ADMIN.
func (s *Session) kill(id uint64, queryOnly bool) error {
	if err := s.checkAccount(); err != nil { // COM_PROCESS_KILL is no statement
		return err
	}
	owner := ""
	if !s.administers() {
		owner = s.account.User
	}
	if s.gw.Peers.Owns(id) {
		return s.gw.Connections.Kill(id, queryOnly, owner)
	}
	return s.gw.Peers.Kill(s.gw.Tasks.Context(), id, queryOnly, owner)
}

// accountContext returns the settings and schema lookups that account management statements depend on.
func (s *Session) accountContext(now time.Time) *account.Context {
	return accounts.NewContext(s.gw.Catalog, s.gw.Globals, now, s.account, s.db)
}
