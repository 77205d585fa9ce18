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

// Open connects to the cluster whose placement driver answers at pd, host:port. Addresses of further members may follow, separated
// by commas. It returns when the placement driver has answered. ctx bounds that, and nothing after it: without a deadline, an address
// where nobody answers is tried for minutes. The caller closes the client.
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
	stores := &remotes{channel.Pool{TLS: secure}}
	c := New(placement, stores, o)
	c.owned = []io.Closer{&stores.Pool, placement}
	return c, nil
}

// remotes is the Dialer of Open.
type remotes struct{ channel.Pool }

var _ Dialer = (*remotes)(nil)

// Dial implements Dialer.
func (r *remotes) Dial(_ context.Context, addr string) (Store, error) {
	conn, err := r.Conn(addr)
	if err != nil {
		return nil, err
	}
	return NewRemote(conn), nil
}
