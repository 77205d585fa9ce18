package certificate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// Mutual is the mutual TLS configuration of connections between the processes of a cluster: both sides present a certificate signed
// by the cluster's CA. A nil *Mutual means plaintext. It is safe for concurrent use.
type Mutual struct {
	source            *Source
	authorities, pair []byte // see PEM
}

// OpenMutual loads the CA certificate, the certificate and the key, all of which are required. It returns nil if none is set.
func OpenMutual(files Files, log *slog.Logger) (*Mutual, error) {
	if files == (Files{}) {
		return nil, nil
	}
	if files.CA == "" || files.Cert == "" || files.Key == "" {
		return nil, errors.New("TLS between processes requires a certificate, its key and the CA certificate")
	}
	s, err := Open(files, log)
	if err != nil {
		return nil, err
	}
	return &Mutual{source: s}, nil
}

// Files returns the paths that the certificates are loaded from.
func (m *Mutual) Files() Files {
	if m == nil {
		return Files{}
	}
	return m.source.files
}

// PEM returns the CA certificates, and the certificate with its key, if they are in memory instead of in Files.
func (m *Mutual) PEM() (authorities, pair []byte) {
	if m == nil {
		return nil, nil
	}
	return m.authorities, m.pair
}

// Name returns the common name of this process's certificate.
func (m *Mutual) Name() string {
	if m == nil {
		return ""
	}
	return m.source.latest().Certificates[0].Leaf.Subject.CommonName
}

// CheckHost returns an error if clients that dial host would refuse this process's certificate.
func (m *Mutual) CheckHost(host string) error {
	if m == nil {
		return nil
	}
	if err := m.source.latest().Certificates[0].Leaf.VerifyHostname(host); err != nil {
		return fmt.Errorf("other processes would refuse %s: %w. Create a certificate with: scree cert NAME --host %s",
			m.source.files.Cert, err, host)
	}
	return nil
}

// Check reloads the files if they have changed, and logs a warning if a certificate expires soon.
func (m *Mutual) Check() {
	if m != nil {
		m.source.latest()
	}
}

// Authorities returns the CA certificates that peers are verified against, or nil for plaintext.
func (m *Mutual) Authorities() *x509.CertPool {
	if m == nil {
		return nil
	}
	return m.source.latest().ClientCAs
}

// Scheme returns "https", or "http" for plaintext.
func (m *Mutual) Scheme() string {
	if m == nil {
		return "http"
	}
	return "https"
}

// Server returns the configuration of servers that require a certificate, or nil for plaintext.
func (m *Mutual) Server() *tls.Config { return m.server(tls.RequireAndVerifyClientCert) }

// PublicServer is Server for a port with public routes. It admits clients without a certificate, so all else needs a guard.
func (m *Mutual) PublicServer() *tls.Config { return m.server(tls.VerifyClientCertIfGiven) }

func (m *Mutual) server(auth tls.ClientAuthType) *tls.Config {
	if m == nil {
		return nil
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			cfg := m.source.latest().Clone()
			cfg.ClientAuth, cfg.SessionTicketsDisabled = auth, true
			m.source.clients.track(hello.Conn, cfg, m.Authorities)
			if cfg.GetCertificate != nil { // or it would be asked only for host names
				cfg.Certificates = nil
			}
			cfg.NextProtos = []string{"h2", "http/1.1"}
			return cfg, nil
		},
	}
}

// Client returns the configuration of one new client connection, or nil for plaintext. It does not follow later reloads.
func (m *Mutual) Client() *tls.Config {
	if m == nil {
		return nil
	}
	cfg := m.source.latest()
	return &tls.Config{MinVersion: tls.VersionTLS12, CipherSuites: aeadSuites, Certificates: cfg.Certificates, RootCAs: cfg.ClientCAs}
}

// DialTLS opens a TLS connection for an HTTP client.
func (m *Mutual) DialTLS(ctx context.Context, network, addr string) (net.Conn, error) {
	return (&tls.Dialer{Config: m.Client()}).DialContext(ctx, network, addr)
}

// Credentials returns the transport credentials of gRPC clients and servers.
func (m *Mutual) Credentials() credentials.TransportCredentials {
	if m == nil {
		return insecure.NewCredentials()
	}
	return &reloadingCredentials{credentials.NewTLS(m.Server()), m}
}

// reloadingCredentials uses the current certificates for each client handshake. Server handshakes get them through
// tls.Config.GetConfigForClient.
type reloadingCredentials struct {
	credentials.TransportCredentials
	mutual *Mutual
}

// ClientHandshake implements credentials.TransportCredentials.
func (r *reloadingCredentials) ClientHandshake(
	ctx context.Context, authority string, conn net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(r.mutual.Client()).ClientHandshake(ctx, authority, conn)
}

// Clone implements credentials.TransportCredentials.
func (r *reloadingCredentials) Clone() credentials.TransportCredentials {
	return &reloadingCredentials{r.TransportCredentials.Clone(), r.mutual}
}
