package account

import "crypto/tls"

// Failures records the consecutive failed logins of an account.
type Failures struct {
	Count int64 `json:"count"`
	Last  int64 `json:"last"` // Unix seconds
}

// Met reports whether a connection satisfies the requirement. state is nil for an unencrypted connection. A client certificate
// counts only if it was verified.
func (r Requirement) Met(state *tls.ConnectionState) bool {
	switch {
	case !r.TLS:
		return true
	case state == nil:
		return false
	case r.Cipher != "" && r.Cipher != CipherName(state.CipherSuite):
		return false
	case !r.X509:
		return true
	case len(state.VerifiedChains) == 0 || len(state.PeerCertificates) == 0:
		return false
	}
	cert := state.PeerCertificates[0]
	return (r.Subject == "" || r.Subject == distinguishedName(cert.RawSubject)) &&
		(r.Issuer == "" || r.Issuer == distinguishedName(cert.RawIssuer))
}
