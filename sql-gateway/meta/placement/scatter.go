package placement

import (
	"context"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/pdclient"
)

const (
	// scatterPoll is how often Scatter polls the placement driver.
	scatterPoll = 50 * time.Millisecond
	// scatterRetryTime is how long Scatter retries regions that cannot be scheduled. Right after a split, not all replicas are
	// ready.
	scatterRetryTime = 3 * time.Second
	// electionTime is how much longer than the moves a leader of the placement drivers is waited for.
	electionTime = 40 * time.Second
)

// Scatter spreads regions over the stores, evenly within a group. It waits up to wait for the moves and returns the number of
// regions that have been scattered.
func Scatter(ctx context.Context, d Driver, regions []uint64, group string, wait time.Duration) (arrived int, err error) {
	limited, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	calls, stop := context.WithTimeout(pdclient.WaitForLeader(ctx), wait+electionTime)
	defer stop()
	failed, err := requestScatter(calls, limited, d, regions, group)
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
			if ok, err = awaitScattered(calls, limited, d, id); err != nil {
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

// requestScatter submits regions for scattering, and retries those that cannot be scheduled yet, until limited is done.
func requestScatter(ctx, limited context.Context, d Driver, regions []uint64, group string) (failed []uint64, err error) {
	for since := time.Now(); ; {
		failed, err = d.Scatter(ctx, regions, group)
		if err != nil || len(failed) == 0 || time.Since(since) > scatterRetryTime {
			return failed, err
		}
		regions = failed
		if clock.Sleep(limited, scatterPoll) != nil {
			return failed, nil
		}
	}
}

// awaitScattered waits until a region has been scattered or limited is done. It polls at least once.
func awaitScattered(ctx, limited context.Context, d Driver, region uint64) (ok bool, err error) {
	for {
		moves, err := d.IsScattering(ctx, region)
		if err != nil || !moves {
			return err == nil, err
		}
		if clock.Sleep(limited, scatterPoll) != nil {
			return false, nil
		}
	}
}
