package transaction

import (
	"context"
	"maps"
	"slices"

	"github.com/scree-db/scree/storage/kvclient"
)

// InnoDB may not read the unlocked tables of a locking read at all: if it finds no row, or if they are in a branch that no row
// takes. It then takes no snapshot. Keeping ours could hide the commits that the transaction waits for later, and giving it up
// could make the read unrepeatable. So it is provisional. The next snapshot replaces it if the ranges that were read have not
// changed, which is right in both cases. Otherwise the transaction fails with an error that applications retry.

// provisionalReads are the consistent reads of the statements whose snapshots were given up.
type provisionalReads struct {
	ts     uint64                          // at which all ranges are known to be as they were read
	ranges map[[2]string]kvclient.KeyRange // by their bounds, because a loop repeats them
}

// add records ranges that were read at ts. Those of earlier statements have been validated up to ts.
func (p *provisionalReads) add(ranges []kvclient.KeyRange, ts uint64) {
	if p.ts = ts; p.ranges == nil && len(ranges) > 0 {
		p.ranges = map[[2]string]kvclient.KeyRange{}
	}
	for _, r := range ranges {
		p.ranges[[2]string{string(r.Start), string(r.End)}] = kvclient.KeyRange{Start: slices.Clone(r.Start), End: slices.Clone(r.End)}
	}
}

// validateProvisionalReads precedes a new snapshot at the read timestamp. It fails with *kvclient.SerializationError if they have
// changed until then.
func (t *Transaction) validateProvisionalReads(ctx context.Context) error {
	p := &t.provisional
	if len(p.ranges) == 0 {
		return nil
	}
	changed, err := t.ChangedSince(ctx, slices.Collect(maps.Values(p.ranges)), p.ts)
	if changed {
		return &kvclient.SerializationError{}
	}
	return err
}
