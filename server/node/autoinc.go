package node

import (
	"context"
	"errors"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/storage/autoinc"
	"github.com/scree-db/scree/storage/kvclient"
)

// autoIncStopMax bounds each of the two steps in which a stopping process gives up the AUTO_INCREMENT counters.
const autoIncStopMax = 2 * time.Second

// AutoIncrement returns the source of AUTO_INCREMENT values for a gateway in this process.
func (c *Cluster) AutoIncrement() *autoinc.Service { return &c.autoInc }

// startAutoInc connects the service with the stores. It calls those in own directly, and must end before them.
func (c *Cluster) startAutoInc(o ClusterOptions, own ...*Store) {
	dialer := NewDialer(own...)
	dialer.UseTLS(o.TLS)
	dialer.UseRouter(c.client.Router())
	client := kvclient.New(c.client, dialer, kvclient.Options{Logger: o.Logger, Zone: c.zone})
	c.autoInc.Start(autoinc.Options{Client: client, Sleep: clock.Sleep, Logger: o.Logger}, c.client.AutoIncrement)
	c.closeAutoIncClient = func() error { return errors.Join(client.Close(), dialer.Close()) }
}

// startSharedAutoInc starts the service of a process that others depend on. Its placement driver may lead before its stores have
// started, and after they have stopped.
func (c *Cluster) startSharedAutoInc(_ context.Context, o ClusterOptions) error {
	if !c.whole {
		c.startAutoInc(o)
	}
	return nil
}

// drainAutoInc returns the spare values while the stores still serve, which they may soon not if the whole cluster stops.
func (c *Cluster) drainAutoInc() {
	ctx, cancel := context.WithTimeout(context.Background(), overload.Stretch(autoIncStopMax))
	defer cancel()
	if err := c.autoInc.Drain(ctx); err != nil {
		c.log.Warn("some AUTO_INCREMENT values may be skipped", "err", err)
	}
}

// closeAutoInc answers the requests in progress, and refuses further ones. It does nothing the second time.
func (c *Cluster) closeAutoInc() error {
	closeClient := c.closeAutoIncClient
	if c.closeAutoIncClient = nil; closeClient == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), overload.Stretch(autoIncStopMax))
	defer cancel()
	if err := c.autoInc.Close(ctx); err != nil {
		c.log.Warn("some AUTO_INCREMENT values may be skipped", "err", err)
	}
	return closeClient()
}
