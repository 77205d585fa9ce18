package liveness

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/internal/feature"
)

// Records stores the expiries of epochs. Its operations are linearizable, and return ErrEnded for an epoch that has ended.
type Records interface {
	// Create begins an epoch. It fails if the ID is in use.
	Create(ctx context.Context, id ID, expiry uint64) error
	// KeepAlive keeps the record for recordTTL from now on.
	KeepAlive(ctx context.Context, id ID) error
	// Extend raises the expiry to at least the given one.
	Extend(ctx context.Context, id ID, expiry uint64) error
	// Announce records, until the epoch ends, that its gateway uses the features of a cluster version.
	Announce(ctx context.Context, id ID, v feature.Version) error
	// Expire ends the epoch if its expiry is below now. Otherwise it returns the expiry.
	Expire(ctx context.Context, id ID, now uint64) (expiry uint64, err error)
}

// InEtcd returns the records in the placement driver's etcd. The ID of an epoch is also that of its etcd lease, so other keys that
// are attached to the lease disappear when the epoch ends.
func InEtcd(etcd *clientv3.Client) Records { return etcdRecords{etcd} }

type etcdRecords struct{ etcd *clientv3.Client }

const (
	// The placement driver reads the keys under both prefixes when it finalizes an upgrade.
	recordPrefix  = "/scree/sql/epoch/"
	versionPrefix = "/scree/sql/uses/" // + cluster version + "/" + ID. Each version has its own key, so the order of requests is free
	// tombstone marks an ended epoch until its lease is revoked, which etcd cannot do on a condition. It sorts after all expiries.
	tombstone = "ended"
)

func recordKey(id ID) string { return recordPrefix + id.String() }

// formatExpiry returns a text that sorts like the number.
func formatExpiry(ts uint64) string { return fmt.Sprintf("%020d", ts) }

// padding is larger than a packet, and than the table in which HTTP/2 remembers headers. Its letter has a Huffman code of 8 bits.
var padding = strings.Repeat("X", 4100)

// padded makes a request fail on a link with a wrong MTU. A gateway behind one can lock rows but not commit them, and must not keep
// its lease.
func padded(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, "scree-padding", padding)
}

func (r etcdRecords) Create(ctx context.Context, id ID, expiry uint64) error {
	grant := &etcdserverpb.LeaseGrantRequest{ID: int64(id), TTL: int64(recordTTL.Seconds())}
	if _, err := clientv3.RetryLeaseClient(r.etcd).LeaseGrant(padded(ctx), grant); err != nil {
		return rpctypes.Error(err)
	}
	_, err := r.etcd.Put(ctx, recordKey(id), formatExpiry(expiry), clientv3.WithLease(clientv3.LeaseID(id)))
	return err
}

func (r etcdRecords) KeepAlive(ctx context.Context, id ID) error {
	_, err := r.etcd.KeepAliveOnce(ctx, clientv3.LeaseID(id))
	return endedIfNotFound(err)
}

func (r etcdRecords) Extend(ctx context.Context, id ID, expiry uint64) error {
	_, err := r.replaceBelow(padded(ctx), id, expiry, formatExpiry(expiry))
	return err
}

func (r etcdRecords) Announce(ctx context.Context, id ID, v feature.Version) error {
	_, err := r.etcd.Put(ctx, versionPrefix+v.String()+"/"+id.String(), "", clientv3.WithLease(clientv3.LeaseID(id)))
	return endedIfNotFound(err)
}

func (r etcdRecords) Expire(ctx context.Context, id ID, now uint64) (uint64, error) {
	if now > 0 {
		return r.replaceBelow(ctx, id, now, tombstone)
	}
	resp, err := r.etcd.Get(ctx, recordKey(id)) // no expiry is below 0, and a read needs no sync
	if err != nil {
		return 0, err
	}
	return r.expiryOf(ctx, id, resp)
}

// replaceBelow replaces a record if its expiry is below limit, and returns the expiry afterwards.
func (r etcdRecords) replaceBelow(ctx context.Context, id ID, limit uint64, value string) (uint64, error) {
	key := recordKey(id)
	put, get := clientv3.OpPut(key, value, clientv3.WithLease(clientv3.LeaseID(id))), clientv3.OpGet(key)
	resp, err := r.etcd.Txn(ctx).If(clientv3.Compare(clientv3.Value(key), "<", formatExpiry(limit))).Then(put, get).Else(get).Commit()
	if err != nil {
		return 0, endedIfNotFound(err)
	}
	return r.expiryOf(ctx, id, (*clientv3.GetResponse)(resp.Responses[len(resp.Responses)-1].GetResponseRange()))
}

// expiryOf decodes a record. Whoever finds a tombstone revokes the lease, because its writer may have died.
func (r etcdRecords) expiryOf(ctx context.Context, id ID, found *clientv3.GetResponse) (uint64, error) {
	if len(found.Kvs) == 0 {
		return 0, ErrEnded
	}
	if value := string(found.Kvs[0].Value); value != tombstone {
		return strconv.ParseUint(value, 10, 64)
	}
	if _, err := r.etcd.Revoke(ctx, clientv3.LeaseID(id)); err != nil {
		return 0, endedIfNotFound(err)
	}
	return 0, ErrEnded
}

func endedIfNotFound(err error) error {
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return ErrEnded
	}
	return err
}
