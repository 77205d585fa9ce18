package sqlserver

import (
	"net"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// checkRemote refuses a client on another machine unless both its account and root need a password or a certificate.
func (b backend) checkRemote(a *account.Account, l *wire.Login) error {
	tcp, network := l.Addr.(*net.TCPAddr)
	if !network || b.cfg.Insecure || tcp.IP.IsLoopback() {
		return nil
	}
	open := a
	if !a.IsOpen() {
		if open = b.gw.Catalog.Accounts().OpenRoot(l.Host); open == nil {
			return nil
		}
	}
	if b.cfg.IsOwnAddress != nil && b.cfg.IsOwnAddress(tcp.IP) {
		return nil
	}
	return sqlerr.Errorf(mysql.ErrAccessDenied, "Access denied for user '%s'@'%s': other machines are not served while %s has no "+
		"password. On the gateway's machine, run: ALTER USER %[3]s IDENTIFIED BY 'a long password'", l.User, l.Host, open.Name)
}
