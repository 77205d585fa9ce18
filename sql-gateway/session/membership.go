package session

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

// A connection id has 32 bits, which is what the protocol's greeting has room for: the gateway's number, then the connection's own.
const localIDBits = 21

// membership is this gateway's registration in the cluster, and its client for the other gateways.
// Its fields do not change after join.
type membership struct {
	member  *coordination.Member // nil until join
	addr    string               // where other gateways reach this one
	peerKey ed25519.PrivateKey   // what this gateway logs in to others with
	log     *slog.Logger
}

// join registers this gateway with the cluster's others, and passes the global variables to follow from now on.
func (m *membership) join(ctx context.Context, o coordination.Options, follow func(map[string]coordination.Variable)) error {
	if o.Etcd == nil {
		return errNoEtcd
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	m.addr, m.peerKey, o.Gateway.PublicKey = o.Gateway.Addr, private, public
	m.member, err = coordination.Join(ctx, o)
	if err != nil {
		return err
	}
	if err := m.member.FollowVariables(ctx, follow); err != nil {
		m.member.Close()
		return fmt.Errorf("read global variables: %w", err)
	}
	return nil
}

var errNoEtcd = errors.New("session: Config.Etcd is missing")

// hadGateway reports whether a gateway has ever joined the cluster.
func hadGateway(ctx context.Context, etcd *clientv3.Client) (bool, error) {
	if etcd == nil {
		return false, errNoEtcd
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	return coordination.HadGateway(ctx, etcd)
}

// isRegistered reports whether another gateway has registered with the placement driver.
func (m *membership) isRegistered(ctx context.Context, id string) (bool, error) {
	if m.member == nil {
		return false, nil // this one is starting
	}
	gateways, err := m.member.Gateways(ctx)
	return slices.ContainsFunc(gateways, func(g coordination.Gateway) bool { return g.ID == id }), err
}

// notifySchemaChange is catalog.Options.Notify.
func (m *membership) notifySchemaChange() {
	if m.member != nil { // else this gateway is starting
		m.member.NotifySchemaChange()
	}
}

// joinTimeout bounds the wait for the placement driver at the start.
const joinTimeout = 30 * time.Second
