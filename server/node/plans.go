package node

import (
	"errors"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// servePlans lets the stores run JSON plans, scans of files and WebAssembly functions. Their client reaches even the stores of this
// process over gRPC, because only then are results streamed.
func (c *Cluster) servePlans(o ClusterOptions) {
	for _, s := range c.stores {
		if o.Files != nil {
			s.flight.ServeFiles(o.Files(c, s.filesPolicy()))
		}
	}
	if o.Plans == nil && o.Functions == nil || len(c.stores) == 0 {
		return
	}
	dialer := NewDialer()
	dialer.UseTLS(o.TLS)
	dialer.UseRouter(c.client.Router())
	client := kvclient.New(c.client, dialer, kvclient.Options{Logger: o.Logger, Zone: c.zone})
	c.closePlans = func() error { return errors.Join(client.Close(), dialer.Close()) }
	for _, s := range c.stores {
		if o.Plans != nil {
			s.flight.ServePlans(o.Plans(c, client))
		}
		if o.Functions != nil {
			s.endpoint.ServeFunctions(o.Functions(client))
		}
	}
}

// filesPolicy returns the endpoints that the store contacts for a scan of files. Unless the cluster authenticates its
// members, whoever reaches it can register as a gateway. A store that other machines can reach then keeps to those of its
// configuration.
func (s *Store) filesPolicy() objectstore.Policy {
	policy := s.opts.BackupLocations.S3
	policy.AllowUnlisted = policy.AllowUnlisted && (s.guard != nil || backuptask.IsLoopback(s.listener.Addr().String()))
	return policy
}
