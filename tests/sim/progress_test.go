package sim

import (
	"context"
	"errors"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage/kvclient"
)

// checkProgress ends the faults of clients, and checks liveness while they go on. Repairs are up to the placement driver.
func (wl *workload) checkProgress(o raftsim.Mischief, write func() (committed func() bool)) error {
	wl.c.calm = true
	return wl.c.CheckProgress(o, write)
}

// writeEverywhere starts a transaction that writes next to each list and account, and so to all of their regions. It deletes absent
// keys, which no reader notices and no dead client has locked.
func (wl *workload) writeEverywhere() (committed func() bool) {
	done := false
	wl.task(func() {
		wl.c.w.Fail(wl.client("progress", nil, -1).Update(context.Background(), func(txn *kvclient.Txn) (err error) {
			for i := range max(lists, accounts) {
				err = errors.Join(err, txn.Delete([]byte(list(i)+"!")), txn.Delete([]byte(account(i)+"!")))
			}
			return err
		}))
		done = true
	})
	return func() bool { return done }
}
