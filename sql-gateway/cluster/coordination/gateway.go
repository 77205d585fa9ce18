package coordination

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/feature"
)

// NumberMax is the greatest number of a gateway: numbers have 11 bits, as TiDB's server ids have in 32-bit connection ids.
const NumberMax = 1<<11 - 1

// signedNumberMax is the greatest number whose connection IDs stay positive in the signed 32-bit integers of some drivers. Greater
// ones are assigned only while all of these are taken.
const signedNumberMax = NumberMax / 2

// Gateway is the public record of a member.
type Gateway struct {
	Number uint32 `json:"-"`
	ID     string `json:"id"`
	// Addr serves MySQL, also to the other gateways.
	Addr string `json:"addr"`
	// PublicKey checks the signatures that the member logs in to others with (Ed25519).
	PublicKey []byte `json:"public_key"`

	StatusAddr string    `json:"status_addr"`
	Version    string    `json:"version"`
	Revision   string    `json:"git_hash"`
	Started    time.Time `json:"start_time"`
	// Supports is the newest cluster version of its release. Join sets it, and the placement driver reads it.
	Supports feature.Version `json:"supported_version,omitempty"`

	lease clientv3.LeaseID
}

// Gateways lists the members.
func (m *Member) Gateways(ctx context.Context) ([]Gateway, error) { return ListGateways(ctx, m.etcd) }

// ListGateways lists the members for a client that is not one of them.
func ListGateways(ctx context.Context, etcd clientv3.KV) ([]Gateway, error) {
	resp, err := etcd.Get(ctx, gatewaysStart, clientv3.WithRange(gatewaysEnd))
	if err != nil {
		return nil, err
	}
	out := make([]Gateway, 0, len(resp.Kvs))
	for _, kv := range resp.Kvs {
		g := Gateway{lease: clientv3.LeaseID(kv.Lease)}
		number, err := strconv.ParseUint(strings.TrimPrefix(string(kv.Key), gatewayPrefix), 10, 32)
		if err == nil {
			g.Number, err = uint32(number), json.Unmarshal(kv.Value, &g)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", kv.Key, err)
		}
		out = append(out, g)
	}
	return out, nil
}

// HadGateway reports whether a gateway has ever joined the cluster. Gateways join after they have opened the catalog, so the
// cluster has then been bootstrapped.
func HadGateway(ctx context.Context, etcd *clientv3.Client) (bool, error) {
	resp, err := etcd.Get(ctx, lastKey, clientv3.WithCountOnly())
	if err != nil {
		return false, fmt.Errorf("ask the placement driver for earlier gateways: %w", err)
	}
	return resp.Count > 0, nil
}

// evict ends a member that this process takes the place of, which releases its locks.
func (m *Member) evict(ctx context.Context) error {
	gateways, err := m.Gateways(ctx)
	if err != nil {
		return err
	}
	for _, g := range gateways {
		if g.ID == m.o.Gateway.ID && g.lease != clientv3.LeaseID(m.o.Lease.Current().ID()) {
			if err := m.revoke(ctx, g.lease); err != nil {
				return err
			}
		}
	}
	return nil
}

// revoke ends a lease, if there still is one, and deletes all that is attached to it.
func (m *Member) revoke(ctx context.Context, id clientv3.LeaseID) error {
	_, err := m.etcd.Revoke(ctx, id)
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return nil
	}
	return err
}

// register obtains a number under the current epoch. An earlier attempt may have got one already.
func (m *Member) register(ctx context.Context) error {
	epoch, err := m.o.Lease.Await(ctx)
	if err != nil {
		return err
	}
	l := &lease{epoch: epoch, id: clientv3.LeaseID(epoch.ID())}
	record, err := json.Marshal(m.o.Gateway)
	if err != nil {
		return err
	}
	for {
		number, registered, err := m.chooseNumber(ctx, l.id)
		if err != nil {
			return err
		}
		if !registered {
			key, text := gatewayPrefix+strconv.Itoa(int(number)), strconv.Itoa(int(number))
			resp, err := m.etcd.Txn(ctx).If(absent(key), absent(restoreKey)).
				Then(clientv3.OpPut(key, string(record), clientv3.WithLease(l.id)), clientv3.OpPut(lastKey, text)).Commit()
			if err != nil {
				return err
			}
			registered = resp.Succeeded
		}
		if registered {
			l.ctx, l.end = context.WithCancelCause(context.Background())
			m.number.Store(number)
			m.lease.Store(l)
			return nil
		}
		if restore, err := FindRestore(ctx, m.etcd); restore != nil || err != nil {
			return errors.Join(ErrRestoring, err)
		}
	}
}

// chooseNumber returns the number that is registered under a lease, or else a free one.
func (m *Member) chooseNumber(ctx context.Context, lease clientv3.LeaseID) (number uint32, registered bool, err error) {
	gateways, err := m.Gateways(ctx)
	if err != nil {
		return 0, false, err
	}
	if i := slices.IndexFunc(gateways, func(g Gateway) bool { return g.lease == lease }); i >= 0 {
		return gateways[i].Number, true, nil
	}
	number, err = m.freeNumber(ctx, gateways)
	return number, false, err
}

// freeNumber returns the number that the member had before, or the next free one after the one assigned last: the longer a number
// is not reused, the smaller is the risk that a client kills a connection by an id from a gateway that is gone.
func (m *Member) freeNumber(ctx context.Context, gateways []Gateway) (uint32, error) {
	taken := make(map[uint32]bool, len(gateways))
	for _, g := range gateways {
		taken[g.Number] = true
	}
	if had := m.Number(); had != 0 && !taken[had] {
		return had, nil
	}
	resp, err := m.etcd.Get(ctx, lastKey)
	if err != nil {
		return 0, err
	}
	last := 0
	if len(resp.Kvs) > 0 {
		if last, err = strconv.Atoi(string(resp.Kvs[0].Value)); err != nil {
			return 0, fmt.Errorf("%s: %w", lastKey, err)
		}
	}
	for i := range NumberMax {
		number := uint32(i + 1)
		if i < signedNumberMax {
			number = uint32((last+i)%signedNumberMax) + 1
		}
		if !taken[number] {
			return number, nil
		}
	}
	return 0, fmt.Errorf("limit of %d gateways reached", NumberMax)
}

// absent is the condition that a key does not exist.
func absent(key string) clientv3.Cmp { return clientv3.Compare(clientv3.CreateRevision(key), "=", 0) }
