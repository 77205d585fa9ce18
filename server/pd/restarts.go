package pd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/internal/overload"
)

// This file distinguishes planned restarts of stores from faults, for the activity history. A restart begins with the heartbeat
// that announces a graceful stop, and ends shortly after the first heartbeat of the next run. Scheduling ignores it.

// keyStops has the stores that are stopped. The record must outlive the leader, which may be in the node that stops.
const keyStops = keyRoot + "stop/" // + store id: restart.run, decimal

// returnGrace is how long the peers of a store may take to notice its return.
const returnGrace = 5 * time.Second

// restart is the last planned restart of a store.
type restart struct {
	run      int64     // the start timestamp of the run that has announced its stop
	returned time.Time // of the first heartbeat of a later run; zero until then
}

func (c *Core) loadRestarts(ctx context.Context) error {
	c.restarts = map[uint64]restart{}
	return loadByID(ctx, c.state, keyStops, func(id uint64, value []byte) error {
		run, err := strconv.ParseInt(string(value), 10, 64)
		c.restarts[id] = restart{run: run}
		return err
	})
}

// TrackRestart takes in a heartbeat that StoreHeartbeat has accepted. After an error, only a later leader lacks the change.
func (c *Core) TrackRestart(ctx context.Context, stats *pdpb.StoreStats) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	id, s := stats.StoreId, c.stores[stats.StoreId]
	if s == nil {
		return nil
	}
	run, key := s.Meta.StartTimestamp, fmt.Sprintf("%s%020d", keyStops, id)
	switch last, known := c.restarts[id]; {
	case known && last.run == run: // the heartbeats of a store that stops may arrive in any order
	case stats.IsStopping:
		c.restarts[id] = restart{run: run}
		return c.state.Save(ctx, Pair{key, strconv.AppendInt(nil, run, 10)})
	case known && last.returned.IsZero():
		c.restarts[id] = restart{last.run, c.now()}
		return c.state.Save(ctx, Pair{Key: key})
	}
	return nil
}

// RestartingStores returns the stores that are in a planned restart. One that stays away until it counts as down is not.
func (c *Core) RestartingStores() []uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, ids := c.view(), []uint64{}
	for _, id := range slices.Sorted(maps.Keys(c.restarts)) {
		lasts := false
		switch r, s := c.restarts[id], c.stores[id]; {
		case s == nil:
		case r.returned.IsZero():
			lasts = !v.DownTooLong(s)
		default:
			lasts = v.Now.Sub(r.returned) < overload.Stretch(returnGrace)
		}
		if lasts {
			ids = append(ids, id)
		}
	}
	return ids
}
