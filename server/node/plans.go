package node

import (
	"errors"

	"github.com/scree-db/scree/storage/kvclient"
)

// servePlans lets the stores run JSON plans and WebAssembly functions. Their client reaches even the stores of this process over
// gRPC, because only then are results streamed.
func (c *Cluster) servePlans(o ClusterOptions) {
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
