package node

import (
	"context"
	"fmt"
	"hash/crc32"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// compareWait bounds the first comparison of clocks, for the case that no majority answers.
const compareWait = 2 * time.Second

// Clock is the cluster's time in this process.
func (c *Cluster) Clock() *clusterclock.Clock { return c.clock }

// startClock begins to compare clocks with the configured placement drivers. It precedes this process's own, which may found the
// cluster.
func (c *Cluster) startClock(_ context.Context, o ClusterOptions) error {
	process := strconv.Itoa(o.Ports.PDClient)
	if o.Ports.PDClient == 0 || len(o.PDAddrs) > 0 {
		process = fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(o.Dir)))
	}
	c.clock = clusterclock.New(clusterclock.Options{Host: o.AdvertiseHost, Process: process, Source: o.Clock, Logger: o.Logger})
	direct := channel.NewRouter(channel.RouterOptions{TLS: o.TLS, Dial: o.Dial}) // it has no relays, and so nothing to close
	transport := pdclient.NewHTTPTransport(o.TLS, func(ctx context.Context, addr string) (net.Conn, error) {
		if client := c.connected.Load(); client != nil && slices.Contains(client.Drivers(), addr) {
			return client.Router().ConnectUntilRestored(ctx, addr)
		}
		return direct.DialDirect(ctx, addr)
	})
	noRedirects := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	network := clusterclock.Network{Client: &http.Client{Transport: transport, CheckRedirect: noRedirects}, Scheme: o.TLS.Scheme()}
	network.Seeds = slices.DeleteFunc(slices.Clone(o.JoinPD), func(addr string) bool {
		return addr == hostPort(o.AdvertiseHost, o.Ports.PDClient, 0)
	})
	c.tasks.Go(func() {
		defer transport.CloseIdleConnections()
		c.clock.Run(c.running, network)
	})
	return nil
}

// compareClocks compares clocks with the members before the process asks for a timestamp, and then follows their changes. In a
// tie, the start waits.
func (c *Cluster) compareClocks(ctx context.Context, _ ClusterOptions) error {
	c.connected.Store(c.client)
	c.clock.UseTimestamps(func() time.Time {
		if ts := c.client.EstimateTS(); ts != 0 {
			return tso.Time(ts)
		}
		return time.Time{}
	})
	follow := func() {
		if own := c.runningDriver(); own != nil {
			c.clock.SetMembers(own.OtherMembers())
		} else {
			c.clock.SetMembers(c.client.Drivers())
		}
	}
	follow()
	c.tasks.Go(func() { clock.Every(c.running, time.Second, follow) })
	waiting, cancel := context.WithTimeout(ctx, compareWait)
	defer cancel()
	c.clock.Compare(waiting)
	if c.clock.Undecidable() { // the other machine must not gain a quorum for its time
		c.log.Error("waiting to start", "err", clusterclock.ErrTie)
		c.clock.AwaitDecision(ctx)
	}
	return ctx.Err()
}

// isLocalStore reports whether the store at addr is in this process, or shares its vote.
func (o *ClusterOptions) isLocalStore(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil || host != o.AdvertiseHost {
		return false
	}
	for i := range o.Stores {
		if o.Ports.Store == 0 || addr == hostPort(host, o.Ports.Store, i) {
			return true
		}
	}
	return clusterclock.IsMachine(host)
}
