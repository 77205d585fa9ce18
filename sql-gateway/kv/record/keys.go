package record

import "github.com/scree-db/scree/storage/kvclient"

// Keys collects the keys that a statement has to lock. The zero value is empty.
type Keys struct {
	list [][]byte
	set  *kvclient.KeySet // replaces a long list, and can spill
}

// listMax is the number of keys up to which Keys has a list.
const listMax = 1024

// KeysIn returns an empty collection that keeps its first keys in room.
func KeysIn(room [][]byte) Keys { return Keys{list: room[:0]} }

// Add adds a key of a statement in txn.
func (k *Keys) Add(txn *kvclient.Txn, key []byte) {
	if k.set != nil {
		k.set.Add(key)
		return
	}
	if k.list = append(k.list, key); len(k.list) > listMax {
		k.set = txn.Internal().NewKeySet()
		for _, key := range k.list {
			k.set.Add(key)
		}
		k.list = nil
	}
}

// Empty reports whether there are no keys.
func (k *Keys) Empty() bool { return k.set == nil && len(k.list) == 0 }

// AtMost reports whether there are at most n keys. It is false for a collection that can spill, which has more than 1,024.
func (k *Keys) AtMost(n int) bool { return k.set == nil && len(k.list) <= n }

// HeldBy reports whether the keys are few, and a pessimistic transaction holds their locks.
func (k *Keys) HeldBy(txn *kvclient.Txn) bool { return k.set == nil && txn.Internal().Holds(k.list) }

// Clear drops the keys. Without it their files stay until the transaction ends.
func (k *Keys) Clear() {
	k.set.Clear()
	*k = Keys{}
}

// Each calls f with batches of the keys, unless there are none.
func (k *Keys) Each(f func(keys [][]byte) error) error {
	switch {
	case k.set != nil:
		return k.set.Each(f)
	case len(k.list) > 0:
		return f(k.list)
	}
	return nil
}
