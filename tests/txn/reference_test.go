package txn

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

func reference(parent string) kvclient.Reference {
	return kvclient.Reference{Child: []byte("child/" + parent + "/"), Parent: []byte("parent/" + parent), Exact: true}
}

// TestReferenceSkew checks that write skew cannot break a foreign key: of two concurrent transactions, one adding a child and one
// deleting its parent, the second to commit fails. Two transactions that add children do not conflict.
func TestReferenceSkew(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	require.NoError(t, c.Split(ctx, keys("parent/")))
	put(t, c, "parent/p", "1")
	for _, childFirst := range []bool{true, false} {
		adds, alsoAdds, removes := begin(t, c), begin(t, c), begin(t, c)
		require.NoError(t, adds.Set([]byte("child/p/1"), []byte("1")))
		require.NoError(t, alsoAdds.Set([]byte("child/p/2"), []byte("1")))
		require.NoError(t, removes.Delete([]byte("parent/p")))
		for _, txn := range []*kvclient.Txn{adds, alsoAdds, removes} {
			txn.Internal().KeepReference(reference("p"))
		}
		order := []*kvclient.Txn{adds, alsoAdds, removes}
		if !childFirst {
			order = []*kvclient.Txn{removes, adds, alsoAdds}
		}
		var conflict *kvclient.WriteConflictError
		require.NoError(t, order[0].Commit(ctx))
		if childFirst {
			require.NoError(t, order[1].Commit(ctx), "inserts of children must not conflict")
		} else {
			require.ErrorAs(t, order[1].Commit(ctx), &conflict)
		}
		require.ErrorAs(t, order[2].Commit(ctx), &conflict)

		both := begin(t, c) // the check includes the transaction's own writes
		for _, key := range []string{"child/p/1", "child/p/2", "parent/p"} {
			require.NoError(t, both.Delete([]byte(key)))
		}
		both.Internal().KeepReference(reference("p"))
		require.NoError(t, both.Commit(ctx))
		put(t, c, "parent/p", "1")
	}
}

// A transaction is not to blame for orphans that exist without its writes. It may have kept their reference for a write that it has
// rolled back.
func TestReferenceWithEarlierOrphans(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	put(t, c, "child/p/2", "1")
	put(t, c, "child/p/4", "1")
	writes := map[string]bool{"other": true, "child/p/4": true, "child/p/1": false, "child/p/3": false, "child/p/5": false}
	for key, allowed := range writes {
		txn := begin(t, c)
		require.NoError(t, txn.Set([]byte(key), []byte("2")))
		txn.Internal().KeepReference(reference("p"))
		var conflict *kvclient.WriteConflictError
		if err := txn.Commit(ctx); allowed {
			require.NoError(t, err, key)
		} else {
			require.ErrorAs(t, err, &conflict, key)
			require.Equal(t, key, string(conflict.Conflict.Key))
		}
	}
}

// A reader that pushes the primary lock past the commit timestamp hides that lock from the check of the references. The commit must
// not take the deleted child for an orphan.
func TestReferenceCheckAfterPush(t *testing.T) {
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	put(t, c, "parent/p", "1")
	put(t, c, "child/p/1", "1")
	txn := begin(t, c)
	require.NoError(t, txn.Delete([]byte("child/p/1")))
	require.NoError(t, txn.Delete([]byte("parent/p")))
	txn.Internal().KeepReference(reference("p"))
	var calls atomic.Int32
	// The fence runs before the prewrite, and whenever the commit has a new timestamp.
	txn.Internal().SetFence(func(context.Context) (uint64, error) {
		if calls.Add(1) <= 3 {
			assert.Len(t, scan(t, begin(t, c), "child/", "child0", false), 1)
		}
		return math.MaxUint64, nil
	})
	require.NoError(t, txn.Commit(ctx))
	require.Empty(t, scan(t, begin(t, c), "child/", "parent0", false))
}

// TestReferencesHold adds and removes children and parents at random, in optimistic and pessimistic transactions, while regions
// split. No snapshot may contain a child without its parent.
func TestReferencesHold(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	ctx, c := context.Background(), start(t, 1)
	var wg sync.WaitGroup
	for client := range 6 {
		wg.Add(1)
		go func() {
			defer wg.Done()
			r := rand.New(rand.NewPCG(uint64(client), 1))
			for range 60 {
				changeFamily(t, c, r)
			}
		}()
	}
	for i := range 20 {
		if i%5 == 1 {
			require.NoError(t, c.Split(ctx, keys(fmt.Sprintf("child/%d/", i%4), fmt.Sprintf("parent/%d", i%4))))
		}
		checkFamilies(t, c)
	}
	wg.Wait()
	checkFamilies(t, c)
}

// changeFamily imitates a statement under a foreign key: it makes a change that is valid in its snapshot.
func changeFamily(t require.TestingT, c *kvclient.Client, r *rand.Rand) {
	ctx, parent := context.Background(), fmt.Sprint(r.IntN(4))
	txn := begin(t, c)
	if r.IntN(2) == 0 {
		txn = beginPessimistic(t, c)
	}
	defer txn.Rollback()
	key := []byte("parent/" + parent)
	there, err := txn.Get(ctx, key)
	require.NoError(t, err)
	children := scan(t, txn, "child/"+parent+"/", "child/"+parent+"0", false)
	switch {
	case there == nil:
		require.NoError(t, txn.Set(key, []byte("1")))
	case r.IntN(2) == 0:
		require.NoError(t, txn.Set(fmt.Appendf(nil, "child/%s/%d", parent, r.Uint64()), []byte("1")))
		txn.Internal().KeepReference(reference(parent))
	default:
		require.NoError(t, txn.Delete(key))
		for _, child := range children {
			name, _, _ := strings.Cut(child, "=")
			require.NoError(t, txn.Delete([]byte(name)))
		}
		txn.Internal().KeepReference(reference(parent))
	}
	err = txn.Commit(ctx)
	var (
		conflict *kvclient.WriteConflictError
		locked   *kvclient.LockTimeoutError
	)
	if err != nil && !errors.As(err, &conflict) && !errors.As(err, &locked) && !errors.Is(err, kvclient.ErrRolledBack) {
		require.NoError(t, err)
	}
}

func checkFamilies(t *testing.T, c *kvclient.Client) {
	txn := begin(t, c)
	parents := make(map[string]bool)
	for _, p := range scan(t, txn, "parent/", "parent0", false) {
		name, _, _ := strings.Cut(strings.TrimPrefix(p, "parent/"), "=")
		parents[name] = true
	}
	for _, child := range scan(t, txn, "child/", "child0", false) {
		parent := strings.Split(child, "/")[1]
		require.True(t, parents[parent], "%s has no parent", child)
	}
}
