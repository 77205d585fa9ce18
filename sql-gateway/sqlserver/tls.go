package sqlserver

import (
	"crypto/tls"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// autoTLS is the global variable that makes gateways offer Config.AutoTLS. A new cluster stores ON. The default is OFF, because
// clients that prefer TLS change their behaviour when it is offered, which an upgrade must not cause.
const autoTLS = "scree_auto_tls"

const requireTLS = "require_secure_transport"

// codeNoSecureTransport is ER_NO_SECURE_TRANSPORTS_CONFIGURED.
const codeNoSecureTransport = 3160

// TLS returns the configuration for new encrypted client connections, or nil if the gateway offers none at the moment.
func (s *Server) TLS() *tls.Config { return s.tlsUnder(s.gw.Globals.All()) }

// tlsUnder is TLS for the given values of global variables. While the cluster requires TLS, every gateway offers it, so that no
// order of changes locks clients out.
func (s *Server) tlsUnder(vars map[string]string) *tls.Config {
	if s.cfg.TLS == nil && (vars[autoTLS] == "ON" || vars[requireTLS] == "ON") {
		return s.cfg.AutoTLS
	}
	return s.cfg.TLS
}

// describeTLS sets the read-only variables that show whether the gateway offers TLS.
func (s *Server) describeTLS(vars map[string]string) {
	have, versions := "DISABLED", ""
	if s.tlsUnder(vars) != nil {
		have, versions = "YES", "TLSv1.2,TLSv1.3"
	}
	vars["have_ssl"], vars["have_openssl"], vars["tls_version"] = have, have, versions
}

// checkTLSSetting is checkGlobal for the variables about TLS.
func (s *Server) checkTLSSetting(name, val string) error {
	if val == "ON" && name == requireTLS && s.TLS() == nil {
		return sqlerr.Errorf(codeNoSecureTransport,
			"No secure transports (SSL or Shared Memory) are configured, unable to set --require_secure_transport=ON.")
	}
	return nil
}

// initialVariables returns the global variables that a new cluster stores.
func (s *Server) initialVariables() map[string]string {
	if s.cfg.AutoTLS == nil {
		return nil
	}
	return map[string]string{autoTLS: "ON"}
}
