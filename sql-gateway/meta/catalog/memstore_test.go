package catalog

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/storage/kvclient"
)

// memStore is a Store in memory: optimistic transactions over one map, conflicts found by the version of each key.
type memStore struct {
	mu       sync.Mutex
	ts       uint64
	data     map[string][]memValue // oldest first
	splits   [][]byte
	deleted  []kvclient.KeyRange
	splitErr error
	epoch    recoveryepoch.Epoch
	read     atomic.Int64 // keys that were requested or scanned
	requests atomic.Int64 // timestamps, reads and commits
}

type memValue struct {
	val []byte // nil: deleted
	ts  uint64
}

func newMemStore() *memStore { return &memStore{data: make(map[string][]memValue)} }

func (s *memStore) next() uint64 {
	s.requests.Add(1)
	s.ts++
	return s.ts
}

func (s *memStore) TS(context.Context) (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.next(), nil
}

func (s *memStore) Split(_ context.Context, keys [][]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.splits = append(s.splits, keys...)
	return s.splitErr
}

func (s *memStore) DeleteRange(_ context.Context, r kvclient.KeyRange) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deleted = append(s.deleted, r)
	return nil
}

func (s *memStore) ResolvePrimariesIn(context.Context, []kvclient.KeyRange) error { return nil }

func (s *memStore) Flashback(ctx context.Context, f kvclient.Flashback) error {
	if err := f.Prepared(ctx); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	ts := s.next()
	for key := range s.data {
		if slices.ContainsFunc(f.Ranges, func(r kvclient.KeyRange) bool { return key >= string(r.Start) && key < string(r.End) }) {
			s.data[key] = append(s.data[key], memValue{s.at(key, f.Version).val, ts})
		}
	}
	return nil
}

func (s *memStore) Begin(context.Context) (Txn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &memTxn{s: s, start: s.next(), writes: make(map[string][]byte)}, nil
}

func (s *memStore) BeginAt(ts uint64) Txn { return &memTxn{s: s, start: ts} }

// Changes reports only the keys.
func (s *memStore) Changes(
	_ context.Context, ranges []kvclient.KeyRange, from, to uint64, fn func([]*cdcpb.Event_Row) error,
) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var rows []*cdcpb.Event_Row
	for key := range s.data {
		if key >= string(ranges[0].Start) && key < string(ranges[0].End) && s.at(key, to).ts > from {
			rows = append(rows, &cdcpb.Event_Row{Key: []byte(key)})
		}
	}
	return fn(rows)
}

// at is the newest version of a key at or below ts. s.mu is held.
func (s *memStore) at(key string, ts uint64) (v memValue) {
	for _, version := range s.data[key] {
		if version.ts <= ts {
			v = version
		}
	}
	return v
}

type memTxn struct {
	s      *memStore
	start  uint64
	writes map[string][]byte
	fence  kvclient.Fence
}

func (t *memTxn) SetFence(f kvclient.Fence) { t.fence = f }

func (t *memTxn) StartTS() uint64 { return t.start }

func (t *memTxn) Get(_ context.Context, key []byte) ([]byte, error) {
	t.s.requests.Add(1)
	return t.get(key), nil
}

func (t *memTxn) BatchGet(_ context.Context, keys [][]byte) (map[string][]byte, error) {
	t.s.requests.Add(1)
	found := make(map[string][]byte)
	for _, key := range keys {
		if val := t.get(key); val != nil {
			found[string(key)] = val
		}
	}
	return found, nil
}

func (t *memTxn) get(key []byte) []byte {
	t.s.read.Add(1)
	if v, ok := t.writes[string(key)]; ok {
		return v
	}
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	return t.s.at(string(key), t.start).val
}

func (t *memTxn) Scan(_ context.Context, r kvclient.KeyRange, reverse bool) kvclient.Iterator {
	t.s.requests.Add(1)
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	it := &memIterator{read: &t.s.read}
	for k := range t.s.data {
		v := t.s.at(k, t.start)
		if v.val != nil && bytes.Compare([]byte(k), r.Start) >= 0 && bytes.Compare([]byte(k), r.End) < 0 {
			it.pairs = append(it.pairs, memPair{Key: []byte(k), Value: v.val})
		}
	}
	slices.SortFunc(it.pairs, func(a, b memPair) int { return bytes.Compare(a.Key, b.Key) })
	if reverse {
		slices.Reverse(it.pairs)
	}
	return it
}

func (t *memTxn) Set(key, val []byte) error { t.writes[string(key)] = val; return nil }
func (t *memTxn) Delete(key []byte) error   { t.writes[string(key)] = nil; return nil }
func (t *memTxn) Rollback()                 { t.writes = nil }

func (t *memTxn) Commit(ctx context.Context) error {
	t.s.mu.Lock()
	defer t.s.mu.Unlock()
	for k := range t.writes {
		if t.s.at(k, math.MaxUint64).ts > t.start {
			return &kvclient.WriteConflictError{Conflict: &kvrpcpb.WriteConflict{StartTs: t.start, Key: []byte(k)}}
		}
	}
	ts := t.s.next()
	if t.fence != nil {
		if last, err := t.fence(ctx); err != nil || ts > last {
			return errors.Join(err, kvclient.ErrFenced)
		}
	}
	for k, v := range t.writes {
		t.s.data[k] = append(t.s.data[k], memValue{v, ts})
	}
	return nil
}

type memPair struct{ Key, Value []byte }

type memIterator struct {
	pairs []memPair
	read  *atomic.Int64
}

func (it *memIterator) Next() (key, val []byte, ok bool, err error) {
	if len(it.pairs) == 0 {
		return nil, nil, false, nil
	}
	it.read.Add(1)
	p := it.pairs[0]
	it.pairs = it.pairs[1:]
	return p.Key, p.Value, true, nil
}

func (it *memIterator) Close() {}
