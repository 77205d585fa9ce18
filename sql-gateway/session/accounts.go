package session

import (
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/accounts"
	"github.com/scree-db/scree/sql-gateway/meta/account"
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
	warnings, err := s.srv.catalog.ChangeAccounts(
		changes.WithChange(e.ctx, logged), s.accountContext(e.now),
		func(d *account.Draft) (err error) {
			if err := accounts.Edit(d, e.node); err != nil {
				return err
			}
			if logged.Statement, err = accounts.Logged(d, e.node, e.text, s.srv.catalog.Current(), s.vars, s.parser.mode); err != nil {
				return err
			}
			return d.CheckSystemUsers(s.access())
		})
	if err != nil {
		return err
	}
	for _, w := range warnings {
		s.warnOf(schema.Warning(w))
	}
	if a := s.srv.catalog.Accounts().Get(s.account); a != nil && s.passwordExpired {
		s.passwordExpired = a.PasswordExpired(e.now, s.srv.globals.Int("default_password_lifetime"))
	}
	return nil
}

// checkVisible returns an error if the session's account has no privilege that lets it see db.
func (s *Session) checkVisible(db string) error {
	return s.authorizer().Visible(db)
}

// kill ends a connection, or only its running statement. Killing another user's connection requires SUPER or CONNECTION_ADMIN.
func (s *Session) kill(id uint64, queryOnly bool) error {
	owner := ""
	if !s.access().Has(account.Super, account.ConnectionAdmin) {
		owner = s.account.User
	}
	return s.srv.kill(id, queryOnly, owner)
}

// checkKillOwner returns an error unless owner may kill connection id, which belongs to user. An empty owner is an administrator,
// who may kill any connection.
func checkKillOwner(id uint64, user, owner string) error {
	if owner != "" && owner != user {
		return sqlError(mysql.ErrKillDenied, "You are not owner of thread %d", id)
	}
	return nil
}

// accountContext returns the settings and schema lookups that account management statements depend on.
func (s *Session) accountContext(now time.Time) *account.Context {
	return accounts.NewContext(s.srv.catalog, s.srv.globals, now, s.account, s.db)
}
