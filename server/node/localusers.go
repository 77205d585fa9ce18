package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/net/peeruser"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/storage/kvclient"
)

// rootTimeout bounds one reading of root's account.
const rootTimeout = 5 * time.Second

// rootReader lets the guards of a process read root's account while the process has a way to the stores. Readers hold mu.
type rootReader struct {
	mu      sync.RWMutex
	serving bool
}

func (r *rootReader) setServing(serving bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.serving = serving
}

// completeAccess returns the rules for all ports of the process. With TLS, they never admit every certificate.
func (c *Cluster) completeAccess(o ClusterOptions) authz.Config {
	access := o.Access
	switch {
	case o.TLS != nil && len(access.AllowedCN) == 0:
		access.AllowedCN = []string{o.TLS.Name()}
	case o.TLS != nil || o.RootIsOpen == nil:
	case peeruser.Available() != nil:
		o.Logger.Warn("this system does not tell which Unix user has connected; without a secret, all of them have full access",
			"err", peeruser.Available())
	default:
		access.RootIsOpen = func(ctx context.Context) (bool, error) { return c.rootIsOpen(ctx, o) }
	}
	return access
}

// rootIsOpen reads the account each time, so that a password counts from the moment at which it is set.
func (c *Cluster) rootIsOpen(ctx context.Context, o ClusterOptions) (open bool, err error) {
	c.root.mu.RLock()
	defer c.root.mu.RUnlock()
	if !c.root.serving {
		return false, errors.New("the process is starting or stopping")
	}
	ctx, cancel := context.WithTimeout(ctx, overload.Stretch(rootTimeout))
	defer cancel()
	defer context.AfterFunc(c.running, cancel)()
	client := kvclient.New(c.client, c.dialer, kvclient.Options{Logger: o.Logger})
	defer func() { err = errors.Join(err, client.Close()) }()
	return o.RootIsOpen(ctx, client)
}

// Access returns the rules for further ports of the process.
func (c *Cluster) Access() authz.Config { return c.access }
