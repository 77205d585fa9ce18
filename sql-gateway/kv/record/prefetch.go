package record

import (
	"context"
	"slices"
)

// Known is a cache of prefetched values by key. A nil value means that the key did not exist. The zero value is an empty cache.
type Known map[string][]byte

// Read fetches, in one batch, the keys that are not cached yet.
func (k *Known) Read(ctx context.Context, from Getter, keys [][]byte) error {
	if len(*k) > 0 {
		keys = slices.DeleteFunc(slices.Clone(keys), func(key []byte) bool { _, known := (*k)[string(key)]; return known })
	}
	if len(keys) == 0 {
		return nil
	}
	if *k == nil {
		*k = make(Known, len(keys))
	}
	for it := Read(ctx, from, keys, false); ; {
		key, val, ok, err := it.Next()
		if err != nil {
			return err
		}
		if !ok {
			break
		}
		(*k)[string(key)] = val
	}
	for _, key := range keys {
		if _, exists := (*k)[string(key)]; !exists {
			(*k)[string(key)] = nil
		}
	}
	return nil
}
