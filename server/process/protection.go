package process

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/files/durable"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/server/sqlgateway"
	"github.com/scree-db/scree/storage/backuptask"
)

// protection is how a process keeps strangers from its ports. Config.protect takes the first of these that applies:
//
//	own certificates                      mutual TLS
//	a secret in the environment or file   mutual TLS with certificates that are derived from it
//	--insecure                            none
//	all addresses are on loopback         plain text, for the Unix user of the process; see package authz
//	an earlier release has left it open   none until the upgrade is finalized; see openupgrade.go
//	it is the first process, and new      it creates a secret
//
// Any other process does not start.
type protection struct {
	tls    *certificate.Mutual // nil: plain text
	secret string              // the path of the secret that tls is derived from
	// insecure admits everybody who reaches a port without TLS, and logins without a password from other machines. leftOpen is set
	// with it if the operator has not asked for that.
	insecure, leftOpen bool
}

// protect decides on the protection of a process. The data directory must be locked.
func (c *Config) protect(ctx context.Context, r Roles, log *slog.Logger) (p protection, err error) {
	p.insecure = c.Security.Insecure
	given, err := certificate.SecretOfEnvironment()
	if err != nil {
		return p, err
	}
	if c.Security.ClusterSSLCA != "" {
		if given != nil {
			return p, fmt.Errorf("%s and security.cluster-ssl-ca are both set; remove one", certificate.SecretVariable)
		}
		p.tls, err = c.Security.mutual(log)
		return p, err
	}
	if p.insecure && (given != nil || c.hasFile(certificate.SecretFile)) {
		return p, fmt.Errorf("--insecure, but the process has a secret in %s or %s: unset that variable, and delete that file",
			certificate.SecretVariable, filepath.Join(c.DataDir, certificate.SecretFile))
	}
	if given != nil {
		if err := c.adoptSecret(given); err != nil {
			return p, fmt.Errorf("store the cluster's secret: %w", err)
		}
		return p, c.useSecret(&p, log)
	}
	switch stored, err := certificate.ReadSecret(c.DataDir); {
	case err != nil:
		return p, err
	case stored != nil:
		return p, c.useSecret(&p, log)
	case c.Security.hasRules() && p.insecure:
		return p, errors.New("security.clients and security.cert-allowed-cn need a secret or certificates; remove --insecure")
	case p.insecure, !c.Security.hasRules() && c.staysOnMachine(r):
		return p, nil
	case !c.Security.hasRules() && c.isLeftOpen(ctx, r, log):
		return protection{insecure: true, leftOpen: true}, nil
	case !c.isFirst(r) || c.hasFile(node.ClusterFile) || c.hasFile("tls") || mismatch(ctx, nil, c.otherDrivers(r)) != nil:
		return p, fmt.Errorf("this process needs the secret of its cluster: set %s to the contents of the file %s in the data "+
			"directory of another process. In a new cluster, the first node in --join creates it; for one without a secret, "+
			"see \"Switch TLS on or off\" in security.md. To admit everybody, use --insecure",
			certificate.SecretVariable, certificate.SecretFile)
	}
	if err := certificate.NewSecret().Write(c.DataDir); err != nil {
		return p, fmt.Errorf("store the cluster's secret: %w", err)
	}
	if err := c.useSecret(&p, log); err != nil {
		return p, err
	}
	fmt.Fprintf(os.Stderr, "scree: created the cluster's secret in %s\nscree: other processes need its contents in %s\n",
		p.secret, certificate.SecretVariable)
	return p, nil
}

// adoptSecret stores the secret of the environment in the data directory, unless an earlier start has stored the same one. The
// later change thus wins: a restart with the usual command does not undo an edit of the file.
func (c *Config) adoptSecret(given *certificate.Secret) error {
	path := filepath.Join(c.DataDir, certificate.SecretFile+".given")
	digest := fmt.Appendf(nil, "%x\n", sha256.Sum256([]byte(os.Getenv(certificate.SecretVariable))))
	if last, err := os.ReadFile(path); err == nil && bytes.Equal(last, digest) && c.hasFile(certificate.SecretFile) {
		return nil
	}
	if err := given.Write(c.DataDir); err != nil {
		return err
	}
	return durable.WriteFile(path, digest)
}

// useSecret makes p use the secret in the data directory.
func (c *Config) useSecret(p *protection, log *slog.Logger) error {
	dir, err := filepath.Abs(c.DataDir)
	if err == nil {
		p.secret = filepath.Join(dir, certificate.SecretFile)
		p.tls, err = certificate.OpenMember(dir, c.certificateNames(), log)
	}
	if err != nil {
		return fmt.Errorf("the cluster's secret: %w", err)
	}
	return nil
}

// certificateNames are the names in the certificate that the process signs for itself.
func (c *Config) certificateNames() []string {
	names := slices.DeleteFunc(append(c.names(), "localhost", "127.0.0.1", "::1"), func(name string) bool {
		return name == "" || slices.ContainsFunc([]byte(name), func(b byte) bool { return b >= 0x80 }) // X.509 has only ASCII
	})
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// apply sets the options that depend on the protection.
func (p protection) apply(c *Config, o *node.ClusterOptions) {
	o.TLS, o.Access = p.tls, c.Security.access(p.secret != "")
	if p.tls == nil && !p.insecure && c.Storage.sql() { // without SQL there is no root, and no password
		o.RootIsOpen = sqlgateway.RootIsOpen
	}
}

// drivers returns the configured addresses through which a process finds its cluster. Its own can be among them.
func (c *Config) drivers(r Roles) []string {
	if r.PD {
		return c.PD.Join
	}
	return c.PD.Endpoints
}

func (c *Config) otherDrivers(r Roles) []string {
	return slices.DeleteFunc(slices.Clone(c.drivers(r)), func(addr string) bool { return r.PD && addr == c.driverAddr() })
}

// driverAddr is the address that the placement driver of this process advertises.
func (c *Config) driverAddr() string {
	host := c.AdvertiseHost
	if host == "" {
		host = c.Host
	}
	return net.JoinHostPort(host, strconv.Itoa(node.DefaultPorts(c.PortOffset).PDClient))
}

// isFirst reports whether a process is the one that creates the secret. No two processes with the same --join are.
func (c *Config) isFirst(r Roles) bool {
	return r.PD && (len(c.PD.Join) == 0 || c.PD.Join[0] == c.driverAddr())
}

// staysOnMachine reports whether the process listens, and looks for its cluster, only on loopback.
func (c *Config) staysOnMachine(r Roles) bool {
	isRemote := func(addr string) bool { return !backuptask.IsLoopback(addr) }
	return !isRemote(c.addr(0)) && !slices.ContainsFunc(c.drivers(r), isRemote)
}

// mismatch returns an error that names a placement driver whose TLS differs from secure, or nil if it finds none.
func mismatch(ctx context.Context, secure *certificate.Mutual, addrs []string) error {
	var probes errgroup.Group
	for _, addr := range addrs {
		probes.Go(func() error {
			if err := secure.Mismatch(ctx, addr); err != nil {
				return fmt.Errorf("%s: %w", addr, err)
			}
			return nil
		})
	}
	return probes.Wait()
}

// reportMismatch prints, until stop is called, why a starting process cannot talk to the placement drivers at addrs.
func reportMismatch(ctx context.Context, secure *certificate.Mutual, addrs []string, log *slog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	printed := map[string]bool{}
	go clock.Every(ctx, waitNoticeDelay, func() {
		if err := mismatch(ctx, secure, addrs); err != nil && !printed[err.Error()] {
			printed[err.Error()] = true
			fmt.Fprintln(os.Stderr, "scree: cannot connect to", err)
			log.Warn("cannot connect to a placement driver", "err", err)
		}
	})
	return cancel
}

// isOwnAddress reports whether this machine has an address. If that is unknown, it has not.
func isOwnAddress(ip net.IP) bool {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		slog.Warn("cannot list the addresses of this machine", "err", err)
	}
	return slices.ContainsFunc(addrs, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}
