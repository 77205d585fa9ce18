package sim

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage/kvclient"
)

// TestClockSetBack sets the placement driver's clock back by an hour while two clients hold locks. The lock of the one that dies
// expires after about its TTL. The other one keeps its lock for longer than that, and commits.
func TestClockSetBack(t *testing.T) {
	runSeed(t, 1, func(w *raftsim.World) (err error) {
		c, err := newCluster(w, size{machines: 1, joined: 1, replicas: 1})
		if err != nil {
			return err
		}
		wl := newWorkload(c)
		defer func() { err = errors.Join(err, c.Close(), wl.quit()) }()
		wl.task(func() { w.Fail(wl.outliveClockStep()) })
		return w.Run("the clients", 5*time.Minute, wl.done)
	})
}

// pessimisticTTL is that of a pessimistic lock of kvclient.
const pessimisticTTL = 20 * time.Second

func (wl *workload) outliveClockStep() error {
	ctx, w := context.Background(), wl.c.w
	dying, live, rival := wl.client("dying", nil, -1), wl.client("live", nil, -1), wl.client("rival", nil, -1)
	held, err := lockKey(ctx, live, "live")
	if err != nil {
		return err
	}
	defer held.Rollback()
	if _, err := lockKey(ctx, dying, "dying"); err != nil {
		return err
	}
	dying.dead = true
	wl.c.links.skew -= time.Hour
	began := w.Now()
	// obtains reports whether the rival gets a lock within some time of the step.
	obtains := func(key string, within time.Duration) bool {
		for w.Now() < began+within {
			if txn, err := lockKey(ctx, rival, key); err == nil {
				txn.Rollback()
				return true
			}
			wl.tasks.Sleep(ctx, 100*time.Millisecond)
		}
		return false
	}
	if !obtains("dying", pessimisticTTL*11/10) || w.Now()-began < pessimisticTTL {
		return fmt.Errorf("the wait for the lock of a dead client ends after %v, want about %v", w.Now()-began, pessimisticTTL)
	}
	if obtains("live", 3*pessimisticTTL) {
		return errors.New("the lock of a live client has expired")
	}
	return errors.Join(held.Set([]byte("live"), []byte("v")), held.Commit(ctx))
}

// inheritLockAfterClockStep locks a key whose holder has died just before the clock was set back.
func (wl *workload) inheritLockAfterClockStep() error {
	lock := func(cl *client) (txn *kvclient.Txn, err error) {
		for until := wl.c.w.Now() + 2*pessimisticTTL; ; {
			if txn, err = lockKey(context.Background(), cl, "inherited"); err == nil || wl.c.w.Now() > until {
				return txn, err
			}
			if err := cl.sleep(context.Background(), 100*time.Millisecond); err != nil {
				return nil, err
			}
		}
	}
	dying, heir := wl.client("dying", nil, -1), wl.client("heir", nil, -1)
	if _, err := lock(dying); err != nil {
		return err
	}
	dying.dead = true
	wl.c.links.skew -= time.Hour
	txn, err := lock(heir)
	if err != nil {
		return fmt.Errorf("the lock of a dead client has not expired: %w", err)
	}
	txn.Rollback()
	return nil
}

// lockKey begins a transaction that has locked a key.
func lockKey(ctx context.Context, cl *client, key string) (*kvclient.Txn, error) {
	txn, err := cl.BeginPessimistic(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := get(ctx, txn, key, true, false); err != nil {
		txn.Rollback()
		return nil, err
	}
	return txn, nil
}
