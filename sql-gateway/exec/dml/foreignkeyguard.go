package dml

import (
	"context"
)

// guardOne reports whether a parent exists for a foreign key that references a non-unique key. It guards the record of one matching
// parent, because that is the key which other transactions lock to change the row.
func (c *cascade) guardOne(ctx context.Context, ref *reference, prefix []byte) (found bool, err error) {
	pairs, err := c.cache.scan(ctx, prefix)
	if err != nil || c.env.Guard == nil {
		return len(pairs) > 0, err
	}
	for _, p := range pairs {
		handle, err := ref.other.handleOfPair(ref.otherIx, p)
		if err != nil {
			return false, err
		}
		if found, err := c.cache.guard(ctx, ref.other.recordKey(handle)); found || err != nil {
			return found, err
		}
	}
	return false, nil
}
