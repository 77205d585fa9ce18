// Package peers is a gateway's membership in the cluster, and its client for the other gateways.
//
// Gateways are MySQL clients of each other, as the user connections.PeerUser (login.go). KILL of another gateway's connection is
// passed on to it, and system tables about the whole cluster are assembled from the rows of each gateway (client.go).
package peers

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/cluster/liveness"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Cluster is this gateway's registration in the cluster, and its client for the other gateways. Its fields do not change after
// Join.
type Cluster struct {
	Clock  *clusterclock.Clock
	Member *coordination.Member // nil until Join
	// Dial, unless it is nil, opens an authenticated connection for MySQL's protocol to the gateway with a status address.
	Dial func(ctx context.Context, statusAddr string) (net.Conn, error)
	// Self describes this gateway. Its number is not set, because that may change; see Member.Number.
	Self coordination.Gateway

	peerKey ed25519.PrivateKey // what this gateway logs in to others with
	log     *slog.Logger
}

// Join registers this gateway with the cluster's others, and passes the global variables to follow from now on.
func (c *Cluster) Join(ctx context.Context, o coordination.Options, follow func(map[string]coordination.Variable)) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	o.Gateway.PublicKey = public
	c.Self, c.peerKey, c.log = o.Gateway, private, o.Logger
	c.Member, err = coordination.Join(ctx, o)
	if err != nil {
		return err
	}
	if err := c.Member.FollowVariables(ctx, follow); err != nil {
		c.Member.Close()
		return fmt.Errorf("read global variables: %w", err)
	}
	return nil
}

var errNoEtcd = errors.New("the gateway has no client for the placement driver's etcd")

// AcquireLease begins the lease of this gateway.
func AcquireLease(ctx context.Context, etcd *clientv3.Client, client *kvclient.Client, log *slog.Logger) (*liveness.Lease, error) {
	if etcd == nil {
		return nil, errNoEtcd
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	return liveness.Acquire(ctx, liveness.Options{
		Records: liveness.InEtcd(etcd), Timestamp: client.TS, Features: client.Features(), Logger: log,
	})
}

// HadGateway reports whether a gateway has ever joined the cluster.
func HadGateway(ctx context.Context, etcd *clientv3.Client) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	return coordination.HadGateway(ctx, etcd)
}

// NotifySchemaChange is catalog.Options.Notify.
func (c *Cluster) NotifySchemaChange() {
	if c.Member != nil { // else this gateway is starting
		c.Member.NotifySchemaChange()
	}
}

// joinTimeout bounds the wait for the placement driver at the start.
const joinTimeout = 30 * time.Second

// SetVariables implements sysvar.Store.
func (c *Cluster) SetVariables(ctx context.Context, values map[string]string) error {
	return callPD(ctx, func(ctx context.Context) error { return c.Member.SetVariables(ctx, values) })
}

// ResetVariables implements sysvar.Store.
func (c *Cluster) ResetVariables(ctx context.Context, names ...string) error {
	return callPD(ctx, func(ctx context.Context) error { return c.Member.ResetVariables(ctx, names...) })
}

// pdTimeout limits how long a statement waits for the placement driver's etcd.
const pdTimeout = 10 * time.Second

// callPD runs a statement's request to the placement driver's etcd with pdTimeout. It reports any failure as a PD timeout, unless
// ctx has ended.
func callPD(ctx context.Context, do func(context.Context) error) error {
	bound, cancel := context.WithTimeout(ctx, pdTimeout)
	defer cancel()
	err := do(bound)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	}
	return sqlerr.Errorf(sqlerr.CodePDTimeout, "PD server timeout: %s", err)
}

// Gateways lists the gateways of the cluster, including this one.
func (c *Cluster) Gateways(ctx context.Context) (list []coordination.Gateway, err error) {
	err = callPD(ctx, func(ctx context.Context) (err error) {
		list, err = c.Member.Gateways(ctx)
		return err
	})
	return list, err
}
