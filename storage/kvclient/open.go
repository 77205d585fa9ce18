package kvclient

import (
	"context"
	"io"
	"log/slog"
	"strings"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/internal/net/zaplog"
)

// Open connects to a cluster. pd is the host:port of its placement driver, or a comma-separated list of several members. Open
// returns once the placement driver has responded. ctx limits only that wait, not the client's lifetime; without a deadline, an
// unreachable address is retried for minutes. The caller must close the client.
func Open(ctx context.Context, pd string, o Options) (*Client, error) {
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	zaplog.RedirectDefault(o.Logger)
	secure, err := certificate.OpenMutual(o.TLS, o.Logger)
	if err != nil {
		return nil, err
	}
	placement, err := pdclient.Connect(ctx, strings.Split(pd, ","), pdclient.Options{TLS: secure, Logger: o.Logger})
	if err != nil {
		return nil, err
	}
	stores := &remoteDialer{channel.Pool{TLS: secure, Router: placement.Router()}}
	c := New(placement, stores, o)
	c.owned = []io.Closer{&stores.Pool, placement}
	return c, nil
}

// remoteDialer is the Dialer of Open. It reaches stores over pooled gRPC connections.
type remoteDialer struct{ channel.Pool }

var _ Dialer = (*remoteDialer)(nil)

// Dial implements Dialer.
func (r *remoteDialer) Dial(_ context.Context, addr string) (Store, error) {
	conn, err := r.Conn(addr)
	if err != nil {
		return nil, err
	}
	return NewRemote(conn), nil
}
