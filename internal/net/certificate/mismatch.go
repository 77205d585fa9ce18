package certificate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"time"
)

// The ways in which the TLS of two processes can differ.
var (
	ErrNeedsTLS       = errors.New("it requires the cluster's secret or a certificate")
	ErrLacksTLS       = errors.New("it runs without a secret or certificates")
	ErrOtherAuthority = errors.New("it has another secret or certificate authority")
)

// mismatchTimeout bounds Mismatch.
const mismatchTimeout = 2 * time.Second

// Mismatch explains why m cannot talk to the placement driver or node at addr. It returns nil if that is no matter of TLS, or if
// nothing responds there. It sends no data.
func (m *Mutual) Mismatch(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, mismatchTimeout)
	defer cancel()
	cfg := m.Client()
	if m == nil { // the handshake ends at the verification of any certificate
		cfg = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: x509.NewCertPool()}
	}
	conn, err := (&tls.Dialer{Config: cfg}).DialContext(ctx, "tcp", addr)
	switch {
	case err == nil:
		_ = conn.Close() // nothing has been sent
	case m == nil && errors.As(err, new(*tls.CertificateVerificationError)):
		return ErrNeedsTLS
	case m != nil && errors.As(err, new(x509.UnknownAuthorityError)):
		return ErrOtherAuthority
	case m != nil && errors.As(err, new(tls.RecordHeaderError)):
		return ErrLacksTLS
	}
	return nil
}
