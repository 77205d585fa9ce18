package process

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/authz"
)

// securityConfig is the [security] section. It uses TiDB's key names where they exist.
type securityConfig struct {
	// Encryption configures encryption at rest.
	Encryption encryptionConfig `toml:"encryption"`
	// SSLCert and SSLKey enable TLS for MySQL clients. SSLCA verifies client certificates.
	SSLCA   string `toml:"ssl-ca"`
	SSLCert string `toml:"ssl-cert"`
	SSLKey  string `toml:"ssl-key"`
	// ClusterSSLCA, ClusterSSLCert and ClusterSSLKey enable mutual TLS between processes and on the HTTP ports.
	ClusterSSLCA   string `toml:"cluster-ssl-ca"`
	ClusterSSLCert string `toml:"cluster-ssl-cert"`
	ClusterSSLKey  string `toml:"cluster-ssl-key"`
	// CertAllowedCN lists the certificate common names with full access to the store and placement driver ports, as in TiKV. An
	// empty list stands for the name of the process's own certificate.
	CertAllowedCN []string `toml:"cert-allowed-cn"`
	// Clients lists the certificates with restricted access.
	Clients []authz.Client `toml:"clients"`
	// SkipGrantTable accepts local connections without a password and rejects remote ones.
	SkipGrantTable bool `toml:"skip-grant-table"`
	// Insecure lets a process run without a secret although other machines reach it, and admits their logins without a password.
	Insecure bool `toml:"insecure"`
	// S3Endpoints lists the endpoints, besides the default one, that statements may name.
	S3Endpoints []string `toml:"s3-endpoints"`
	// S3RestrictEndpoints refuses all other endpoints, even in URLs that have their own keys.
	S3RestrictEndpoints bool `toml:"s3-restrict-endpoints"`
}

func (c *securityConfig) s3Policy() objectstore.Policy {
	return objectstore.Policy{Endpoints: c.S3Endpoints, AllowUnlisted: !c.S3RestrictEndpoints}
}

func (c *securityConfig) check() error {
	var errs []error
	if (c.SSLCert == "") != (c.SSLKey == "") {
		errs = append(errs, errors.New("security.ssl-cert and security.ssl-key must be set together"))
	}
	if c.SSLCA != "" && c.SSLCert == "" {
		errs = append(errs, errors.New("security.ssl-ca needs security.ssl-cert and security.ssl-key"))
	}
	cluster := []string{c.ClusterSSLCA, c.ClusterSSLCert, c.ClusterSSLKey}
	if slices.Contains(cluster, "") && slices.ContainsFunc(cluster, func(path string) bool { return path != "" }) {
		errs = append(errs,
			errors.New("security.cluster-ssl-ca, security.cluster-ssl-cert and security.cluster-ssl-key must be set together"))
	}
	errs = append(errs, c.Encryption.check())
	if err := c.s3Policy().Check(); err != nil {
		errs = append(errs, fmt.Errorf("security.s3-endpoints: %w", err))
	}
	if _, err := authz.New(c.access(true), nil, nil); err != nil {
		errs = append(errs, fmt.Errorf("security.clients: %w", err))
	}
	return errors.Join(errs...)
}

// hasRules reports whether the section names certificates, which need TLS.
func (c *securityConfig) hasRules() bool { return len(c.CertAllowedCN)+len(c.Clients) > 0 }

// access returns the authorization rules for the store, placement driver and HTTP ports. bySecret is set if the members sign their
// own certificates.
func (c *securityConfig) access(bySecret bool) authz.Config {
	members := c.CertAllowedCN
	if bySecret {
		members = append(slices.Clone(members), certificate.MemberName)
	}
	return authz.Config{AllowedCN: members, Clients: c.Clients}
}

// mutual loads the mutual TLS configuration for connections between processes.
func (c *securityConfig) mutual(log *slog.Logger) (*certificate.Mutual, error) {
	m, err := certificate.OpenMutual(certificate.Files{CA: c.ClusterSSLCA, Cert: c.ClusterSSLCert, Key: c.ClusterSSLKey}, log)
	if err != nil {
		return nil, fmt.Errorf("TLS between processes: %w", err)
	}
	if name := m.Name(); len(c.CertAllowedCN) > 0 && !slices.Contains(c.CertAllowedCN, name) {
		return nil, fmt.Errorf("other processes would refuse this one: the name %q in %s is not in security.cert-allowed-cn",
			name, c.ClusterSSLCert)
	}
	return m, nil
}

// tls loads the TLS configuration for MySQL clients. It returns nil if no certificate is configured.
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
