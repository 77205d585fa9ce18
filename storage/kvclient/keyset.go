package kvclient

import (
	"bytes"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
)

// KeySet is a set of keys that spills like the transaction that has made it. A failure of its files fails the transaction; see
// InternalTxn.Err. It belongs to the transaction's goroutine, and must not be used after the transaction's end.
type KeySet struct {
	t    *Txn
	buf  buffer
	runs sortedRuns
}

// NewKeySet returns an empty set.
func (t InternalTxn) NewKeySet() *KeySet { return &KeySet{t: t.Txn} }

// keySetShare is the fraction, 1/4, of Options.SpillBytes that a set holds in memory.
const keySetShare = 4

// Add adds a copy of key.
func (s *KeySet) Add(key []byte) {
	at, found := s.buf.find(key)
	if found || s.t.Internal().Err() != nil {
		return
	}
	s.buf.place(entry{key: bytes.Clone(key), op: kvrpcpb.Op_Put}, at)
	if s.buf.held >= s.t.c.opts.SpillBytes/keySetShare && s.t.canSpill() {
		files := s.t.beginSpill().spillFiles
		w := files.newSortedWriter(len(s.buf.entries))
		for _, n := range s.buf.order() {
			w.add(&record{entry: s.buf.entries[n]})
		}
		s.buf = buffer{}
		_ = files.fail(s.runs.add(w)) // Contains and Each return it
	}
}

// Contains reports whether key has been added.
func (s *KeySet) Contains(key []byte) (bool, error) {
	if _, found := s.buf.find(key); found || len(s.runs) == 0 {
		return found, s.t.Internal().Err()
	}
	_, found, err := s.runs.get(key)
	return found, s.t.buf.spill.fail(err)
}

// Each calls f with the keys in ascending order, in batches that fit in memory. f must not add keys.
func (s *KeySet) Each(f func(keys [][]byte) error) error {
	if err := s.t.Internal().Err(); err != nil {
		return err
	}
	if len(s.runs) == 0 {
		return f(s.buf.keys())
	}
	c := s.runs.seek(KeyRange{}, false, false)
	c.add(&bufferSource{s.buf.view(), s.buf.seek(KeyRange{}, false)})
	spill := s.t.buf.spill
	err := c.eachKeys(spill.chunkBytes(), nil, f)
	if c.err != nil {
		return spill.fail(c.err)
	}
	return err
}

// Clear empties the set and removes its files, which otherwise stay until the transaction ends. s may be nil.
func (s *KeySet) Clear() {
	if s != nil {
		s.runs.release()
		s.buf, s.runs = buffer{}, nil
	}
}
