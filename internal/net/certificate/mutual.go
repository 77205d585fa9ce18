package certificate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// Mutual is what the processes of a cluster prove themselves to each other with: both sides of a connection have a certificate of one
// authority. A nil *Mutual speaks plain text.
type Mutual struct{ source *Source }

// OpenMutual reads the files, which have to be there all three. Without any it returns nil.
func OpenMutual(files Files, log *slog.Logger) (*Mutual, error) {
	if files == (Files{}) {
		return nil, nil
	}
	if files.CA == "" || files.Cert == "" || files.Key == "" {
		return nil, errors.New("TLS between processes needs a certificate, its key, and the certificate of their authority")
	}
	s, err := Open(files, log)
	if err != nil {
		return nil, err
	}
	return &Mutual{s}, nil
}

// Files are those that the certificates come from.
func (m *Mutual) Files() Files {
	if m == nil {
		return Files{}
	}
	return m.source.files
}

// Name is the common name of this process's certificate.
func (m *Mutual) Name() string {
	if m == nil {
		return ""
	}
	return m.source.latest().Certificates[0].Leaf.Subject.CommonName
}

// Check looks at the files, and warns in the log if a certificate ends soon.
func (m *Mutual) Check() {
	if m != nil {
		m.source.latest()
	}
}

// Authorities are those that others are checked with; nil: there are none.
func (m *Mutual) Authorities() *x509.CertPool {
	if m == nil {
		return nil
	}
	return m.source.latest().ClientCAs
}

// Scheme is http or https.
func (m *Mutual) Scheme() string {
	if m == nil {
		return "http"
	}
	return "https"
}

// Server is for HTTP servers; nil for plain text.
func (m *Mutual) Server() *tls.Config {
	if m == nil {
		return nil
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			cfg := m.source.latest().Clone()
			cfg.ClientAuth = tls.RequireAndVerifyClientCert
			cfg.NextProtos = []string{"h2", "http/1.1"}
			return cfg, nil
		},
	}
}

// Client is for a connection that is made now.
func (m *Mutual) Client() *tls.Config {
	if m == nil {
		return nil
	}
	cfg := m.source.latest()
	return &tls.Config{MinVersion: tls.VersionTLS12, CipherSuites: suites, Certificates: cfg.Certificates, RootCAs: cfg.ClientCAs}
}

// DialTLS connects HTTP clients.
func (m *Mutual) DialTLS(ctx context.Context, network, addr string) (net.Conn, error) {
	return (&tls.Dialer{Config: m.Client()}).DialContext(ctx, network, addr)
}

// Credentials are for both sides of gRPC.
func (m *Mutual) Credentials() credentials.TransportCredentials {
	if m == nil {
		return insecure.NewCredentials()
	}
	return &reloading{credentials.NewTLS(m.Server()), m}
}

// reloading has each new connection of a client take the certificates that there are by then. Those of a server do by themselves.
type reloading struct {
	credentials.TransportCredentials
	mutual *Mutual
}

// ClientHandshake implements credentials.TransportCredentials.
func (r *reloading) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(r.mutual.Client()).ClientHandshake(ctx, authority, conn)
}

// Clone implements credentials.TransportCredentials.
func (r *reloading) Clone() credentials.TransportCredentials {
	return &reloading{r.TransportCredentials.Clone(), r.mutual}
}
