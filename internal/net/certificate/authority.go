package certificate

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// Authority is a certificate authority (CA) that signs certificates.
type Authority struct {
	cert *x509.Certificate
	key  crypto.Signer
}

// File names of the CA certificate and key in the CA's directory.
const (
	authorityCert = "ca.pem"
	authorityKey  = "ca-key.pem"
)

// HasAuthority reports whether dir has the key of a CA.
func HasAuthority(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, authorityKey))
	return !errors.Is(err, os.ErrNotExist)
}

// OpenAuthority loads the CA in dir. If dir has no CA certificate, it creates a CA that expires after validity, and made is true.
func OpenAuthority(dir string, validity time.Duration, now time.Time) (a *Authority, made bool, err error) {
	certPath, keyPath := filepath.Join(dir, authorityCert), filepath.Join(dir, authorityKey)
	certText, err := os.ReadFile(certPath)
	if errors.Is(err, os.ErrNotExist) {
		a, err = makeAuthority(dir, validity, now)
		return a, true, err
	}
	if err != nil {
		return nil, false, err
	}
	keyText, err := os.ReadFile(keyPath)
	if err != nil {
		return nil, false, fmt.Errorf("cannot read the private key of CA certificate %s: %w", certPath, err)
	}
	certBlock, _ := pem.Decode(certText)
	keyBlock, _ := pem.Decode(keyText)
	if certBlock == nil || keyBlock == nil {
		return nil, false, fmt.Errorf("%s and %s must be PEM files", certPath, keyPath)
	}
	a = &Authority{}
	if a.cert, err = x509.ParseCertificate(certBlock.Bytes); err != nil {
		return nil, false, fmt.Errorf("%s: %w", certPath, err)
	}
	key, err := x509.ParsePKCS8PrivateKey(keyBlock.Bytes)
	if err != nil {
		return nil, false, fmt.Errorf("%s: %w", keyPath, err)
	}
	var ok bool
	if a.key, ok = key.(crypto.Signer); !ok {
		return nil, false, fmt.Errorf("%s: key type %T does not support signing", keyPath, key)
	}
	return a, false, nil
}

func makeAuthority(dir string, validity time.Duration, now time.Time) (*Authority, error) {
	t := template("Scree CA", validity, now)
	t.IsCA, t.BasicConstraintsValid = true, true
	t.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	cert, key, err := (&Authority{cert: t}).sign(t, filepath.Join(dir, authorityCert), filepath.Join(dir, authorityKey))
	return &Authority{cert, key}, err
}

// Make issues a certificate with the common name name and writes it to NAME.pem, and its key to NAME-key.pem. The certificate is
// valid for servers at hosts and for clients. The key file is created by CreateSecret. Existing files are not overwritten.
func (a *Authority) Make(dir, name string, hosts []string, validity time.Duration, now time.Time) (cert, key string, err error) {
	t := template(name, validity, now)
	setUsage(t, hosts)
	cert, key = filepath.Join(dir, name+".pem"), filepath.Join(dir, name+"-key.pem")
	_, _, err = a.sign(t, cert, key)
	return cert, key, err
}

// setUsage makes t valid for clients, and for servers at hosts if there are any.
func setUsage(t *x509.Certificate, hosts []string) {
	t.KeyUsage, t.ExtKeyUsage = x509.KeyUsageDigitalSignature, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	if len(hosts) > 0 {
		t.ExtKeyUsage = append(t.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			t.IPAddresses = append(t.IPAddresses, ip)
		} else {
			t.DNSNames = append(t.DNSNames, h)
		}
	}
}

func template(name string, validity time.Duration, now time.Time) *x509.Certificate {
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: now.Add(-time.Hour), // allows for clock skew
		NotAfter:  now.Add(validity),
	}
}

// sign generates a key and a certificate for it, and writes both. If the CA has no key yet, the certificate is self-signed.
func (a *Authority) sign(t *x509.Certificate, certPath, keyPath string) (*x509.Certificate, crypto.Signer, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if t.SerialNumber, err = rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)); err != nil {
		return nil, nil, err
	}
	signer, create := a.key, CreateSecret
	if signer == nil { // the CA's own key, which the service user must not read
		signer, create = key, createPrivate
	}
	der, err := x509.CreateCertificate(rand.Reader, t, a.cert, key.Public(), signer)
	if err != nil {
		return nil, nil, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, nil, err
	}
	if err := writePEM(create, keyPath, "PRIVATE KEY", keyDER); err != nil {
		return nil, nil, err
	}
	if err := writePEM(createPublic, certPath, "CERTIFICATE", der); err != nil {
		return nil, nil, err
	}
	cert, err := x509.ParseCertificate(der)
	return cert, key, err
}

func createPrivate(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
}

func createPublic(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
}

func writePEM(create func(path string) (*os.File, error), path, kind string, der []byte) error {
	f, err := create(path)
	if err != nil {
		return err
	}
	return errors.Join(pem.Encode(f, &pem.Block{Type: kind, Bytes: der}), f.Close())
}
