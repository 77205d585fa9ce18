package sqlserver

import (
	"context"
	"net"
	"strconv"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// Constants for rejected logins. The codes are MySQL's; package parser/mysql does not define them.
const (
	codeAccountLocked   = 3118
	codeInsecure        = 3159
	codeAccountBlocked  = 3955
	daySeconds          = 24 * 60 * 60
	skipGrantTablesHint = "the gateway runs with --skip-grant-tables and accepts only local connections"
)

// backend adapts a Server to wire.Backend. It decides which clients may log in, and opens their sessions.
type backend struct {
	*Server
	relayed bool // the client uses the Unix socket, the console or Flight SQL, and its login is never delayed
}

// Open implements wire.Backend.
func (b backend) Open(ctx context.Context, c *wire.Conn) (wire.Session, error) {
	b.gw.Connections.LoggedIn(c.ID())
	ses, err := b.gw.Open(ctx, c)
	if err != nil {
		return nil, err
	}
	if !b.relayed {
		if err := ses.AdmitLogin(ctx); err != nil {
			ses.Close()
			return nil, err
		}
	}
	b.sessions.Store(c.ID(), ses)
	return ses, nil
}

// Account implements wire.Backend.
func (b backend) Account(user, host string) (wire.Account, bool) {
	if user == connections.PeerUser {
		return b.gw.Peers.Account(b.gw.Tasks.Context()), true
	}
	if b.gw.SkipGrantTables {
		return wire.Account{User: user, Host: account.AnyHost, Open: true}, true
	}
	a := b.gw.Catalog.Accounts().Match(user, host)
	if a == nil {
		return wire.Account{}, false
	}
	return wire.Account{User: a.User, Host: a.Host, Incarnation: a.Incarnation, Plugin: a.Plugin, Hash: a.Hash}, true
}

// ConnectTimeout implements wire.Backend.
func (b backend) ConnectTimeout() time.Duration {
	return time.Duration(b.gw.Globals.Int("connect_timeout")) * time.Second
}

// Login implements wire.Backend. It can reject a client with a correct password, for example if the account is locked or requires
// TLS.
func (b backend) Login(ctx context.Context, l *wire.Login) error {
	err := b.login(ctx, l)
	if err == nil && !l.OK {
		err = l.Denied()
	}
	b.auditLogin(ctx, l, err)
	return err
}

func (b backend) login(ctx context.Context, l *wire.Login) error {
	_, network := l.Addr.(*net.TCPAddr)
	switch {
	case l.Account.User == connections.PeerUser:
		return nil
	case b.gw.SkipGrantTables:
		if !isLocal(l.Addr) {
			return sqlerr.Errorf(mysql.ErrAccessDenied, "Access denied for user '%s'@'%s': %s", l.User, l.Host, skipGrantTablesHint)
		}
		return nil
	case network && l.TLS == nil && b.gw.Globals.On(requireTLS):
		return sqlerr.Errorf(codeInsecure, "Connections using insecure transport are prohibited while --require_secure_transport=ON.")
	}
	a := b.gw.Catalog.Accounts().Get(account.Name{User: l.Account.User, Host: l.Account.Host})
	if a == nil {
		return l.Denied()
	}
	if err := b.countFailures(ctx, a, l); err != nil || !l.OK {
		return err
	}
	return b.checkAccount(a, l)
}

// checkAccount checks the account of a client whose password is correct: TLS requirements, account lock, password expiry,
// its machine and the hourly connection quota.
func (b backend) checkAccount(a *account.Account, l *wire.Login) error {
	switch {
	case !a.Require.Met(l.TLS):
		return l.Denied()
	case a.Locked:
		return sqlerr.Errorf(codeAccountLocked, "Access denied for user '%s'@'%s'. Account is locked.", a.User, l.Host)
	case !l.HandlesExpired && a.PasswordExpired(b.gw.Clock.Now(), b.gw.Globals.Int("default_password_lifetime")):
		return mysql.NewErr(mysql.ErrMustChangePasswordLogin)
	}
	if err := b.checkRemote(a, l); err != nil {
		return err
	}
	return b.gw.Quotas.Use(a, time.Now(), 1, 0, 0)
}

// countFailures implements FAILED_LOGIN_ATTEMPTS and PASSWORD_LOCK_TIME. It counts an account's consecutive failed logins, and
// rejects all logins while the account is blocked.
func (b backend) countFailures(ctx context.Context, a *account.Account, l *wire.Login) error {
	if a.MaxFailures == 0 || a.LockDays == 0 {
		return nil
	}
	now := b.gw.Clock.Now().Unix()
	failures, err := b.gw.Catalog.CountLogin(ctx, a.Name, func(f *account.Failures) {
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
	return sqlerr.Errorf(codeAccountBlocked,
		"Access denied for user '%s'@'%s'. Account is blocked for %s day(s) (%s day(s) remaining) due to %d consecutive failed logins.",
		a.User, l.Host, days, left, failures.Count)
}

// isLocal reports whether a client is on this machine.
func isLocal(addr net.Addr) bool {
	tcp, ok := addr.(*net.TCPAddr)
	return !ok || tcp.IP.IsLoopback()
}

// auditLogin records the outcome of a login in the audit log. It omits successful logins of other gateways and of quiet
// connections, such as the web console's, which polls every few seconds.
func (b backend) auditLogin(ctx context.Context, l *wire.Login, err error) {
	if err == nil && (b.gw.Connections.IsQuiet(l.Connection) || l.Account.User == connections.PeerUser) {
		return
	}
	e := &audit.Event{
		Time: time.Now(), Kind: audit.Login, Connection: l.Connection, User: l.User, Client: l.Addr.String(),
		TLS: l.TLS != nil, Error: clienterr.Code(ctx, err),
	}
	if l.Account.User != "" {
		e.Account = l.Account.User + "@" + l.Account.Host
	}
	b.gw.Audit.Write(e)
}
