package process

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/sql-gateway/session"
)

// securityConfig has TiDB's names where there are some.
type securityConfig struct {
	// Encryption is of the files in the data directory.
	Encryption encryptionConfig `toml:"encryption"`
	// SSLCert and SSLKey are for MySQL clients that want encryption; SSLCA checks their certificates.
	SSLCA   string `toml:"ssl-ca"`
	SSLCert string `toml:"ssl-cert"`
	SSLKey  string `toml:"ssl-key"`
	// ClusterSSLCA, ClusterSSLCert and ClusterSSLKey are for all connections between processes, and the HTTP ports.
	ClusterSSLCA   string `toml:"cluster-ssl-ca"`
	ClusterSSLCert string `toml:"cluster-ssl-cert"`
	ClusterSSLKey  string `toml:"cluster-ssl-key"`
	// CertAllowedCN are the common names of certificates that may do everything on the ports of stores and placement driver; empty: all. It is TiKV's.
	CertAllowedCN []string `toml:"cert-allowed-cn"`
	// Clients are those that may do some things.
	Clients []authz.Client `toml:"clients"`
	// SkipGrantTable lets everybody on this machine in without a password, and nobody else.
	SkipGrantTable bool `toml:"skip-grant-table"`
	// InsecureListen says what happens if users without a password can connect from other machines: refuse, warn or allow.
	InsecureListen string `toml:"insecure-listen"`
}

// insecureListen are the values of the key.
var insecureListen = []string{session.ListenRefuse, session.ListenWarn, session.ListenAllow}

func (c *securityConfig) check() error {
	var errs []error
	if !slices.Contains(insecureListen, c.InsecureListen) {
		errs = append(errs, fmt.Errorf("unknown security.insecure-listen %q: want %s", c.InsecureListen, strings.Join(insecureListen, ", ")))
	}
	if (c.SSLCert == "") != (c.SSLKey == "") {
		errs = append(errs, errors.New("security.ssl-cert and security.ssl-key have to be set together"))
	}
	if c.SSLCA != "" && c.SSLCert == "" {
		errs = append(errs, errors.New("security.ssl-ca needs security.ssl-cert and security.ssl-key"))
	}
	cluster := []string{c.ClusterSSLCA, c.ClusterSSLCert, c.ClusterSSLKey}
	if slices.Contains(cluster, "") && slices.ContainsFunc(cluster, func(path string) bool { return path != "" }) {
		errs = append(errs, errors.New("security.cluster-ssl-ca, security.cluster-ssl-cert and security.cluster-ssl-key have to be set together"))
	}
	errs = append(errs, c.Encryption.check())
	if len(c.CertAllowedCN)+len(c.Clients) > 0 && c.ClusterSSLCA == "" {
		errs = append(errs, errors.New("security.cert-allowed-cn and security.clients need security.cluster-ssl-ca"))
	}
	if _, err := authz.New(c.access(), nil, nil); err != nil {
		errs = append(errs, fmt.Errorf("security.clients: %w", err))
	}
	return errors.Join(errs...)
}

// access says who may do what on the ports of stores and placement driver, and the HTTP ports.
func (c *securityConfig) access() authz.Config {
	return authz.Config{AllowedCN: c.CertAllowedCN, Clients: c.Clients}
}

// mutual is for connections between processes; nil if there is no certificate.
func (c *securityConfig) mutual(log *slog.Logger) (*certificate.Mutual, error) {
	m, err := certificate.OpenMutual(certificate.Files{CA: c.ClusterSSLCA, Cert: c.ClusterSSLCert, Key: c.ClusterSSLKey}, log)
	if err != nil {
		return nil, fmt.Errorf("TLS between processes: %w", err)
	}
	if name := m.Name(); len(c.CertAllowedCN) > 0 && !slices.Contains(c.CertAllowedCN, name) {
		return nil, fmt.Errorf("other processes would refuse this one: the name %q in %s is not in security.cert-allowed-cn", name, c.ClusterSSLCert)
	}
	return m, nil
}

// tls is for MySQL clients; nil if there is no certificate.
func (c *securityConfig) tls(log *slog.Logger) (*tls.Config, error) {
	if c.SSLCert == "" {
		return nil, nil
	}
	source, err := certificate.Open(certificate.Files{CA: c.SSLCA, Cert: c.SSLCert, Key: c.SSLKey}, log)
	if err != nil {
		return nil, fmt.Errorf("TLS for MySQL clients: %w", err)
	}
	return source.Config(), nil
}
