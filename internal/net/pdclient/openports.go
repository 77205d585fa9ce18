package pdclient

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/internal/clock"
)

// OpenProcesses is the etcd prefix under which the processes that admit everybody without having been told to have their names.
// An upgrade cannot be finalized while there is one.
const OpenProcesses = "/scree/open/"

const (
	// openTTL is for how many seconds such a record outlives a process that was killed.
	openTTL = 10
	// openRetry is the pause before a lost record is written again, and bounds its removal.
	openRetry = time.Second
)

// AnnounceOpen keeps a record below OpenProcesses until withdraw is called, which must be before Close.
func (c *Client) AnnounceOpen(name string) (withdraw func()) {
	ctx, cancel := context.WithCancel(c.running)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			err := c.keepOpenRecord(ctx, name)
			if clock.Sleep(ctx, openRetry) != nil {
				return
			}
			c.log.Warn("cannot tell the placement driver that this process is open; retrying", "err", err)
		}
	}()
	return func() { cancel(); <-done }
}

// keepOpenRecord returns when ctx is done or the record is lost.
func (c *Client) keepOpenRecord(ctx context.Context, name string) (err error) {
	etcd, err := c.SharedEtcd()
	if err != nil {
		return err
	}
	lease, err := etcd.Grant(ctx, openTTL)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), openRetry)
		defer cancel()
		_, revoking := etcd.Revoke(ctx, lease.ID)
		err = errors.Join(err, revoking)
	}()
	if _, err := etcd.Put(ctx, fmt.Sprintf("%s%x", OpenProcesses, lease.ID), name, clientv3.WithLease(lease.ID)); err != nil {
		return err
	}
	renewals, err := etcd.KeepAlive(ctx, lease.ID)
	if err != nil {
		return err
	}
	for range renewals { // closed at the end
	}
	return errors.New("the lease has expired")
}
