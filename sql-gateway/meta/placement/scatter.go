package placement

import (
	"context"
	"time"
)

const (
	// scatterPoll is how often Scatter looks whether a region has arrived.
	scatterPoll = 50 * time.Millisecond
	// refusedWait is for how long Scatter asks again for regions that cannot move: right after a split, not all replicas are ready.
	refusedWait = 3 * time.Second
)

// Scatter spreads regions over the stores, those of a group evenly among themselves. It waits until they have arrived, up to wait, and
// tells how many have.
func Scatter(ctx context.Context, d Driver, regions []uint64, group string, wait time.Duration) (arrived int, err error) {
	limited, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	failed, err := request(limited, d, regions, group)
	if err != nil {
		return 0, err
	}
	stays := make(map[uint64]bool, len(failed))
	for _, id := range failed {
		stays[id] = true
	}
	for _, id := range regions {
		ok := !stays[id]
		if ok {
			if ok, err = awaitArrival(limited, d, id); err != nil {
				return arrived, err
			}
		}
		if ok {
			arrived++
		}
		if ctx.Err() != nil {
			return arrived, context.Cause(ctx)
		}
	}
	return arrived, nil
}

// request asks for regions, and again for those that cannot move yet.
func request(ctx context.Context, d Driver, regions []uint64, group string) (failed []uint64, err error) {
	for since := time.Now(); ; {
		failed, err = d.Scatter(context.WithoutCancel(ctx), regions, group)
		if err != nil || len(failed) == 0 || time.Since(since) > refusedWait {
			return failed, err
		}
		regions = failed
		select {
		case <-ctx.Done():
			return failed, nil
		case <-time.After(scatterPoll):
		}
	}
}

// awaitArrival waits for a region until ctx is done. It asks at least once.
func awaitArrival(ctx context.Context, d Driver, region uint64) (ok bool, err error) {
	for {
		moves, err := d.IsScattering(context.WithoutCancel(ctx), region)
		if err != nil || !moves {
			return err == nil, err
		}
		select {
		case <-ctx.Done():
			return false, nil
		case <-time.After(scatterPoll):
		}
	}
}
