// Package changestest provides an in-memory change log for testing log consumers.
package changestest

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sync"

	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Log is an in-memory changes.Log that tests append to. It is safe for concurrent use: mu guards the fields below it.
type Log struct {
	id    [16]byte
	sizer changes.Sizer

	mu         sync.Mutex
	more       chan struct{} // closed and replaced by each Append
	txns       []*changes.Transaction
	first      uint64 // sequence number of txns[0]
	files      []changes.File
	resolvedTS uint64
}

var _ changes.Log = (*Log)(nil)

// New returns an empty log.
func New(id [16]byte, sizer changes.Sizer) *Log {
	return &Log{
		id: id, sizer: sizer, more: make(chan struct{}), first: 1,
		files: []changes.File{{Number: 1, First: 1, Size: sizer.Header()}},
	}
}

// Append assigns a sequence number and positions to t, and appends it. t.CommitTS must be set.
func (l *Log) Append(t changes.Transaction) (*changes.Transaction, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t.Seq = l.next()
	size, err := l.sizer.Size(context.Background(), &t)
	if err != nil {
		return nil, err
	}
	f := &l.files[len(l.files)-1]
	if f.First == t.Seq {
		f.CommitTS = t.CommitTS
	}
	t.Start = changes.Position{File: f.Number, Offset: f.Size}
	f.Size += size
	t.End = changes.Position{File: f.Number, Offset: f.Size}
	l.txns, l.resolvedTS = append(l.txns, &t), max(l.resolvedTS, t.CommitTS)
	l.notifyReaders()
	return &t, nil
}

// Resolve sets the resolved timestamp: the log has all transactions up to ts.
func (l *Log) Resolve(ts uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.resolvedTS = ts
}

func (l *Log) next() uint64 { return l.first + uint64(len(l.txns)) }

func (l *Log) notifyReaders() {
	close(l.more)
	l.more = make(chan struct{})
}

// UUID implements changes.Log.
func (l *Log) UUID() [16]byte { return l.id }

// State implements changes.Log.
func (l *Log) State(context.Context) (changes.State, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f := l.files[len(l.files)-1]
	end := changes.Position{File: f.Number, Offset: f.Size}
	return changes.State{Oldest: l.first, Next: l.next(), End: end, CommitTS: l.resolvedTS}, nil
}

// Files implements changes.Log.
func (l *Log) Files(context.Context) ([]changes.File, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.files), nil
}

// Rotate implements changes.Log.
func (l *Log) Rotate(context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.files = append(l.files, changes.File{Number: l.files[len(l.files)-1].Number + 1, First: l.next(), Size: l.sizer.Header()})
	return nil
}

// Purge implements changes.Log.
func (l *Log) Purge(_ context.Context, before uint32) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.files = slices.DeleteFunc(l.files, func(f changes.File) bool { return f.Number < before })
	l.txns, l.first = l.txns[l.files[0].First-l.first:], l.files[0].First
	return nil
}

// Read implements changes.Log.
func (l *Log) Read(_ context.Context, seq uint64) (changes.Reader, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case seq < l.first:
		return nil, &changes.GoneError{Seq: seq, Oldest: l.first}
	case seq > l.next():
		return nil, &changes.AheadError{Seq: seq, Next: l.next()}
	}
	return &reader{l, seq}, nil
}

// ReadAt implements changes.Log.
func (l *Log) ReadAt(_ context.Context, at changes.Position) (changes.Reader, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	i, _ := slices.BinarySearchFunc(l.txns, at, func(t *changes.Transaction, at changes.Position) int {
		if t.End.File == at.File && t.End.Offset == at.Offset {
			return -1 // the position belongs to the next transaction
		}
		return cmp.Or(cmp.Compare(t.End.File, at.File), cmp.Compare(t.End.Offset, at.Offset))
	})
	if i < len(l.txns) && (l.txns[i].Start.File != at.File || at.Offset < l.txns[i].Start.Offset) {
		return nil, changes.ErrNoPosition
	}
	return &reader{l, l.first + uint64(i)}, nil
}

type reader struct {
	l   *Log
	seq uint64
}

// Next implements changes.Reader.
func (r *reader) Next(ctx context.Context) (*changes.Transaction, error) {
	for {
		r.l.mu.Lock()
		more, next, first := r.l.more, r.l.next(), r.l.first
		if r.seq < first {
			r.l.mu.Unlock()
			return nil, &changes.GoneError{Seq: r.seq, Oldest: first}
		}
		if r.seq < next {
			t := *r.l.txns[r.seq-first]
			r.l.mu.Unlock()
			r.seq++
			return &t, nil
		}
		r.l.mu.Unlock()
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-more:
		}
	}
}

// Ready implements changes.Reader.
func (r *reader) Ready() bool {
	r.l.mu.Lock()
	defer r.l.mu.Unlock()
	return r.seq < r.l.next()
}

// Complete implements changes.Reader.
func (r *reader) Complete() uint64 {
	r.l.mu.Lock()
	defer r.l.mu.Unlock()
	if r.seq < r.l.next() {
		return 0
	}
	return r.l.resolvedTS
}

// Close implements changes.Reader.
func (*reader) Close() {}

// Rows returns a Transaction.Rows function that yields rows.
func Rows(rows ...changes.Row) func(context.Context) iter.Seq2[*changes.Row, error] {
	return func(context.Context) iter.Seq2[*changes.Row, error] {
		return func(yield func(*changes.Row, error) bool) {
			for i := range rows {
				if !yield(&rows[i], nil) {
					return
				}
			}
		}
	}
}
