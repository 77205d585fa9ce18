package txn

// Transactions that spill after a few keys are compared with a map, also while their files fail.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/storage/kvclient"
)

// faultyFS is a file system in memory whose operation number failAt fails. A read then may also return wrong bytes instead.
type faultyFS struct {
	spill.MemFS
	operations, failAt atomic.Int64
	memory             *executor.Memory
}

var errDisk = errors.New("injected disk failure")

func (f *faultyFS) fault() error {
	if f.operations.Add(1) == f.failAt.Load() {
		return errDisk
	}
	return nil
}

func (f *faultyFS) Create(name string) (io.WriteCloser, error) {
	if err := f.fault(); err != nil {
		return nil, err
	}
	return f.MemFS.Create(name)
}

func (f *faultyFS) Open(name string) (io.ReadCloser, error) {
	r, err := f.MemFS.Open(name)
	if err != nil {
		return nil, err
	}
	return faultyReader{r, f}, nil
}

type faultyReader struct {
	io.ReadCloser
	fs *faultyFS
}

func (r faultyReader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := r.ReadCloser.(io.ReaderAt).ReadAt(p, offset)
	switch failed := r.fs.fault(); {
	case failed == nil:
	case offset%2 == 0:
		return 0, failed
	default:
		p[len(p)/2] ^= 1
	}
	return n, err
}

// requireEmpty waits for the background work of the last transaction.
func (f *faultyFS) requireEmpty(t *testing.T) {
	t.Helper()
	require.Eventually(t, func() bool { return f.Len() == 0 && f.memory.Used() == 0 }, time.Minute, time.Millisecond)
}

func connectSpilling(t *testing.T, cluster *node.Cluster) (*kvclient.Client, *faultyFS) {
	fs := &faultyFS{memory: executor.NewMemory(0)}
	fs.WriteErr = func(int) error { return fs.fault() }
	c := kvclient.New(cluster.Placement(), cluster.Dialer(), kvclient.Options{
		TxnBytesMax: 1000, SpillBytes: 3000, Spill: transaction.NewSpillSpace(spill.NewDir(fs, "memory", 0), fs.memory),
	})
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	return c, fs
}

func requireNoLocks(t *testing.T, c *kvclient.Client, prefix string) {
	t.Helper()
	locks, err := c.Locks(t.Context(), kvclient.KeyRange{Start: []byte(prefix), End: []byte(prefix + "~")}, math.MaxUint64, 10)
	require.NoError(t, err)
	require.Empty(t, locks)
}

// spillModel is a transaction and what it should show. Its steps return the transaction's errors, and assert everything else.
type spillModel struct {
	t           *testing.T
	rand        *rand.Rand
	txn         *kvclient.Txn
	pessimistic bool
	prefix      string
	stored      map[string]string
	log         [][2]string // the writes that are in effect; an empty value is a deletion
	savepoints  [][2]int    // of the transaction, and of log
}

const modelKeys = 300

func (m *spillModel) key() string { return fmt.Sprintf("%s%03d", m.prefix, m.rand.IntN(modelKeys)) }

func (m *spillModel) writes(from int) map[string]string {
	writes := map[string]string{}
	for _, w := range m.log[from:] {
		writes[w[0]] = w[1]
	}
	return writes
}

func (m *spillModel) visible() map[string]string {
	all := maps.Clone(m.stored)
	maps.Copy(all, m.writes(0))
	maps.DeleteFunc(all, func(_, val string) bool { return val == "" })
	return all
}

func pairsIn(pairs map[string]string, start, end string, reverse bool) (out []string) {
	for _, key := range slices.Sorted(maps.Keys(pairs)) {
		if key >= start && key < end {
			out = append(out, key+"="+pairs[key])
		}
	}
	if reverse {
		slices.Reverse(out)
	}
	return out
}

func (m *spillModel) step(ctx context.Context) error {
	switch n := m.rand.IntN(100); {
	case n < 70:
		return m.write()
	case n < 78:
		return m.txn.Lock(ctx, keys(m.key(), m.key()), time.Minute)
	case n < 80:
		return m.txn.LockReadShared(ctx, keys(m.key()), time.Minute)
	case n < 88:
		key := m.key()
		val, err := m.txn.Get(ctx, []byte(key))
		if err == nil {
			require.Equal(m.t, m.visible()[key], string(val), key)
		}
		return err
	case n < 93:
		return m.checkRange(ctx)
	case n < 97 || len(m.savepoints) == 0:
		m.savepoints = append(m.savepoints, [2]int{m.txn.Savepoint(), len(m.log)})
		return nil
	}
	return m.rollBackTo(m.rand.IntN(len(m.savepoints)))
}

func (m *spillModel) write() (err error) {
	key, val := m.key(), strings.Repeat(fmt.Sprint(m.rand.IntN(1000)), 1+m.rand.IntN(20))
	switch n := m.rand.IntN(4); {
	case n == 0:
		val, err = "", m.txn.Delete([]byte(key))
	case n == 1 && m.writes(0)[key] != "":
		if err = m.txn.Insert([]byte(key), []byte(val)); m.txn.Internal().Err() == nil {
			require.ErrorAs(m.t, err, new(*kvclient.KeyExistsError))
		}
		return m.txn.Internal().Err()
	case n == 1 && m.visible()[key] == "":
		if err = m.txn.Insert([]byte(key), []byte(val)); err == nil && m.pessimistic {
			err = m.txn.Lock(m.t.Context(), keys(key), time.Minute)
		}
	default:
		err = m.txn.Set([]byte(key), []byte(val))
	}
	m.log = append(m.log, [2]string{key, val})
	return err
}

func (m *spillModel) rollBackTo(at int) error {
	savepoint, logged := m.savepoints[at][0], m.savepoints[at][1]
	written := map[string]bool{}
	for _, key := range m.txn.Internal().WrittenSince(savepoint) {
		written[string(key)] = true
	}
	if m.txn.RollbackTo(savepoint); m.txn.Internal().Err() != nil {
		return m.txn.Internal().Err()
	}
	require.Equal(m.t, slices.Sorted(maps.Keys(m.writes(logged))), slices.Sorted(maps.Keys(written)))
	require.Equal(m.t, savepoint, m.txn.Savepoint())
	m.log, m.savepoints = m.log[:logged], m.savepoints[:at+1]
	return nil
}

// checkRange compares Writes and Scan. Beside the scan, writes elsewhere make the transaction spill and merge, and are undone.
func (m *spillModel) checkRange(ctx context.Context) error {
	start, end, reverse := m.key(), m.key(), m.rand.IntN(2) == 0
	start, end = min(start, end), max(start, end)+"!"
	r, writes := kvclient.KeyRange{Start: []byte(start), End: []byte(end)}, m.txn.Internal().Writes
	if reverse {
		writes = m.txn.Internal().WritesBackward
	}
	var got []string
	for key, val := range writes(r) {
		got = append(got, string(key)+"="+string(val))
	}
	count := m.txn.Internal().CountWrites(r)
	if err := m.txn.Internal().Err(); err != nil {
		return err
	}
	require.Equal(m.t, pairsIn(m.writes(0), start, end, reverse), got)
	require.GreaterOrEqual(m.t, count, len(got))

	it := m.txn.Scan(ctx, r, reverse)
	defer it.Close()
	want := pairsIn(m.visible(), start, end, reverse)
	for i := 0; ; i++ {
		key, val, ok, err := it.Next()
		if err != nil {
			return err
		}
		if require.Equal(m.t, i < len(want), ok); !ok {
			return nil
		}
		require.Equal(m.t, want[i], string(key)+"="+string(val))
		if i == 1 {
			savepoint := m.txn.Savepoint()
			for range 30 {
				err = errors.Join(err, m.txn.Set([]byte(m.key()), []byte("undone")))
			}
			if m.txn.RollbackTo(savepoint); err != nil {
				return err
			}
		}
	}
}

func TestSpilledTransactionsMatchModel(t *testing.T) {
	t.Parallel()
	cluster := startCluster(t, 1)
	plain := connect(t, cluster)
	c, fs := connectSpilling(t, cluster)
	failures := 0
	for seed := range 60 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := &spillModel{t: t, rand: rand.New(rand.NewPCG(uint64(seed), 0)), prefix: fmt.Sprintf("s%02d/", seed)}
			m.stored = map[string]string{}
			var pairs []string
			for range modelKeys / 2 {
				key := m.key()
				m.stored[key], pairs = "stored", append(pairs, key, "stored")
			}
			put(t, plain, pairs...)
			require.NoError(t, plain.Split(t.Context(), keys(m.key())))
			if m.run(c, fs, seed) {
				failures++
			}
			fs.requireEmpty(t)
			require.Equal(t, pairsIn(m.stored, "", "~", false), scan(t, begin(t, plain), m.prefix, m.prefix+"~", false))
		})
	}
	require.Greater(t, failures, 15)
}

// run runs one transaction, and updates stored if it commits. It reports whether a file has failed.
func (m *spillModel) run(c *kvclient.Client, fs *faultyFS, seed int) (failed bool) {
	t, ctx := m.t, m.t.Context()
	start := c.Begin
	if m.pessimistic = seed%2 == 0; m.pessimistic {
		start = c.BeginPessimistic
	}
	var err error
	m.txn, err = start(ctx)
	require.NoError(t, err)
	if seed%5 == 0 {
		m.txn.SetSerializable()
	}
	fs.failAt.Store(0)
	if seed%3 == 1 {
		fs.failAt.Store(fs.operations.Load() + 1 + m.rand.Int64N(1000))
	}
	for i := 0; i < 600 && err == nil; i++ {
		err = m.step(ctx)
	}
	if err != nil {
		require.ErrorAs(t, err, new(*kvclient.SpillError))
		_, err = m.txn.Get(ctx, []byte(m.key()))
		require.ErrorAs(t, err, new(*kvclient.SpillError), "the failure is final")
		require.ErrorAs(t, m.txn.Commit(ctx), new(*kvclient.SpillError))
		fs.requireEmpty(t)
		requireNoLocks(t, c, m.prefix)
		return true
	}
	require.True(t, m.txn.Internal().Spilled())
	fs.failAt.Store(0)
	if seed%7 == 0 {
		m.txn.Rollback()
	} else {
		if seed%3 == 2 {
			fs.failAt.Store(fs.operations.Load() + 1 + m.rand.Int64N(60))
		}
		if err = m.txn.Commit(ctx); err == nil {
			m.stored = m.visible()
		} else {
			require.ErrorAs(t, err, new(*kvclient.SpillError))
		}
	}
	if fs.requireEmpty(t); err != nil || fs.failAt.Load() == 0 {
		requireNoLocks(t, c, m.prefix)
	}
	return err != nil
}

func numbered(format string, n int) (out [][]byte) {
	for i := range n {
		out = append(out, fmt.Appendf(nil, format, i))
	}
	return out
}

// fill makes txn spill all that it has.
func fill(t *testing.T, txn *kvclient.Txn, prefix string) {
	for _, key := range numbered(prefix+"%03d", 300) {
		require.NoError(t, txn.Set(key, []byte("filler")))
	}
	require.True(t, txn.Internal().Spilled())
}

// A commit that fails in a middle chunk leaves neither writes nor locks, before that chunk or after it.
func TestSpilledCommitFails(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c, fs := connectSpilling(t, startCluster(t, 1))
	put(t, c, "k150x", "stored")
	txn, err := c.BeginPessimistic(ctx)
	require.NoError(t, err)
	require.NoError(t, txn.Insert([]byte("k150x"), []byte("duplicate")))
	require.NoError(t, txn.Lock(ctx, keys("k200"), time.Minute))
	require.NoError(t, txn.Lock(ctx, numbered("k%03d", 300), time.Minute))
	fill(t, txn, "k")
	require.ErrorAs(t, txn.Commit(ctx), new(*kvclient.KeyExistsError))
	fs.requireEmpty(t)
	val, err := txn.Get(ctx, []byte("k150x"))
	require.NoError(t, err)
	require.Equal(t, "duplicate", string(val), "the value for the error message")
	requireNoLocks(t, c, "k")
	require.Equal(t, []string{"k150x=stored"}, scan(t, begin(t, c), "k", "l", false))
}

// References, removals and guards work from files as they do from memory.
func TestSpilledReferences(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c, fs := connectSpilling(t, startCluster(t, 1))
	put(t, c, "parent/p", "1", "parent/q", "1", "parent/r", "1")
	txn, err := c.BeginPessimistic(ctx)
	require.NoError(t, err)
	_, err = txn.Internal().Guard(ctx, keys("parent/q", "parent/r"), time.Minute)
	require.NoError(t, err)
	require.NoError(t, txn.Delete([]byte("parent/p")))
	removal := reference("p")
	removal.Removes = true
	txn.Internal().KeepReference(removal)
	fill(t, txn, "other")
	put(t, c, "child/p/1", "1")
	require.ErrorAs(t, txn.Internal().ConfirmRemovals(ctx), new(*kvclient.WriteConflictError))
	require.NoError(t, txn.Internal().ConfirmRemovals(ctx), "removals are checked once")
	require.ErrorAs(t, txn.Commit(ctx), new(*kvclient.WriteConflictError))
	fs.requireEmpty(t)
	requireNoLocks(t, c, "")
	require.Equal(t, "1", get(t, c, "parent/p"))
}

// A spilled transaction fails if the index of its files gets no memory.
func TestSpillIndexIsCharged(t *testing.T) {
	t.Parallel()
	c, fs := connectSpilling(t, startCluster(t, 1))
	fs.memory.SetLimit(2000)
	txn := begin(t, c)
	var err error
	for _, key := range numbered("k%03d", 1000) {
		err = txn.Set(key, []byte("v"))
	}
	require.ErrorAs(t, err, new(*kvclient.SpillError))
	txn.Rollback()
	fs.requireEmpty(t)
}

// Transactions that would each fit in memory spill while there are many, and not after these have ended.
func TestManyTransactionsSpillEarly(t *testing.T) {
	t.Parallel()
	c, _ := connectSpilling(t, startCluster(t, 1))
	for round := range 3 {
		var txns []*kvclient.Txn
		for i := range 8 {
			txn := begin(t, c)
			for _, key := range numbered(fmt.Sprint(round, i, "%d"), 18) {
				require.NoError(t, txn.Set(key, []byte("v")))
			}
			txns = append(txns, txn)
		}
		require.False(t, txns[0].Internal().Spilled())
		require.True(t, txns[7].Internal().Spilled())
		for _, txn := range txns {
			if round == 0 {
				require.NoError(t, txn.Commit(t.Context()))
			}
			txn.Rollback()
		}
	}
}

func TestKeySet(t *testing.T) {
	t.Parallel()
	c, fs := connectSpilling(t, startCluster(t, 1))
	txn := begin(t, c)
	defer txn.Rollback()
	set, want := txn.Internal().NewKeySet(), numbered("k%03d", 500)
	for round := range 2 {
		for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(len(want)) {
			found, err := set.Contains(want[i])
			require.NoError(t, err)
			require.Equal(t, round == 1, found)
			set.Add(want[i])
		}
	}
	var got [][]byte
	require.NoError(t, set.Each(func(batch [][]byte) error {
		require.Less(t, len(batch), 50)
		got = append(got, batch...)
		return nil
	}))
	require.Equal(t, want, got)
	set.Clear()
	require.Zero(t, fs.Len())
}
