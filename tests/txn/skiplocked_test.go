package txn

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/kvclient"
)

// tryLockProxy counts and disturbs the requests of LockFree, which are sent by one goroutine.
type tryLockProxy struct {
	kvclient.Dialer
	requests  int
	plain     int // ordinary lock requests
	placement kvclient.Placement
	onLoss    func() // if set, the next response is lost, and this is called
}

func connectThroughProxy(t *testing.T) (*kvclient.Client, *tryLockProxy) {
	c := startCluster(t, 1)
	proxy := &tryLockProxy{Dialer: c.Dialer(), placement: c.Placement()}
	client := kvclient.New(c.Placement(), proxy, kvclient.Options{Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	return client, proxy
}

func (p *tryLockProxy) Dial(ctx context.Context, addr string) (kvclient.Store, error) {
	s, err := p.Dialer.Dial(ctx, addr)
	return tryLockStore{s, p}, err
}

type tryLockStore struct {
	kvclient.Store
	p *tryLockProxy
}

func (s tryLockStore) KvPessimisticLock(
	ctx context.Context, req *kvrpcpb.PessimisticLockRequest,
) (*kvrpcpb.PessimisticLockResponse, error) {
	if req.Mutations[0].Op < storage.OpTryLock {
		s.p.plain++
		return s.Store.KvPessimisticLock(ctx, req)
	}
	s.p.requests++
	resp, err := s.Store.KvPessimisticLock(ctx, req)
	if lost := s.p.onLoss; lost != nil {
		s.p.onLoss = nil
		lost()
		return nil, errors.New("connection reset")
	}
	return resp, err
}

// lockFree returns the keys that LockFree has locked.
func lockFree(t *testing.T, txn *kvclient.Txn, n int, list ...string) (out []string) {
	locked, err := txn.Internal().LockFree(t.Context(), keys(list...), n)
	require.NoError(t, err)
	for i, key := range list {
		if locked[i] {
			out = append(out, key)
		}
	}
	return out
}

// Each consumer of a queue needs one request, however many others hold the jobs before its own.
func TestLockFreeTakesOneRequest(t *testing.T) {
	t.Parallel()
	client, proxy := connectThroughProxy(t)
	var jobs []string
	for i := range 100 {
		jobs = append(jobs, fmt.Sprintf("job%02d", i))
	}
	for i := range len(jobs) / 2 {
		require.Equal(t, jobs[2*i:2*i+2], lockFree(t, beginPessimistic(t, client), 2, jobs...))
		require.Equal(t, i+1, proxy.requests)
	}
}

// LockFreeGroups skips many held groups with few requests, and leaves no locks on their other keys.
func TestLockFreeGroups(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	client, proxy := connectThroughProxy(t)
	holder, other := beginPessimistic(t, client), beginPessimistic(t, client)
	var groups [][][]byte
	var held, unused []string
	want := make([]bool, 300)
	for i := range want {
		job, owner := fmt.Sprintf("job%03d", i), fmt.Sprintf("owner%03d", i)
		if groups, want[i] = append(groups, keys(job, owner)), i%100 == 50; !want[i] {
			held, unused = append(held, owner), append(unused, job)
		}
	}
	require.NoError(t, holder.Lock(ctx, keys(held...), kvclient.NoWait))
	require.NoError(t, holder.LockShared(ctx, keys("owner150"), kvclient.NoWait))
	locked, err := beginPessimistic(t, client).Internal().LockFreeGroupsShared(ctx, groups, 10)
	require.NoError(t, err)
	require.Equal(t, want, locked)
	require.Less(t, proxy.plain, 15)
	require.NoError(t, other.Lock(ctx, keys(unused...), kvclient.NoWait))
}

// LockFree locks exactly the first free keys, in any order over several regions.
func TestLockFreeAgainstModel(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), rand.New(rand.NewPCG(1, 2))
	client, _ := connectThroughProxy(t)
	regionsOfTen(t, client)
	for round := range 60 {
		txn, other := beginPessimistic(t, client), beginPessimistic(t, client)
		lock, shares, n, regions := txn.Internal().LockFree, round%3 == 0, 1+r.IntN(8), 1+r.IntN(3)
		if shares {
			lock = txn.Internal().LockFreeShared
		}
		var list, unheld []string
		var want []bool
		for left := n; len(list) < 16; {
			key, free, held := fmt.Sprintf("%d/%d", r.IntN(regions), r.Uint64()), true, true
			switch r.IntN(7) {
			case 0:
				require.NoError(t, other.Lock(ctx, keys(key), kvclient.NoWait))
				free = false
			case 1:
				require.NoError(t, other.LockShared(ctx, keys(key), kvclient.NoWait))
				free = shares
			case 2:
				require.NoError(t, txn.LockShared(ctx, keys(key), kvclient.NoWait))
			case 3:
				put(t, client, key, "changed")
				free, held = false, false
			default:
				held = left > 0
			}
			if list, want = append(list, key), append(want, free && left > 0); free {
				left--
			}
			if !held {
				unheld = append(unheld, key)
			}
		}
		locked, err := lock(ctx, keys(list...), n)
		require.NoError(t, err)
		require.Equal(t, want, locked, "round %d", round)
		require.Equal(t, unheld, lockFree(t, beginPessimistic(t, client), len(list), list...), "round %d", round)
		require.NoError(t, txn.Commit(ctx), "the primary lock is one that was granted")
	}
}

// The lock of a request whose response was lost is released, although the next request gets another key.
func TestLockFreeAfterLostResponse(t *testing.T) {
	t.Parallel()
	client, proxy := connectThroughProxy(t)
	first := beginPessimistic(t, client)
	require.Equal(t, []string{"a"}, lockFree(t, first, 1, "a", "b"))
	proxy.onLoss = func() { require.NoError(t, first.Commit(t.Context())) }
	require.Equal(t, []string{"a"}, lockFree(t, beginPessimistic(t, client), 1, "a", "b"))
	require.Equal(t, []string{"b"}, lockFree(t, beginPessimistic(t, client), 1, "a", "b"))
}

// Expired locks are skipped after one status check if their transaction is alive, and are taken over if it is dead.
func TestLockFreeResolvesExpiredLocks(t *testing.T) {
	t.Parallel()
	client, proxy := connectThroughProxy(t)
	now, err := client.TS(t.Context())
	require.NoError(t, err)
	const second = 1000 << 18
	for _, l := range []struct {
		key, primary string
		startTS, ttl uint64
	}{
		{"a", "a", now - second, 3_600_000}, {"b", "a", now - second, 1}, {"c", "a", now - second, 1}, {"d", "d", now - 2*second, 1},
	} {
		require.NoError(t, client.Do(t.Context(), []byte(l.key), func(st kvclient.Store, rpc *kvrpcpb.Context) (*errorpb.Error, error) {
			resp, err := st.KvPessimisticLock(t.Context(), &kvrpcpb.PessimisticLockRequest{
				Context: rpc, PrimaryLock: []byte(l.primary), StartVersion: l.startTS, ForUpdateTs: l.startTS, LockTtl: l.ttl,
				Mutations: []*kvrpcpb.Mutation{{Op: kvrpcpb.Op_PessimisticLock, Key: []byte(l.key)}},
			})
			require.Empty(t, resp.GetErrors())
			return resp.GetRegionError(), err
		}))
	}
	require.Equal(t, []string{"d"}, lockFree(t, beginPessimistic(t, client), 1, "a", "b", "c", "d", "e"))
	require.Equal(t, 3, proxy.requests, "the store stops at b and d")
}
