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

// library is a client of tikv/pd. It reads the certificates of authorities once, so that there is a new one when these have changed.
type library struct {
	pd.Client
	end         context.CancelFunc // of its context
	authorities *x509.CertPool
}

func (c *Client) lib() pd.Client { return c.library.Load().Client }

// open finds the cluster behind addrs.
func (c *Client) open(ctx context.Context, addrs []string) (*library, error) {
	l := &library{authorities: c.tls.Authorities()}
	// The library keeps the context for as long as it lives. ctx ends it until it has found the cluster.
	running, end := context.WithCancel(context.WithoutCancel(ctx))
	l.end = end
	found := context.AfterFunc(ctx, end)
	// The library appends to the options on several goroutines.
	codec := grpc.WithDefaultCallOptions(grpc.ForceCodecV2(channel.Codec()))
	dial := slices.Clip(append(channel.LivenessOptions(), codec))
	files := pd.SecurityOption{CAPath: c.tls.Files().CA, CertPath: c.tls.Files().Cert, KeyPath: c.tls.Files().Key}
	var err error
	l.Client, err = pd.NewClientWithContext(running, caller.Component("scree"), addrs, files,
		opt.WithGRPCDialOptions(dial...), opt.WithEnableRouterClient(false), opt.WithInitMetricsOption(false))
	if err == nil && !found() {
		l.Close()
		err = context.Cause(ctx)
	}
	if err != nil {
		end()
		return nil, err
	}
	return l, nil
}

func (l *library) close() {
	l.Close()
	l.end()
}

// renew puts a new library in place of one that knows other authorities than the files have now. What the old one is asked meanwhile fails, and is
// asked again.
func (c *Client) renew(ctx context.Context) {
	old := c.library.Load()
	if now := c.tls.Authorities(); now == nil || now.Equal(old.authorities) {
		return
	}
	next, err := c.open(ctx, c.urls())
	if err != nil {
		c.log.Warn("cannot connect to the placement driver with the new certificate authority; trying again", "err", err)
		return
	}
	c.library.Store(next)
	c.watchMembers()
	old.close()
	c.log.Info("the placement driver is asked with the new certificate authority")
}

// watchMembers has the clients of etcd follow the members that the library knows.
func (c *Client) watchMembers() {
	c.lib().GetServiceDiscovery().AddMembersChangedCallback(func() { c.etcds.setEndpoints(c.urls()) })
}
