package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// fakeSession records which rows are committed together. It blocks the first transaction until resume is closed, and fails the
// commits for which rejects returns true.
type fakeSession struct {
	started, resume chan struct{}
	rejects         func(rows []any) bool
	written         [][]any
}

// noRecords is a transaction that stores nothing.
type noRecords struct{}

func (noRecords) Get(context.Context, []byte) ([]byte, error) { return nil, nil }
func (noRecords) Set(_, _ []byte) error                       { return nil }

func (c *fakeSession) Apply(ctx context.Context, t *Transaction, record Record) error {
	if len(t.Changes) == 0 { // the worker's check for a takeover
		return nil
	}
	var rows []any
	for i := range t.Changes {
		rows = append(rows, t.Changes[i].After.Values[0])
	}
	if slices.Equal(rows, []any{0}) {
		close(c.started)
		<-c.resume
	}
	if c.rejects(rows) {
		return errors.New("refused")
	}
	if err := record(ctx, noRecords{}); err != nil && !errors.Is(err, ErrTakenOver) {
		return err
	}
	c.written = append(c.written, rows)
	return nil
}

func (*fakeSession) Execute(context.Context, *Statement, *Filter, Record) error { return nil }
func (*fakeSession) Await(context.Context, *Statement) (bool, error)            { return true, nil }
func (*fakeSession) Schema() *schema.Snapshot                                   { return schema.NewSnapshot() }
func (*fakeSession) Close()                                                     {}

func startWorkers(t *testing.T, sessions ...Session) *applier {
	a := &applier{isTransient: func(context.Context, error) bool { return false }}
	a.progressed = sync.NewCond(&a.mu)
	a.queue.init(&a.mu)
	ctx, cancel := context.WithCancelCause(t.Context())
	a.cancel = cancel
	for _, s := range sessions {
		w := &worker{a: a, session: s}
		a.wg.Go(func() { w.run(ctx) })
	}
	t.Cleanup(a.close)
	return a
}

// rowJob returns transaction number i, which inserts i.
func rowJob(i int) *job {
	c := Change{Kind: Insert, After: &Row{Values: []any{i}}}
	return &job{Transaction: &Transaction{End: Position{Seq: uint64(i + 1)}, Changes: []Change{c}}}
}

// applyRows applies one single-row transaction per element of keys. The first transaction blocks until all others are queued.
func applyRows(t *testing.T, s *fakeSession, keys [][]uint64) (*applier, error) {
	s.started, s.resume = make(chan struct{}), make(chan struct{})
	a := startWorkers(t, s)
	for i := range keys {
		a.schedule(rowJob(i), writeSet{exclusive: keys[i]})
		if i == 0 {
			<-s.started
		}
	}
	close(s.resume)
	return a, a.drain(t.Context())
}

// A failure stops the applier only when all earlier transactions are applied, and later ones are not started. The skip counter
// relies on that.
func TestFailureWaitsForEarlierTransactions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &fakeSession{started: make(chan struct{}), resume: make(chan struct{})}
		s.rejects = func(rows []any) bool { return slices.Contains(rows, any(2)) }
		a := startWorkers(t, s, s)
		for i, key := range []uint64{1, 1, 2, 3} {
			a.schedule(rowJob(i), writeSet{exclusive: []uint64{key}})
			synctest.Wait()
		}
		close(s.resume)
		require.EqualError(t, a.drain(t.Context()), "refused")
		require.Equal(t, [][]any{{0}, {1}}, s.written)
		require.Equal(t, uint64(2), a.low.Seq)
	})
}

// Transactions that have waited are committed as one batch, in source order.
func TestWaitingTransactionsAreBatched(t *testing.T) {
	s := &fakeSession{rejects: func([]any) bool { return false }}
	a, err := applyRows(t, s, [][]uint64{{1}, {1, 2}, {5}, {2, 3}, {3}, {5}, {1, 3}})
	require.NoError(t, err)
	require.Equal(t, [][]any{{0}, {1, 2, 3, 4, 5, 6}}, s.written)
	require.Equal(t, uint64(7), a.low.Seq)
}

// Independent transactions run beside a slow earlier one, but commit after it, however long it takes.
func TestCommitsKeepSourceOrder(t *testing.T) {
	for delay, want := range map[time.Duration]int32{turnWait / 2: 3, 10 * turnWait: 5} {
		synctest.Test(t, func(t *testing.T) {
			var attempts atomic.Int32
			s := &fakeSession{started: make(chan struct{}), resume: make(chan struct{})}
			s.rejects = func([]any) bool { attempts.Add(1); return false }
			a := startWorkers(t, s, s, s)
			for i := range 3 {
				a.schedule(rowJob(i), writeSet{exclusive: []uint64{uint64(i)}})
				synctest.Wait()
			}
			time.Sleep(delay)
			require.EqualValues(t, 2, attempts.Load())
			require.Empty(t, s.written)
			close(s.resume)
			require.NoError(t, a.drain(t.Context()))
			require.Equal(t, [][]any{{0}, {1}, {2}}, s.written)
			require.Equal(t, want, attempts.Load())
		})
	}
}

// If a batch fails, its transactions are applied one by one, up to the one that fails.
func TestFailedBatchIsRetriedOneByOne(t *testing.T) {
	s := &fakeSession{rejects: func(rows []any) bool { return len(rows) > 1 }}
	a, err := applyRows(t, s, [][]uint64{{1}, {1}, {1}, {1}})
	require.NoError(t, err)
	require.Equal(t, [][]any{{0}, {1}, {2}, {3}}, s.written)
	require.Equal(t, uint64(4), a.low.Seq)

	s = &fakeSession{rejects: func(rows []any) bool { return slices.Contains(rows, any(2)) }}
	a, err = applyRows(t, s, [][]uint64{{1}, {1}, {1}, {1}})
	require.EqualError(t, err, "refused")
	require.Equal(t, [][]any{{0}, {1}}, s.written)
	require.Equal(t, uint64(2), a.low.Seq)
}
