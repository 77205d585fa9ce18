package dml

import (
	"context"
)

// guardOne reports whether a reference whose values several parents can have leads to one, and guards that one's record: which is what others lock to change it.
func (c *cascade) guardOne(ctx context.Context, ref *reference, prefix []byte) (found bool, err error) {
	pairs, err := c.view.scan(ctx, prefix)
	if err != nil || c.env.Guard == nil {
		return len(pairs) > 0, err
	}
	for _, p := range pairs {
		handle, err := ref.other.handleOfPair(ref.otherIx, p)
		if err != nil {
			return false, err
		}
		if found, err := c.view.guard(ctx, ref.other.recordKey(handle)); found || err != nil {
			return found, err
		}
	}
	return false, nil
}
