package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/storage/kvclient"
)

// pdTimeout bounds the search for the cluster that a command asks something of: that is expected to run.
const pdTimeout = 5 * time.Second

// pdFailoverTimeout replaces pdTimeout for several placement drivers, which may be electing a leader.
const pdFailoverTimeout = 20 * time.Second

// clusterFlags say how a command reaches a cluster.
type clusterFlags struct {
	pd    string // addresses with commas between them
	files certificate.Files
	// anyVersion is pdclient.Options.AnyVersion.
	anyVersion bool
}

func (f *clusterFlags) add(flags *pflag.FlagSet) {
	flags.StringVar(&f.pd, "pd", "127.0.0.1:2379", "placement driver addresses, comma-separated")
	flags.StringVar(&f.files.CA, "ca-path", "", "certificate of the cluster's authority, if the cluster speaks TLS")
	flags.StringVar(&f.files.Cert, "cert-path", "", "certificate to connect with")
	flags.StringVar(&f.files.Key, "key-path", "", "key of that certificate")
}

// connect finds the placement driver.
func (f *clusterFlags) connect(ctx context.Context, secure *certificate.Mutual) (*pdclient.Client, error) {
	timeout := pdTimeout
	if strings.Contains(f.pd, ",") {
		timeout = pdFailoverTimeout
	}
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	pd, err := pdclient.Connect(limited, strings.Split(f.pd, ","), pdclient.Options{TLS: secure, AnyVersion: f.anyVersion})
	if err != nil && ctx.Err() == nil && limited.Err() != nil {
		hint := ""
		if secure == nil {
			hint = " If it speaks TLS, give --ca-path, --cert-path and --key-path."
		}
		return nil, fmt.Errorf("no placement driver responds at %s, or none leads: is a majority running, and --pd right?%s",
			f.pd, hint)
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
	if c.secure, err = certificate.OpenMutual(f.files, slog.Default()); err != nil {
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
