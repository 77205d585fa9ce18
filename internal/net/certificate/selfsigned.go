package certificate

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"time"
)

// A certificate with these dates is valid by any clock.
var alwaysFrom, alwaysUntil = time.Unix(0, 0), time.Date(2200, time.January, 1, 0, 0, 0, 0, time.UTC)

// SelfSigned returns a server configuration with a new key, which exists only in memory. It encrypts, but proves no identity.
//
// Some clients check the dates of a certificate although they verify nothing else. These are therefore valid by any clock.
func SelfSigned() (*tls.Config, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("key of a self-signed certificate: %w", err)
	}
	t := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Scree auto-generated certificate"},
		NotBefore: alwaysFrom, NotAfter: alwaysUntil,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, t, t, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("self-signed certificate: %w", err)
	}
	return serverConfig(tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}), nil
}
