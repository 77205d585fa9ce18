package session

import (
	"context"
	"crypto/tls"
	"net"
	"strconv"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// Constants for rejected logins. The codes are MySQL's; package parser/mysql does not define them.
const (
	codeAccountLocked   = 3118
	codeInsecure        = 3159
	codeAccountBlocked  = 3955
	daySeconds          = 24 * 60 * 60
	skipGrantTablesHint = "the gateway runs with --skip-grant-tables and accepts only local connections"
)

// authenticator decides which clients may log in, and counts their hourly quotas. It is safe for concurrent use.
type authenticator struct {
	ctx             context.Context // cancelled when the server closes
	tls             *tls.Config
	skipGrantTables bool
	catalog         *catalog.Catalog
	globals         *sysvar.Globals
	cluster         *membership
	conns           *connRegistry
	audit           *audit.Log
	quotas          quotas
}

// TLS implements wire.Backend.
func (au *authenticator) TLS() *tls.Config { return au.tls }

// Account implements wire.Backend.
func (au *authenticator) Account(user, host string) (wire.Account, bool) {
	if user == peerUser {
		return au.cluster.peerAccount(au.ctx), true
	}
	if au.skipGrantTables {
		return wire.Account{User: user, Host: account.AnyHost, Open: true}, true
	}
	a := au.catalog.Accounts().Match(user, host)
	if a == nil {
		return wire.Account{}, false
	}
	return wire.Account{User: a.User, Host: a.Host, Plugin: a.Plugin, Hash: a.Hash}, true
}

// ConnectTimeout implements wire.Backend.
func (au *authenticator) ConnectTimeout() time.Duration {
	return time.Duration(au.globals.Int("connect_timeout")) * time.Second
}

// Login implements wire.Backend. It can reject a client with a correct password, for example if the account is locked or requires
// TLS.
func (au *authenticator) Login(ctx context.Context, l *wire.Login) error {
	err := au.login(ctx, l)
	if err == nil && !l.OK {
		err = l.Denied()
	}
	au.auditLogin(ctx, l, err)
	return err
}

func (au *authenticator) login(ctx context.Context, l *wire.Login) error {
	_, network := l.Addr.(*net.TCPAddr)
	switch {
	case l.Account.User == peerUser:
		return nil
	case au.skipGrantTables:
		if !isLocal(l.Addr) {
			return sqlError(mysql.ErrAccessDenied, "Access denied for user '%s'@'%s': %s", l.User, l.Host, skipGrantTablesHint)
		}
		return nil
	case network && l.TLS == nil && au.globals.On("require_secure_transport"):
		return sqlError(codeInsecure, "Connections using insecure transport are prohibited while --require_secure_transport=ON.")
	}
	a := au.catalog.Accounts().Get(account.Name{User: l.Account.User, Host: l.Account.Host})
	if a == nil {
		return l.Denied()
	}
	if err := au.countFailures(ctx, a, l); err != nil || !l.OK {
		return err
	}
	return au.checkAccount(a, l)
}

// checkAccount checks the account of a client whose password is correct: TLS requirements, account lock, password expiry and the
// hourly connection quota.
func (au *authenticator) checkAccount(a *account.Account, l *wire.Login) error {
	switch {
	case !a.Require.Met(l.TLS):
		return l.Denied()
	case a.Locked:
		return sqlError(codeAccountLocked, "Access denied for user '%s'@'%s'. Account is locked.", a.User, l.Host)
	case !l.HandlesExpired && a.PasswordExpired(time.Now(), au.globals.Int("default_password_lifetime")):
		return mysql.NewErr(mysql.ErrMustChangePasswordLogin)
	}
	return au.quotas.use(a, time.Now(), 1, 0, 0)
}

// countFailures implements FAILED_LOGIN_ATTEMPTS and PASSWORD_LOCK_TIME. It counts an account's consecutive failed logins, and
// rejects all logins while the account is blocked.
func (au *authenticator) countFailures(ctx context.Context, a *account.Account, l *wire.Login) error {
	if a.MaxFailures == 0 || a.LockDays == 0 {
		return nil
	}
	now := time.Now().Unix()
	failures, err := au.catalog.CountLogin(ctx, a.Name, func(f *account.Failures) {
		if f.Count >= a.MaxFailures && a.LockDays > 0 && now >= f.Last+a.LockDays*daySeconds {
			*f = account.Failures{} // the block has expired
		}
		switch {
		case f.Count >= a.MaxFailures: // still blocked: leave the record unchanged
		case l.OK:
			*f = account.Failures{}
		default:
			f.Count, f.Last = f.Count+1, now
		}
	})
	if err != nil {
		return err
	}
	if failures.Count < a.MaxFailures {
		return nil
	}
	days, left := "unlimited", "unlimited"
	if a.LockDays > 0 {
		days = strconv.FormatInt(a.LockDays, 10)
		left = strconv.FormatInt((failures.Last+a.LockDays*daySeconds-now+daySeconds-1)/daySeconds, 10)
	}
	return sqlError(codeAccountBlocked,
		"Access denied for user '%s'@'%s'. Account is blocked for %s day(s) (%s day(s) remaining) due to %d consecutive failed logins.",
		a.User, l.Host, days, left, failures.Count)
}

// isLocal reports whether a client is on this machine.
func isLocal(addr net.Addr) bool {
	tcp, ok := addr.(*net.TCPAddr)
	return !ok || tcp.IP.IsLoopback()
}
