package coordination

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Restore is the record of a backup that is being written into the cluster. While it is there no gateway joins.
type Restore struct {
	ClusterID uint64 `json:"cluster_id"` // of the backup
	Backup    uint64 `json:"backup"`     // its timestamp
	TS        uint64 `json:"ts"`         // what it is written at
	// Closes: the schema is closed before anything is written. Releases up to commit bcf81b7 do not do so.
	Closes bool `json:"closes,omitempty"`
}

// ErrRestoring is what a gateway meets that starts too early.
var ErrRestoring = errors.New("a backup is being restored, or was not restored to its end: wait, or run scree restore again")

// ErrRestoreRuns is what a restore meets that begins beside another one.
var ErrRestoreRuns = errors.New("another scree restore is at work: wait for its end. If it has died it is forgotten within some seconds")

// restorerTime is for how long a restore may be out of touch with the placement driver.
const restorerTime = 10 * time.Second

// HoldRestore keeps other restores away until release. The context that it returns ends when that is no longer sure.
func HoldRestore(ctx context.Context, etcd *clientv3.Client) (_ context.Context, release func(), err error) {
	grant, err := etcd.Grant(ctx, int64(restorerTime.Seconds()))
	if err != nil {
		return nil, nil, err
	}
	revoke := func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveMax)
		defer cancel()
		_, _ = etcd.Revoke(ctx, grant.ID) // else it expires
	}
	resp, err := etcd.Txn(ctx).If(absent(restorerKey)).Then(clientv3.OpPut(restorerKey, "", clientv3.WithLease(grant.ID))).Commit()
	if err == nil && !resp.Succeeded {
		err = ErrRestoreRuns
	}
	if err != nil {
		revoke()
		return nil, nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	alive, err := etcd.KeepAlive(ctx, grant.ID)
	if err != nil {
		cancel(err)
		revoke()
		return nil, nil, err
	}
	go func() {
		for range alive {
			continue // until the lease has expired, or ctx has ended
		}
		cancel(errors.New("placement driver unreachable: run scree restore again"))
	}()
	return ctx, func() { cancel(nil); revoke() }, nil
}

// FindRestore returns the restore under way, nil if there is none.
func FindRestore(ctx context.Context, etcd *clientv3.Client) (*Restore, error) {
	resp, err := etcd.Get(ctx, restoreKey)
	if err != nil || len(resp.Kvs) == 0 {
		return nil, err
	}
	r := new(Restore)
	if err := json.Unmarshal(resp.Kvs[0].Value, r); err != nil {
		return nil, fmt.Errorf("%s: %w", restoreKey, err)
	}
	return r, nil
}

// BeginRestore keeps gateways away until EndRestore, if there is none and no other restore has begun.
func BeginRestore(ctx context.Context, etcd *clientv3.Client, r Restore) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	noGateway := clientv3.Compare(clientv3.CreateRevision(gatewayPrefix).WithPrefix(), "=", 0)
	resp, err := etcd.Txn(ctx).If(absent(restoreKey), noGateway).Then(clientv3.OpPut(restoreKey, string(text))).Commit()
	if err == nil && !resp.Succeeded {
		err = errors.New("a gateway is running: restore before the first one starts")
	}
	return err
}

// EndRestore sets the global variables of the backup, and lets gateways join.
func EndRestore(ctx context.Context, etcd *clientv3.Client, variables map[string]string) error {
	ops := []clientv3.Op{clientv3.OpDelete(restoreKey)}
	for name, value := range variables {
		ops = append(ops, clientv3.OpPut(variableKey(name), value))
	}
	for len(ops) > opsMax { // the first one comes last
		if _, err := etcd.Txn(ctx).Then(ops[len(ops)-opsMax:]...).Commit(); err != nil {
			return err
		}
		ops = ops[:len(ops)-opsMax]
	}
	_, err := etcd.Txn(ctx).Then(ops...).Commit()
	return err
}

// Variables reads the stored variables.
func Variables(ctx context.Context, etcd *clientv3.Client) (map[string]string, error) {
	resp, err := etcd.Get(ctx, variablePrefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	out := make(map[string]string, len(resp.Kvs))
	for _, kv := range resp.Kvs {
		if name, err := url.PathUnescape(strings.TrimPrefix(string(kv.Key), variablePrefix)); err == nil { // else it is not a variable of ours
			out[name] = string(kv.Value)
		}
	}
	return out, nil
}
