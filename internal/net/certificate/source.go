// Package certificate loads TLS certificates, or derives them from a cluster's secret, and follows changes of their files. It also
// creates a certificate authority (CA) and certificates.
package certificate

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"
)

// Files holds the paths of a server's certificate and key, and of the CA certificates that client certificates are verified
// against. If CA is empty, the server does not request client certificates.
type Files struct{ CA, Cert, Key string }

// Source provides each new connection with the certificate that is currently in the files. It is safe for concurrent use: mu guards
// the fields below it. A reload replaces current and never modifies it, so callers use it without the lock.
type Source struct {
	files   Files
	watched []string // the files that load reads
	load    loader
	log     *slog.Logger
	now     func() time.Time
	clients clients

	mu          sync.Mutex
	lastCheck   time.Time // when the files were last checked
	stamps      []fileStamp
	current     *tls.Config
	expiry      time.Time // when the certificate or the last CA certificate expires, whichever is earlier
	lastWarning time.Time // when the last expiry warning was logged
}

// loader returns a server configuration and the time at which it expires.
type loader func() (*tls.Config, time.Time, error)

// fileStamp detects that a file has been modified or replaced.
type fileStamp struct {
	modified time.Time
	size     int64
}

// checkInterval is the minimum time between two checks of the files.
const checkInterval = time.Second

// Open loads the files.
func Open(files Files, log *slog.Logger) (*Source, error) {
	return newSource(files, []string{files.CA, files.Cert, files.Key}, files.load, log)
}

func newSource(files Files, watched []string, load loader, log *slog.Logger) (*Source, error) {
	s := &Source{files: files, watched: watched, load: load, log: log, now: time.Now}
	stamps, err := s.stat()
	if err != nil {
		return nil, err
	}
	s.stamps, s.lastCheck = stamps, s.now()
	if s.current, s.expiry, err = load(); err != nil {
		return nil, err
	}
	s.warnOfExpiry(s.lastCheck)
	return s, nil
}

const (
	// The expiry warning starts warnBefore the expiry and is repeated every warnInterval.
	warnBefore   = 30 * 24 * time.Hour
	warnInterval = 24 * time.Hour
)

// warnOfExpiry logs a warning if a certificate expires soon or has expired.
func (s *Source) warnOfExpiry(now time.Time) {
	if s.expiry.Sub(now) > warnBefore || now.Sub(s.lastWarning) < warnInterval {
		return
	}
	s.lastWarning = now
	message := "certificate expires soon; replace the files, they are reloaded automatically"
	if !now.Before(s.expiry) {
		message = "certificate has expired and peers reject it; replace the files, they are reloaded automatically"
	}
	s.log.Warn(message, "cert", s.files.Cert, "ca", s.files.CA, "ends", s.expiry)
}

// Config returns a server configuration. It accepts only TLS 1.3, and TLS 1.2 with AEAD cipher suites.
func (s *Source) Config() *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.latest(), nil },
	}
}

// latest returns the current configuration, after reloading the files if they have changed. If they cannot be loaded, as can happen
// while they are being replaced, the previous configuration stays in use.
func (s *Source) latest() *tls.Config {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	if now.Sub(s.lastCheck) < checkInterval {
		return s.current
	}
	s.lastCheck = now
	defer s.warnOfExpiry(now)
	stamps, err := s.stat()
	if err == nil && slices.Equal(stamps, s.stamps) {
		return s.current
	}
	var next *tls.Config
	var expiry time.Time
	if err == nil {
		next, expiry, err = s.load()
	}
	if err != nil {
		s.log.Warn("cannot reload certificates; keeping the previous ones", "err", err)
		return s.current
	}
	s.log.Info("certificates reloaded", "cert", s.files.Cert)
	s.stamps, s.current, s.expiry, s.lastWarning = stamps, next, expiry, time.Time{}
	s.clients.closeUntrusted(next.ClientCAs)
	return next
}

func (s *Source) stat() (stamps []fileStamp, err error) {
	for _, path := range s.watched {
		if path == "" {
			continue
		}
		info, err := os.Stat(path)
		if err != nil {
			return stamps, err
		}
		stamps = append(stamps, fileStamp{info.ModTime(), info.Size()})
	}
	return stamps, nil
}

// aeadSuites lists the TLS 1.2 cipher suites with authenticated encryption (AEAD). All TLS 1.3 suites have it.
var aeadSuites = []uint16{
	tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
	tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
	tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
}

func serverConfig(pair tls.Certificate) *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, CipherSuites: aeadSuites, Certificates: []tls.Certificate{pair}}
}

// load returns the server configuration and the time at which it expires.
func (f Files) load() (cfg *tls.Config, expiry time.Time, err error) {
	if f.Cert == "" || f.Key == "" {
		return nil, expiry, errors.New("a certificate and its key must be set together")
	}
	pair, err := tls.LoadX509KeyPair(f.Cert, f.Key)
	if err != nil {
		return nil, expiry, fmt.Errorf("certificate %s with key %s: %w", f.Cert, f.Key, err)
	}
	cfg, expiry = serverConfig(pair), pair.Leaf.NotAfter
	if f.CA == "" {
		return cfg, expiry, nil
	}
	authorities, err := readAuthorities(f.CA)
	if err != nil {
		return nil, expiry, err
	}
	cfg.ClientCAs, cfg.ClientAuth = x509.NewCertPool(), tls.VerifyClientCertIfGiven
	last := time.Time{} // one valid CA certificate is enough
	for _, ca := range authorities {
		cfg.ClientCAs.AddCert(ca)
		if ca.NotAfter.After(last) {
			last = ca.NotAfter
		}
	}
	if last.Before(expiry) {
		expiry = last
	}
	return cfg, expiry, nil
}

// readAuthorities parses all certificates in a PEM file.
func readAuthorities(path string) (list []*x509.Certificate, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for {
		var block *pem.Block
		if block, text = pem.Decode(text); block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		list = append(list, cert)
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("no certificates in %s", path)
	}
	return list, nil
}
