package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/scree-db/scree/storage/kvclient"
)

const families = 3

// family changes a random parent key or its children. kvclient.Reference must ensure that no child exists without its parent.
func (wl *workload) family(cl *client, rng *rand.Rand) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	open := cl.Begin
	if rng.IntN(3) == 0 {
		open = cl.BeginPessimistic
	}
	txn, err := open(ctx)
	if err != nil {
		return
	}
	defer txn.Rollback()
	i := rng.IntN(families)
	err = changeFamily(ctx, txn, i, rng)
	wl.c.w.Note("%s: family %d: %v", cl.name, i, err)
	if orphan := (*orphanError)(nil); errors.As(err, &orphan) {
		wl.c.w.Fail(err)
	}
}

// orphanError reports a child without its parent in a snapshot.
type orphanError struct{ child string }

func (e *orphanError) Error() string { return e.child + " has no parent" }

// changeFamily inserts the parent, adds a child, or deletes the parent with all children that the transaction sees.
func changeFamily(ctx context.Context, txn *kvclient.Txn, i int, rng *rand.Rand) error {
	parent, children := fmt.Appendf(nil, "parent%02d", i), fmt.Appendf(nil, "child%02d/", i)
	there, err := txn.Get(ctx, parent)
	if err == nil && rng.IntN(2) == 0 {
		_, err = txn.Internal().Guard(ctx, [][]byte{parent}, time.Second)
	}
	if err != nil {
		return err
	}
	var all [][]byte
	err = txn.Snapshot().ScanPrefixes(ctx, [][]byte{children}, func(_, key, _ []byte) bool {
		all = append(all, append([]byte{}, key...))
		return true
	})
	switch {
	case err != nil:
		return err
	case there == nil && len(all) > 0:
		return &orphanError{string(all[0])}
	case there == nil:
		err = txn.Set(parent, []byte("p"))
	case rng.IntN(3) > 0:
		err = txn.Set(fmt.Appendf(children, "%d", rng.Uint32()), []byte("c"))
	default:
		err = txn.Delete(parent)
		for _, child := range all {
			err = errors.Join(err, txn.Delete(child))
		}
	}
	if err != nil {
		return err
	}
	txn.Internal().KeepReference(kvclient.Reference{Child: fmt.Appendf(nil, "child%02d/", i), Parent: parent, Exact: true})
	return txn.Commit(ctx)
}
