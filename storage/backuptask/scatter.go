package backuptask

import (
	"bytes"
	"context"
	"crypto/rand"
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

// Leader returns the store that leads the region of a key, or 0 if that is not known.
func (c *Cluster) Leader(ctx context.Context, key []byte) uint64 {
	_, leader, err := c.PD.Region(ctx, memcmp.AppendBytes(nil, key))
	if err != nil {
		return 0
	}
	return leader.GetStoreId()
}

// Scatter spreads the regions that start at keys, and waits until they have moved.
func (c *Cluster) Scatter(ctx context.Context, keys [][]byte) error {
	ctx, cancel := context.WithTimeout(ctx, scatterTime)
	defer cancel()
	var moving []uint64
	group := "ingest-" + rand.Text()
	for begin := time.Now(); ; {
		var refused [][]byte
		for _, key := range keys {
			id, err := c.scatterRegion(ctx, key, group)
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
			return c.awaitMoves(ctx, moving)
		}
		if err := clock.Sleep(ctx, scatterPoll); err != nil {
			return err
		}
	}
}

// scatterRegion returns the ID of the region that starts at key, or 0 if the placement driver cannot scatter it now.
func (c *Cluster) scatterRegion(ctx context.Context, key []byte, group string) (uint64, error) {
	start := memcmp.AppendBytes(nil, key)
	region, _, err := c.PD.Region(ctx, start)
	if err != nil || !bytes.Equal(region.GetStartKey(), start) {
		return 0, err
	}
	failed, err := c.PD.Scatter(ctx, []uint64{region.Id}, group)
	if err != nil || len(failed) > 0 {
		return 0, err
	}
	return region.Id, nil
}

func (c *Cluster) awaitMoves(ctx context.Context, regions []uint64) error {
	for len(regions) > 0 {
		moving, err := c.PD.IsScattering(ctx, regions[0])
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
