package record

import "context"

// Getter reads keys. It is either a snapshot or a transaction, which also sees its own writes.
type Getter interface {
	// Get returns nil if the key does not exist. BatchGet omits keys that do not exist.
	Get(ctx context.Context, key []byte) ([]byte, error)
	BatchGet(ctx context.Context, keys [][]byte) (map[string][]byte, error)
}

// Iterator returns the key-value pairs for a list of keys and skips keys that do not exist. It implements executor.KVIterator. It
// is not safe for concurrent use.
type Iterator struct {
	ctx   context.Context
	from  Getter
	keys  [][]byte          // remaining keys
	found map[string][]byte // result of BatchGet; nil until it has run
	desc  bool
}

// Read returns an iterator over keys, in the given order or in reverse if desc is set. The first call of Next reads all the keys.
func Read(ctx context.Context, from Getter, keys [][]byte, desc bool) *Iterator {
	return &Iterator{ctx: ctx, from: from, keys: keys, desc: desc}
}

// Next returns the next pair. ok is false after the last one.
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

// Close discards the remaining keys.
func (it *Iterator) Close() { it.keys = nil }
