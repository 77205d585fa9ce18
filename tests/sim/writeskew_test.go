package sim

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/scree-db/scree/storage/kvclient"
)

// onCall runs the classic write-skew workload: at least one of two doctors must be on call. A doctor leaves only after reading that
// the other is present, with both keys locked. Without the shared lock on the other doctor's key, both could leave at once.
func (wl *workload) onCall(cl *client, rng *rand.Rand) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	txn, err := cl.BeginPessimistic(ctx)
	if err != nil {
		return
	}
	defer txn.Rollback()
	err = wl.changeShift(ctx, txn, rng)
	wl.c.w.Note("%s: on call: %v", cl.name, err)
	if errors.Is(err, errWriteSkew) {
		wl.c.w.Fail(err)
	}
}

var errWriteSkew = errors.New("write skew: no doctor is on call")

// changeShift makes one doctor leave if both are present, and otherwise brings the absent one back.
func (wl *workload) changeShift(ctx context.Context, txn *kvclient.Txn, rng *rand.Rand) error {
	both, away := [2]string{"duty/a", "duty/b"}, [2]bool{}
	for i, key := range both {
		val, err := get(ctx, txn, key, true, true)
		if err != nil {
			return err
		}
		away[i] = string(val) == "away"
	}
	who, now := rng.IntN(2), "away"
	switch {
	case away[0] && away[1]: // unless a lock was lost between the two reads, which Commit detects
		if err := errors.Join(txn.Set([]byte("duty/none"), []byte("seen")), txn.Commit(ctx)); err != nil {
			return err
		}
		return errWriteSkew
	case away[0] || away[1]:
		now = "there"
		if who = 0; away[1] {
			who = 1
		}
	}
	wl.tasks.Sleep(ctx, time.Duration(rng.Int64N(int64(50*time.Millisecond)))) // lets other transactions interleave
	if _, err := get(ctx, txn, both[who], true, false); err != nil {
		return err
	}
	if err := txn.Set([]byte(both[who]), []byte(now)); err != nil {
		return err
	}
	return txn.Commit(ctx)
}
