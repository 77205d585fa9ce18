package catalog

import (
	"context"
	"slices"
)

// prefetchedTxn is a transaction that has read some keys with one request, and answers later reads of them from memory.
type prefetchedTxn struct {
	Txn
	values map[string][]byte // nil for a key that does not exist
}

// prefetch reads keys. All further writes of txn must go through the result.
func prefetch(ctx context.Context, txn Txn, keys ...[]byte) (Txn, error) {
	found, err := batchGet(ctx, txn, keys)
	if err != nil {
		return nil, err
	}
	t := prefetchedTxn{txn, make(map[string][]byte, len(keys))}
	for _, key := range keys {
		t.values[string(key)] = found[string(key)]
	}
	return t, nil
}

func (t prefetchedTxn) lacks(key []byte) bool {
	_, ok := t.values[string(key)]
	return !ok
}

// Get implements Txn.
func (t prefetchedTxn) Get(ctx context.Context, key []byte) ([]byte, error) {
	if t.lacks(key) {
		return t.Txn.Get(ctx, key)
	}
	return t.values[string(key)], nil
}

// BatchGet serves batchGet.
func (t prefetchedTxn) BatchGet(ctx context.Context, keys [][]byte) (map[string][]byte, error) {
	if slices.ContainsFunc(keys, t.lacks) {
		return batchGet(ctx, t.Txn, keys)
	}
	found := make(map[string][]byte, len(keys))
	for _, key := range keys {
		if val := t.values[string(key)]; val != nil {
			found[string(key)] = val
		}
	}
	return found, nil
}

// Set implements Txn.
func (t prefetchedTxn) Set(key, val []byte) error {
	delete(t.values, string(key))
	return t.Txn.Set(key, val)
}

// Delete implements Txn.
func (t prefetchedTxn) Delete(key []byte) error {
	delete(t.values, string(key))
	return t.Txn.Delete(key)
}
