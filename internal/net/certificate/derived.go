package certificate

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/files/durable"
)

// This file derives a certificate authority, and the certificates of the cluster's processes, from the secret. The derivation is a
// contract between releases: their processes must arrive at the same authority.
//
// The certificates never expire. Whoever has one of their keys has been where the secret is, so an expiry would protect nothing,
// and it would make a wrong clock look like a wrong secret.

// MemberName is the common name of the certificates that the holders of the secret sign for themselves.
const MemberName = "scree-member"

// deriveKey returns the key of a secret's value for a purpose.
func deriveKey(value, purpose string) (*ecdsa.PrivateKey, error) {
	scalar, err := hkdf.Key(sha256.New, []byte(value), nil, "Scree cluster secret: "+purpose, 32)
	if err != nil {
		return nil, err
	}
	return ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar) // fails for one value in 2^32
}

// certify signs t for a key. The same arguments give the same bytes (RFC 6979).
func (a *Authority) certify(t *x509.Certificate, key *ecdsa.PrivateKey, names ...string) (*x509.Certificate, error) {
	serial := sha256.Sum256([]byte(strings.Join(append(names, t.Subject.CommonName), "\x00")))
	t.SerialNumber, t.NotBefore, t.NotAfter = new(big.Int).SetBytes(serial[:16]), alwaysFrom, alwaysUntil
	der, err := x509.CreateCertificate(nil, t, a.cert, key.Public(), a.key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

func deriveAuthority(value string) (*Authority, error) {
	key, err := deriveKey(value, "authority")
	if err != nil {
		return nil, err
	}
	public, err := key.PublicKey.Bytes()
	if err != nil {
		return nil, err
	}
	fingerprint := sha256.Sum256(public)
	t := &x509.Certificate{
		Subject: pkix.Name{CommonName: fmt.Sprintf("Scree cluster %x", fingerprint[:8])}, SubjectKeyId: fingerprint[:20],
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	cert, err := (&Authority{t, key}).certify(t, key)
	return &Authority{cert, key}, err
}

// identity is all that is derived from a secret.
type identity struct {
	signer  *Authority
	trusted []*x509.Certificate // signer's is the first
	key     *ecdsa.PrivateKey   // of the members
}

func (s *Secret) derive() (id identity, err error) {
	for _, value := range s.values {
		a, err := deriveAuthority(value)
		if err != nil {
			return id, fmt.Errorf("derive the authority of the cluster's secret: %w", err)
		}
		if id.trusted = append(id.trusted, a.cert); id.signer == nil {
			id.signer = a
		}
	}
	id.key, err = deriveKey(s.values[0], "member")
	return id, err
}

// member returns the certificate of a member that is reached at hosts.
func (id identity) member(hosts ...string) (*tls.Certificate, error) {
	t := &x509.Certificate{Subject: pkix.Name{CommonName: MemberName}}
	setUsage(t, hosts)
	leaf, err := id.signer.certify(t, id.key, hosts...)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: id.key, Leaf: leaf}, nil
}

// config returns the TLS configuration of a member. As a server, it also answers to any other name or address at which a client has
// reached it, such as that of a service in Kubernetes.
func (id identity) config(hosts []string) (*tls.Config, error) {
	own, err := id.member(hosts...)
	if err != nil {
		return nil, err
	}
	cfg := serverConfig(*own)
	cfg.ClientCAs = x509.NewCertPool()
	for _, ca := range id.trusted {
		cfg.ClientCAs.AddCert(ca)
	}
	cfg.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		name := hello.ServerName
		if local, ok := hello.Conn.LocalAddr().(*net.TCPAddr); ok && name == "" { // a client does not send an address
			name = local.IP.String()
		}
		if own.Leaf.VerifyHostname(name) == nil {
			return own, nil
		}
		return id.member(append(slices.Clone(hosts), name)...)
	}
	return cfg, nil
}

// encode returns the certificates of the authorities, and a member's certificate followed by its key, in PEM.
func (id identity) encode(member *x509.Certificate) (authorities, pair []byte, err error) {
	key, err := x509.MarshalPKCS8PrivateKey(id.key)
	pair = append(encodeCertificates(member), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	return encodeCertificates(id.trusted...), pair, err
}

func encodeCertificates(list ...*x509.Certificate) (text []byte) {
	for _, c := range list {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return text
}

// OpenMember returns the mutual TLS of a process that has a secret in its data directory, and is reached at hosts. It follows
// changes of the secret. etcd reads certificates only from files, so they are kept in the subdirectory "tls".
func OpenMember(dataDir string, hosts []string, log *slog.Logger) (*Mutual, error) {
	dir := filepath.Join(dataDir, "tls")
	pairPath := filepath.Join(dir, "member.pem") // one file, so that a reader never sees the certificate of another key
	files := Files{CA: filepath.Join(dir, authorityCert), Cert: pairPath, Key: pairPath}
	load := func() (*tls.Config, time.Time, error) {
		secret, err := ReadSecret(dataDir)
		if err == nil && secret == nil {
			err = fmt.Errorf("%s has no file %s", dataDir, SecretFile)
		}
		if err != nil {
			return nil, time.Time{}, err
		}
		cfg, authorities, pair, err := secret.memberConfig(hosts)
		if err == nil {
			err = errors.Join(durable.MakeDir(dir), writeIfChanged(files.CA, authorities), writeIfChanged(pairPath, pair))
		}
		return cfg, alwaysUntil, err
	}
	source, err := newSource(files, []string{filepath.Join(dataDir, SecretFile)}, load, log)
	if err != nil {
		return nil, err
	}
	return &Mutual{source: source}, nil
}

// Client returns the mutual TLS of a command that acts as a member. It writes no files.
func (s *Secret) Client() (*Mutual, error) {
	cfg, authorities, pair, err := s.memberConfig(nil)
	load := func() (*tls.Config, time.Time, error) { return cfg, alwaysUntil, err }
	source, err := newSource(Files{}, nil, load, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	return &Mutual{source: source, authorities: authorities, pair: pair}, nil
}

func (s *Secret) memberConfig(hosts []string) (cfg *tls.Config, authorities, pair []byte, err error) {
	id, err := s.derive()
	if err != nil {
		return nil, nil, nil, err
	}
	if cfg, err = id.config(hosts); err != nil {
		return nil, nil, nil, err
	}
	authorities, pair, err = id.encode(cfg.Certificates[0].Leaf)
	return cfg, authorities, pair, err
}

// OpenAuthority returns the authority of the secret, and puts the certificates that its clients must trust into dir. made is false
// if they were there already.
func (s *Secret) OpenAuthority(dir string) (a *Authority, made bool, err error) {
	id, err := s.derive()
	if err != nil {
		return nil, false, err
	}
	path, text := filepath.Join(dir, authorityCert), encodeCertificates(id.trusted...)
	switch old, err := os.ReadFile(path); {
	case errors.Is(err, fs.ErrNotExist):
		return id.signer, true, os.WriteFile(path, text, 0o644)
	case err != nil:
		return nil, false, err
	case !bytes.Equal(old, text):
		return nil, false, fmt.Errorf("%s is not the authority of the cluster's secret; choose another directory", path)
	}
	return id.signer, false, nil
}
