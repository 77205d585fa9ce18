package certificate

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// fixture is a directory with a certificate authority (CA) and a server certificate signed by it.
type fixture struct {
	dir   string
	files Files
	ca    *Authority
	roots *x509.CertPool
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{dir: t.TempDir(), roots: x509.NewCertPool()}
	ca, made, err := OpenAuthority(f.dir, time.Hour, time.Now())
	require.NoError(t, err)
	require.True(t, made)
	f.ca, made, err = OpenAuthority(f.dir, time.Hour, time.Now())
	require.NoError(t, err)
	require.False(t, made)
	require.Equal(t, ca.cert.Raw, f.ca.cert.Raw)
	f.roots.AddCert(ca.cert)
	f.files.CA = filepath.Join(f.dir, authorityCert)
	f.files.Cert, f.files.Key, err = f.ca.Make(f.dir, "server", []string{"127.0.0.1", "db.example.com"}, time.Hour, time.Now())
	require.NoError(t, err)
	return f
}

// connect runs a TLS handshake over a pipe and returns the client's connection state.
func connect(server, client *tls.Config) (tls.ConnectionState, error) {
	a, b := net.Pipe()
	defer a.Close()
	done := make(chan error, 1)
	go func() {
		s := tls.Server(b, server)
		err := s.Handshake()
		if err == nil {
			_, err = s.Write([]byte("x"))
		}
		done <- errors.Join(err, b.Close())
	}()
	c := tls.Client(a, client)
	_, err := io.ReadFull(c, make([]byte, 1))
	a.Close()
	if refused := <-done; err == nil {
		err = refused
	}
	return c.ConnectionState(), err
}

// Servers accept TLS 1.3, and TLS 1.2 with AEAD cipher suites. Other versions and suites fail, as does a wrong host name.
func TestAcceptsOnlyModernTLS(t *testing.T) {
	f := newFixture(t)
	s, err := Open(f.files, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	for _, host := range []string{"127.0.0.1", "db.example.com"} {
		state, err := connect(s.Config(), &tls.Config{RootCAs: f.roots, ServerName: host})
		require.NoError(t, err)
		require.Equal(t, uint16(tls.VersionTLS13), state.Version)
	}
	state, err := connect(s.Config(), &tls.Config{RootCAs: f.roots, ServerName: "127.0.0.1", MaxVersion: tls.VersionTLS12})
	require.NoError(t, err)
	require.Contains(t, aeadSuites, state.CipherSuite)
	for _, cfg := range []*tls.Config{
		{RootCAs: f.roots, ServerName: "other.example.com"},
		{RootCAs: f.roots, ServerName: "127.0.0.1", MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS11},
		{
			RootCAs: f.roots, ServerName: "127.0.0.1", MaxVersion: tls.VersionTLS12,
			CipherSuites: []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA},
		},
	} {
		_, err := connect(s.Config(), cfg)
		require.Error(t, err)
	}
}

// New connections use the certificate that is in the files, or the last valid one if the files cannot be loaded.
func TestReloadsChangedFiles(t *testing.T) {
	f := newFixture(t)
	s, err := Open(f.files, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	now := time.Now()
	s.now = func() time.Time { now = now.Add(checkInterval); return now }
	serial := func() string {
		state, err := connect(s.Config(), &tls.Config{RootCAs: f.roots, ServerName: "127.0.0.1"})
		require.NoError(t, err)
		return state.PeerCertificates[0].SerialNumber.String()
	}
	first := serial()
	require.Equal(t, first, serial())
	cert, key, err := f.ca.Make(f.dir, "next", []string{"127.0.0.1"}, time.Hour, now)
	require.NoError(t, err)
	require.NoError(t, os.Rename(cert, f.files.Cert)) // the key file does not match yet
	require.Equal(t, first, serial())
	require.NoError(t, os.Rename(key, f.files.Key))
	second := serial()
	require.NotEqual(t, first, second)
	require.NoError(t, os.Remove(f.files.Key))
	require.Equal(t, second, serial())
}

// Make does not overwrite files and creates keys with mode 0600. Open and OpenAuthority reject missing or invalid files.
func TestRejectsExistingAndInvalidFiles(t *testing.T) {
	f := newFixture(t)
	_, _, err := f.ca.Make(f.dir, "server", nil, time.Hour, time.Now())
	require.ErrorIs(t, err, os.ErrExist)
	info, err := os.Stat(f.files.Key)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode().Perm())
	for _, files := range []Files{
		{Cert: f.files.Cert}, {Cert: f.files.Cert, Key: filepath.Join(f.dir, "none")}, {Cert: f.files.Cert, Key: f.files.Cert},
		{CA: f.files.Key, Cert: f.files.Cert, Key: f.files.Key},
	} {
		_, err := Open(files, slog.New(slog.DiscardHandler))
		require.Error(t, err)
	}
	require.NoError(t, os.Remove(filepath.Join(f.dir, authorityKey)))
	_, _, err = OpenAuthority(f.dir, time.Hour, time.Now())
	require.ErrorContains(t, err, "cannot read the private key of CA certificate")
}
