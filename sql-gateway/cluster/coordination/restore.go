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

// Restore is the marker of a restore in progress. No gateway can join the cluster while etcd has one. An online restore keeps its
// marker in the catalog instead.
type Restore struct {
	ClusterID uint64 `json:"cluster_id"` // the cluster that was backed up
	Backup    uint64 `json:"backup"`     // the backup's timestamp
	TS        uint64 `json:"ts"`         // the timestamp at which the data is written
	// Position identifies the history of the backup, since copies of a cluster share its ID. It is empty without timelines.
	Position string `json:"position,omitempty"`
	// Closes is set if the restore closes the schema (catalog.CloseSchema) before it writes any data. Releases up to commit bcf81b7
	// do not.
	Closes bool `json:"closes,omitempty"`
}

// ErrRestoring is returned to a gateway that starts, or changes the schema, before a restore has completed.
var ErrRestoring = errors.New("a backup is being restored, or was not restored to its end: wait, or run scree restore again")

// ErrRestoreRuns means that another restore is running.
var ErrRestoreRuns = errors.New("another scree restore is running: wait for it to finish. " +
	"If it has crashed, its lock expires within seconds")

// restoreLockTTL is how long a restore keeps its lock without contact to the placement driver.
const restoreLockTTL = 10 * time.Second

// HoldRestore acquires the lock that excludes other restores, until release is called. The returned context is cancelled if the
// lock may have been lost.
func HoldRestore(ctx context.Context, etcd *clientv3.Client) (_ context.Context, release func(), err error) {
	grant, err := etcd.Grant(ctx, int64(restoreLockTTL.Seconds()))
	if err != nil {
		return nil, nil, err
	}
	revoke := func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveMax)
		defer cancel()
		_, _ = etcd.Revoke(ctx, grant.ID) // on failure, the lease expires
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
			continue // until the lease expires or ctx is done
		}
		cancel(errors.New("this restore has lost its lock at the placement driver: run scree restore again, unless another run has " +
			"succeeded since"))
	}()
	return ctx, func() { cancel(nil); revoke() }, nil
}

// FindRestore returns the marker of the restore in progress, or nil.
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

// BeginRestore stores the marker, which keeps gateways from joining until EndRestore. It fails if a gateway is running or a marker
// exists.
func BeginRestore(ctx context.Context, etcd *clientv3.Client, r Restore) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	noGateway := clientv3.Compare(clientv3.CreateRevision(gatewaysStart).WithRange(gatewaysEnd), "=", 0)
	resp, err := etcd.Txn(ctx).If(absent(restoreKey), noGateway).Then(clientv3.OpPut(restoreKey, string(text))).Commit()
	if err == nil && !resp.Succeeded {
		err = errors.New("a gateway has just started: run scree restore again")
	}
	return err
}

// EndRestore stores the backup's global variables and deletes the marker, so that gateways can join.
func EndRestore(ctx context.Context, etcd *clientv3.Client, variables map[string]string) error {
	ops := []clientv3.Op{clientv3.OpDelete(restoreKey)}
	for name, value := range variables {
		ops = append(ops, clientv3.OpPut(variableKey(name), value))
	}
	for len(ops) > opsMax { // from the end, so that the marker is deleted last
		if _, err := etcd.Txn(ctx).Then(ops[len(ops)-opsMax:]...).Commit(); err != nil {
			return err
		}
		ops = ops[:len(ops)-opsMax]
	}
	_, err := etcd.Txn(ctx).Then(ops...).Commit()
	return err
}

// Variables returns the stored global variables.
func Variables(ctx context.Context, etcd *clientv3.Client) (map[string]string, error) {
	resp, err := etcd.Get(ctx, variablePrefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	out := make(map[string]string, len(resp.Kvs))
	for _, kv := range resp.Kvs {
		// A key that does not unescape is not a variable.
		if name, err := url.PathUnescape(strings.TrimPrefix(string(kv.Key), variablePrefix)); err == nil {
			out[name] = string(kv.Value)
		}
	}
	return out, nil
}
