package session

import (
	"crypto/tls"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/replication/binlog"
)

// encryption returns the values of the status variables Ssl_cipher and Ssl_version. Both are empty if the connection does not use
// TLS.
func (s *Session) encryption() (cipher, version string) {
	if s.conn == nil {
		return "", ""
	}
	state := s.conn.TLS()
	if state == nil {
		return "", ""
	}
	versions := map[uint16]string{tls.VersionTLS12: "TLSv1.2", tls.VersionTLS13: "TLSv1.3"}
	return account.CipherName(state.CipherSuite), versions[state.Version]
}

// codeNoSecureTransport is ER_NO_SECURE_TRANSPORTS_CONFIGURED.
const codeNoSecureTransport = 3160

// checkGlobal rejects values of global variables that this server cannot support. For example, require_secure_transport without TLS
// would lock out all clients.
func (s *Server) checkGlobal(name, val string) error {
	if name == "require_secure_transport" && val == "ON" && s.cfg.TLS == nil {
		return sqlError(codeNoSecureTransport,
			"No secure transports (SSL or Shared Memory) are configured, unable to set --require_secure_transport=ON.")
	}
	return binlog.CheckSetting(s.cfg.Changes, name, val)
}
