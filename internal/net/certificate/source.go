// Package certificate reads the certificates of servers, again when their files change, and makes those of a first cluster.
package certificate

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"
)

// Files are the paths of a server's certificate and key, and of the certificates that clients' are checked with. Without CA clients are not asked
// for certificates.
type Files struct{ CA, Cert, Key string }

// Source gives connections the certificate that is in the files at the time.
type Source struct {
	files Files
	log   *slog.Logger
	now   func() time.Time

	mu      sync.Mutex
	looked  time.Time // at the files
	stamps  [3]stamp
	current *tls.Config
	ends    time.Time // when the first of the certificates does
	warned  time.Time // of that
}

// stamp tells a file from one that was put in its place.
type stamp struct {
	modified time.Time
	size     int64
}

// lookEvery bounds how often the files are looked at.
const lookEvery = time.Second

// Open reads the files.
func Open(files Files, log *slog.Logger) (*Source, error) {
	s := &Source{files: files, log: log, now: time.Now}
	stamps, err := s.stat()
	if err != nil {
		return nil, err
	}
	s.stamps, s.looked = stamps, s.now()
	if s.current, s.ends, err = files.read(); err != nil {
		return nil, err
	}
	s.warn(s.looked)
	return s, nil
}

const (
	// warnBefore is how long before the end of a certificate the log says so, and warnEvery how often.
	warnBefore = 30 * 24 * time.Hour
	warnEvery  = 24 * time.Hour
)

// warn says that a certificate ends soon, or has ended.
func (s *Source) warn(now time.Time) {
	if s.ends.Sub(now) > warnBefore || now.Sub(s.warned) < warnEvery {
		return
	}
	s.warned = now
	message := "a certificate ends soon: replace the files, they are read again"
	if !now.Before(s.ends) {
		message = "a certificate has ended, others refuse connections with it: replace the files, they are read again"
	}
	s.log.Warn(message, "cert", s.files.Cert, "ca", s.files.CA, "ends", s.ends)
}

// Config is for servers. Only TLS 1.3, and 1.2 with authenticated encryption, are spoken.
func (s *Source) Config() *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.latest(), nil },
	}
}

// latest reads the files again if they have changed. While they are not whole, which they need not be for a moment, what was read before stays.
func (s *Source) latest() *tls.Config {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	if now.Sub(s.looked) < lookEvery {
		return s.current
	}
	s.looked = now
	defer s.warn(now)
	stamps, err := s.stat()
	if err == nil && stamps == s.stamps {
		return s.current
	}
	var next *tls.Config
	var ends time.Time
	if err == nil {
		next, ends, err = s.files.read()
	}
	if err != nil {
		s.log.Warn("certificates cannot be read; the old ones stay in use", "err", err)
		return s.current
	}
	s.log.Info("certificates were read again", "cert", s.files.Cert)
	s.stamps, s.current, s.ends, s.warned = stamps, next, ends, time.Time{}
	return next
}

func (s *Source) stat() (stamps [3]stamp, err error) {
	for i, path := range []string{s.files.CA, s.files.Cert, s.files.Key} {
		if path == "" {
			continue
		}
		info, err := os.Stat(path)
		if err != nil {
			return stamps, err
		}
		stamps[i] = stamp{info.ModTime(), info.Size()}
	}
	return stamps, nil
}

// suites are those of TLS 1.2 with authenticated encryption. The ones of 1.3 all have it.
var suites = []uint16{
	tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
	tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
}

// read returns what connections need, and when the first of the certificates ends.
func (f Files) read() (cfg *tls.Config, ends time.Time, err error) {
	if f.Cert == "" || f.Key == "" {
		return nil, ends, errors.New("a certificate needs its key, and a key its certificate")
	}
	pair, err := tls.LoadX509KeyPair(f.Cert, f.Key)
	if err != nil {
		return nil, ends, fmt.Errorf("certificate %s with key %s: %w", f.Cert, f.Key, err)
	}
	cfg, ends = &tls.Config{MinVersion: tls.VersionTLS12, CipherSuites: suites, Certificates: []tls.Certificate{pair}}, pair.Leaf.NotAfter
	if f.CA == "" {
		return cfg, ends, nil
	}
	authorities, err := readAuthorities(f.CA)
	if err != nil {
		return nil, ends, err
	}
	cfg.ClientCAs, cfg.ClientAuth = x509.NewCertPool(), tls.VerifyClientCertIfGiven
	last := time.Time{} // one of several authorities will do
	for _, ca := range authorities {
		cfg.ClientCAs.AddCert(ca)
		if ca.NotAfter.After(last) {
			last = ca.NotAfter
		}
	}
	if last.Before(ends) {
		ends = last
	}
	return cfg, ends, nil
}

// readAuthorities reads the certificates of a file.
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
