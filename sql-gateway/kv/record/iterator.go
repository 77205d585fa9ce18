package record

import "context"

// Getter is where records are read: a transaction, with its own writes, or a snapshot.
type Getter interface {
	// Get returns nil for a key that does not exist, and BatchGet the existing ones of some keys.
	Get(ctx context.Context, key []byte) ([]byte, error)
	BatchGet(ctx context.Context, keys [][]byte) (map[string][]byte, error)
}

// Iterator gives the pairs of some keys, as far as they exist. It implements executor.KVIterator. One goroutine.
type Iterator struct {
	ctx   context.Context
	from  Getter
	keys  [][]byte          // that are left
	found map[string][]byte // nil: they have not been read
	desc  bool
}

// Read reads keys when the first pair is asked for, and gives the pairs in the order of keys, or if desc is set, against it.
func Read(ctx context.Context, from Getter, keys [][]byte, desc bool) *Iterator {
	return &Iterator{ctx: ctx, from: from, keys: keys, desc: desc}
}

// Next returns ok false after the last pair.
func (it *Iterator) Next() (key, val []byte, ok bool, err error) {
	if it.found == nil && len(it.keys) == 1 {
		key, it.keys = it.keys[0], nil
		val, err = it.from.Get(it.ctx, key)
		return key, val, val != nil && err == nil, err
	}
	if it.found == nil && len(it.keys) > 0 {
		if it.found, err = it.from.BatchGet(it.ctx, it.keys); err != nil {
			return nil, nil, false, err
		}
	}
	for n := len(it.keys); n > 0; n = len(it.keys) {
		if it.desc {
			key, it.keys = it.keys[n-1], it.keys[:n-1]
		} else {
			key, it.keys = it.keys[0], it.keys[1:]
		}
		if val = it.found[string(key)]; val != nil {
			return key, val, true, nil
		}
	}
	return nil, nil, false, nil
}

// Close ends the iterator.
func (it *Iterator) Close() { it.keys = nil }
