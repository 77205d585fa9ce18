package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/storage/kvclient"
)

// pdTimeout bounds the search for the cluster that a command asks something of: that is expected to run.
const pdTimeout = 5 * time.Second

// pdFailoverTimeout replaces pdTimeout for several placement drivers, which may be electing a leader.
const pdFailoverTimeout = 20 * time.Second

// After accessDelay without a connection, a command asks each placement driver whether it is refused, for at most accessTimeout.
const accessDelay, accessTimeout = time.Second, 3 * time.Second

// clusterFlags say how a command reaches a cluster.
type clusterFlags struct {
	pd    string // addresses with commas between them
	files certificate.Files
	// insecure keeps the command from looking for a secret. origin is where it has found one.
	insecure bool
	origin   string
	// anyVersion is pdclient.Options.AnyVersion.
	anyVersion bool
}

func (f *clusterFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.pd, "pd", "127.0.0.1:2379", "placement driver addresses, comma-separated")
	flags.StringVar(&f.files.CA, "ca-path", "",
		"certificate of the cluster's authority (default: use the secret in SCREE_SECRET or the local data directory)")
	flags.StringVar(&f.files.Cert, "cert-path", "", "certificate to connect with")
	flags.StringVar(&f.files.Key, "key-path", "", "key of that certificate")
	flags.BoolVar(&f.insecure, "insecure", false, "connect without TLS, although there is a secret")
}

// credentials returns the TLS configuration of the command, or nil for plain text.
func (f *clusterFlags) credentials() (*certificate.Mutual, error) {
	switch {
	case f.files != certificate.Files{} && f.insecure:
		return nil, errors.New("--insecure and certificates exclude each other")
	case f.files != certificate.Files{} || f.insecure:
		return certificate.OpenMutual(f.files, slog.Default())
	}
	secret, origin, err := findSecret()
	if secret == nil || err != nil {
		return nil, err
	}
	f.origin = origin
	return secret.Client()
}

// checkAccess returns an error if the placement driver at addr responds, but does not admit the command.
func (f *clusterFlags) checkAccess(ctx context.Context, secure *certificate.Mutual, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, accessTimeout)
	defer cancel()
	_, err := pdclient.Identify(ctx, addr, secure)
	switch status.Code(err) {
	case codes.Unauthenticated, codes.PermissionDenied:
		return err
	case codes.Unavailable:
		err = secure.Mismatch(ctx, addr)
	default:
		return nil
	}
	switch {
	case err == nil:
		return nil
	case secure == nil:
		return fmt.Errorf("cannot connect to %s: %w. Set %s, or give --ca-path, --cert-path and --key-path",
			addr, err, certificate.SecretVariable)
	case f.origin != "":
		return fmt.Errorf("cannot connect to %s with the secret in %s: %w. Set %s to its secret, or use --insecure for none",
			addr, f.origin, err, certificate.SecretVariable)
	}
	return fmt.Errorf("cannot connect to %s with %s: %w", addr, f.files.Cert, err)
}

// connect finds the placement driver.
func (f *clusterFlags) connect(ctx context.Context, secure *certificate.Mutual) (*pdclient.Client, error) {
	timeout := pdTimeout
	if strings.Contains(f.pd, ",") {
		timeout = pdFailoverTimeout
	}
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	refusals := make(chan error, 1)
	defer time.AfterFunc(accessDelay, func() { // the client retries after any error
		for addr := range strings.SplitSeq(f.pd, ",") {
			if err := f.checkAccess(limited, secure, addr); err != nil {
				refusals <- err
				cancel()
				return
			}
		}
	}).Stop()
	pd, err := pdclient.Connect(limited, strings.Split(f.pd, ","), pdclient.Options{TLS: secure, AnyVersion: f.anyVersion})
	if err != nil && len(refusals) > 0 {
		return nil, <-refusals
	}
	if err != nil && ctx.Err() == nil && limited.Err() != nil {
		return nil, fmt.Errorf("no placement driver responds at %s, or none leads: is a majority running, and --pd right?", f.pd)
	}
	return pd, err
}

// connection is what a command works with a cluster through.
type connection struct {
	pd     *pdclient.Client
	dialer *node.Dialer
	kv     *kvclient.Client
	secure *certificate.Mutual
}

// use connects, and does something with the cluster.
func (f *clusterFlags) use(ctx context.Context, do func(context.Context, connection) error) (err error) {
	c := connection{dialer: node.NewDialer()}
	defer func() { err = errors.Join(err, c.dialer.Close()) }()
	if c.secure, err = f.credentials(); err != nil {
		return err
	}
	c.dialer.UseTLS(c.secure)
	if c.pd, err = f.connect(ctx, c.secure); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.pd.Close()) }()
	c.dialer.UseRouter(c.pd.Router())
	c.kv = kvclient.New(c.pd, c.dialer, kvclient.Options{})
	defer func() { err = errors.Join(err, c.kv.Close()) }()
	return do(ctx, c)
}
