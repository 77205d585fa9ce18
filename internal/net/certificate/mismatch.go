package certificate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"time"
)

// The ways in which the TLS of two processes can differ.
var (
	ErrNeedsTLS       = errors.New("it requires the cluster's secret or a certificate")
	ErrLacksTLS       = errors.New("it runs without a secret or certificates")
	ErrOtherAuthority = errors.New("it has another secret or certificate authority")
	ErrRefused        = errors.New("it refuses the certificate, which has expired or is of another authority")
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
	cfg.NextProtos = []string{"h2"} // as for gRPC, which requires a certificate
	conn, err := (&tls.Dialer{Config: cfg}).DialContext(ctx, "tcp", addr)
	if err == nil { // in TLS 1.3, the server's verdict follows the handshake
		defer conn.Close()
		deadline, _ := ctx.Deadline()
		if err = conn.SetDeadline(deadline); err == nil {
			_, err = conn.Read(make([]byte, 1))
		}
	}
	switch op, _ := errors.AsType[*net.OpError](err); {
	case op != nil && op.Op == "remote error":
		return ErrRefused
	case m == nil && errors.As(err, new(*tls.CertificateVerificationError)):
		return ErrNeedsTLS
	case m != nil && errors.As(err, new(x509.UnknownAuthorityError)):
		return ErrOtherAuthority
	case m != nil && errors.As(err, new(tls.RecordHeaderError)):
		return ErrLacksTLS
	}
	return nil
}
