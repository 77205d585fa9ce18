package backup

import (
	"bytes"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/internal/clock"
)

const (
	// scatterRequestTime is how long regions are offered for scattering. The placement driver refuses one until it knows its leader,
	// and while it is unhealthy.
	scatterRequestTime = 3 * time.Second
	// scatterTime bounds the wait for the moves.
	scatterTime = time.Minute
	scatterPoll = 20 * time.Millisecond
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
	if err := d.scatter(ctx, keys); err != nil { // this costs only time
		d.addNote("the new regions were not spread over the stores: %v", err)
	}
	for i, a := range all {
		if starts[i] == nil {
			continue
		}
		if _, leader, err := d.Cluster.PD.Region(ctx, memcmp.AppendBytes(nil, starts[i])); err == nil { // else any store runs it
			a.home = leader.GetStoreId()
		}
	}
	return d.run(ctx, all)
}

// scatter spreads the regions that start at keys, and waits until they have moved.
func (d *dispatcher) scatter(ctx context.Context, keys [][]byte) error {
	ctx, cancel := context.WithTimeout(ctx, scatterTime)
	defer cancel()
	var moving []uint64
	group := "restore-" + rand.Text()
	for begin := time.Now(); ; {
		var refused [][]byte
		for _, key := range keys {
			id, err := d.scatterRegion(ctx, key, group)
			switch {
			case err != nil:
				return err
			case id == 0:
				refused = append(refused, key)
			default:
				moving = append(moving, id)
			}
		}
		if keys = refused; len(keys) == 0 || time.Since(begin) > scatterRequestTime {
			return d.awaitMoves(ctx, moving)
		}
		if err := clock.Sleep(ctx, scatterPoll); err != nil {
			return err
		}
	}
}

// scatterRegion returns the ID of the region that starts at key, or 0 if the placement driver cannot scatter it now.
func (d *dispatcher) scatterRegion(ctx context.Context, key []byte, group string) (uint64, error) {
	start := memcmp.AppendBytes(nil, key)
	region, _, err := d.Cluster.PD.Region(ctx, start)
	if err != nil || !bytes.Equal(region.GetStartKey(), start) {
		return 0, err
	}
	failed, err := d.Cluster.PD.Scatter(ctx, []uint64{region.Id}, group)
	if err != nil || len(failed) > 0 {
		return 0, err
	}
	return region.Id, nil
}

func (d *dispatcher) awaitMoves(ctx context.Context, regions []uint64) error {
	for len(regions) > 0 {
		moving, err := d.Cluster.PD.IsScattering(ctx, regions[0])
		if moving {
			err = clock.Sleep(ctx, scatterPoll)
		} else {
			regions = regions[1:]
		}
		if err != nil {
			return err
		}
	}
	return nil
}
