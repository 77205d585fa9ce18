package pdclient

import (
	"context"
	"crypto/x509"
	"slices"

	pd "github.com/tikv/pd/client"
	"github.com/tikv/pd/client/opt"
	"github.com/tikv/pd/client/pkg/caller"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/channel"
)

// library wraps a client of the tikv/pd library. That client loads the CA certificates only once, so it is replaced when they
// change; see reconnectOnCAChange. A library is immutable once open has returned it.
type library struct {
	pd.Client
	cancel      context.CancelFunc // cancels the client's context
	authorities *x509.CertPool
}

func (c *Client) lib() pd.Client { return c.library.Load().Client }

// openAttempts bounds openPatiently. A failed attempt takes at least a second.
const openAttempts = 100

// openPatiently repeats open. The library's own retries are not used: they keep asking the first leader that it has heard of,
// even if that one has stopped and another one has been elected.
func (c *Client) openPatiently(ctx context.Context, addrs []string) (*library, error) {
	for attempt := 1; ; attempt++ {
		l, err := c.open(ctx, addrs)
		if err == nil || ctx.Err() != nil || attempt == openAttempts {
			return l, err
		}
	}
}

// open connects to the cluster whose placement drivers are at addrs.
func (c *Client) open(ctx context.Context, addrs []string) (*library, error) {
	l := &library{authorities: c.tls.Authorities()}
	// The library uses its context for its whole lifetime. ctx can cancel that context only until the connection is established.
	clientCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	l.cancel = cancel
	detach := context.AfterFunc(ctx, cancel)
	// The library appends to the options from several goroutines, so the slice must have no spare capacity.
	codec := grpc.WithDefaultCallOptions(grpc.ForceCodecV2(channel.Codec()))
	dial := append(c.router.LivenessOptions(), codec, grpc.WithChainUnaryInterceptor(c.readVersion))
	if c.driver != "" {
		dial = append(dial, grpc.WithChainUnaryInterceptor(c.markDriver))
	}
	dial = slices.Clip(dial)
	files := pd.SecurityOption{CAPath: c.tls.Files().CA, CertPath: c.tls.Files().Cert, KeyPath: c.tls.Files().Key}
	files.SSLCABytes, files.SSLCertBytes = c.tls.PEM()
	files.SSLKEYBytes = files.SSLCertBytes
	var err error
	l.Client, err = pd.NewClientWithContext(clientCtx, caller.Component("scree"), addrs, files,
		opt.WithGRPCDialOptions(dial...), opt.WithEnableRouterClient(false), opt.WithInitMetricsOption(false), opt.WithMaxErrorRetry(1))
	if err == nil && !detach() {
		l.Close()
		err = context.Cause(ctx)
	}
	if err != nil {
		cancel()
		return nil, err
	}
	return l, nil
}

func (l *library) close() {
	l.Close()
	l.cancel()
}

// reconnectOnCAChange replaces the library client if the CA certificates in the files differ from those that it was opened with.
// Requests in flight on the old client fail and are retried.
func (c *Client) reconnectOnCAChange(ctx context.Context) {
	old := c.library.Load()
	if now := c.tls.Authorities(); now == nil || now.Equal(old.authorities) {
		return
	}
	next, err := c.open(ctx, c.urls())
	if err != nil {
		c.log.Warn("cannot connect to the placement driver with the new certificate authority; retrying", "err", err)
		return
	}
	c.library.Store(next)
	c.watchMembers()
	old.close()
	c.log.Info("reconnected to the placement driver with the new certificate authority")
}

// watchMembers keeps the endpoints of the etcd clients, and the relays, in sync with the PD members that the library discovers.
func (c *Client) watchMembers() {
	update := func() {
		c.etcds.setEndpoints(c.etcdURLs)
		c.router.SetDrivers(hosts(c.urls()))
	}
	c.lib().GetServiceDiscovery().AddMembersChangedCallback(update)
	update()
}
