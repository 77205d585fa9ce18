package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// counting is a session that notes which rows are written together. It holds the first transaction until it is told to go on, and refuses some.
type counting struct {
	started, goOn chan struct{}
	refuses       func(rows []any) bool
	written       [][]any
}

func (c *counting) Apply(_ context.Context, t *Transaction, _ Record) error {
	if len(t.Changes) == 0 { // the question whether the channel is still this one's
		return nil
	}
	var rows []any
	for i := range t.Changes {
		rows = append(rows, t.Changes[i].After.Values[0])
	}
	if slices.Equal(rows, []any{0}) {
		close(c.started)
		<-c.goOn
	}
	if c.refuses(rows) {
		return errors.New("refused")
	}
	c.written = append(c.written, rows)
	return nil
}

func (*counting) Execute(context.Context, *Statement, *Filter, Record) error { return nil }
func (*counting) Await(context.Context, *Statement) (bool, error)            { return true, nil }
func (*counting) Close()                                                     {}

// applyRows applies transactions of a row each: the first one, and the others when they have all come and wait for it.
func applyRows(t *testing.T, s *counting, keys [][]uint64) (*applier, error) {
	s.started, s.goOn = make(chan struct{}), make(chan struct{})
	a := &applier{passing: func(context.Context, error) bool { return false }}
	a.moved = sync.NewCond(&a.mu)
	a.queue.init(&a.mu)
	ctx, cancel := context.WithCancelCause(t.Context())
	a.cancel = cancel
	w := &worker{a: a, session: s}
	a.ended.Go(func() { w.run(ctx) })
	defer a.close()
	for i := range keys {
		c := Change{Kind: Insert, After: &Row{Values: []any{i}}}
		a.schedule(&job{Transaction: &Transaction{End: Position{Seq: uint64(i + 1)}, Changes: []Change{c}}}, keys[i])
		if i == 0 {
			<-s.started
		}
	}
	close(s.goOn)
	return a, a.drained(t.Context())
}

// Transactions that wait for each other are committed together, in their order, and without those that do not.
func TestWaitingTransactionsAreJoined(t *testing.T) {
	s := &counting{refuses: func([]any) bool { return false }}
	a, err := applyRows(t, s, [][]uint64{{1}, {1, 2}, {5}, {2, 3}, {3}, {5}, {1, 3}})
	require.NoError(t, err)
	require.Equal(t, [][]any{{0}, {1, 3, 4, 6}, {2, 5}}, s.written)
	require.Equal(t, uint64(7), a.low.Seq)
}

// When transactions cannot be committed together, each is by itself, up to the one that is refused.
func TestJoinedTransactionsFail(t *testing.T) {
	s := &counting{refuses: func(rows []any) bool { return len(rows) > 1 }}
	a, err := applyRows(t, s, [][]uint64{{1}, {1}, {1}, {1}})
	require.NoError(t, err)
	require.Equal(t, [][]any{{0}, {1}, {2}, {3}}, s.written)
	require.Equal(t, uint64(4), a.low.Seq)

	s = &counting{refuses: func(rows []any) bool { return slices.Contains(rows, any(2)) }}
	a, err = applyRows(t, s, [][]uint64{{1}, {1}, {1}, {1}})
	require.EqualError(t, err, "refused")
	require.Equal(t, [][]any{{0}, {1}}, s.written)
	require.Equal(t, uint64(2), a.low.Seq)
}
