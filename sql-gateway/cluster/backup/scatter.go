package backup

import (
	"context"
	"slices"
)

// importAll runs imports. starts has the first key that each writes, or nil where that is not known or needs no region of its own.
// Regions are split at these keys and spread over the stores first, so that all stores share the writes from the start.
func (d *dispatcher) importAll(ctx context.Context, all []*assignment, starts [][]byte) error {
	keys := slices.DeleteFunc(slices.Clone(starts), func(key []byte) bool { return key == nil })
	if err := d.c.Split(ctx, keys); err != nil {
		return err
	}
	if d.Cluster == nil || len(keys) == 0 {
		return d.run(ctx, all)
	}
	if err := d.Cluster.Scatter(ctx, keys); err != nil { // this costs only time
		d.addNote("the new regions were not spread over the stores: %v", err)
	}
	for i, a := range all {
		if starts[i] != nil {
			a.home = d.Cluster.Leader(ctx, starts[i])
		}
	}
	return d.run(ctx, all)
}
