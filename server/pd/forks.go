package pd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/claim"
)

// If a placement driver and stores are restored from copies of the same time, nothing shows that they are older, and they begin a
// second history. A store of the first history reveals that later: it knows a stamp that one of their starts has skipped.

// start is the step of a store's directory from its last stamp to the first one of a new process.
type start struct {
	From claim.Stamp `json:"from"`
	Run  uint64      `json:"run"`
}

// keptStarts is how many starts of each store are recorded.
const keptStarts = 32

func startsKey(id uint64) string { return fmt.Sprintf("%s%020d", keyStarts, id) }

func (c *Core) loadStarts(ctx context.Context) error {
	c.starts = map[uint64][]start{}
	return loadByID(ctx, c.state, keyStarts, func(id uint64, value []byte) error {
		var list []start
		err := json.Unmarshal(value, &list)
		c.starts[id] = list
		return err
	})
}

func (c *Core) saveStarts(ctx context.Context, id uint64, list []start) error {
	list = list[max(0, len(list)-keptStarts):]
	value, err := json.Marshal(list)
	if err != nil {
		return err
	}
	if err := c.state.Save(ctx, Pair{startsKey(id), value}); err != nil {
		return err
	}
	c.starts[id] = list
	return nil
}

// checkHistory keeps two histories apart. If the stores on copies may have served, it refuses the starting witness. Otherwise it
// makes their stamps outdated, which stops them.
func (c *Core) checkHistory(ctx context.Context, witness uint64, cl claim.Claim) error {
	forked := slices.DeleteFunc(slices.Sorted(maps.Keys(cl.Peers.Stamps)), func(id uint64) bool {
		seen := cl.Peers.Stamps[id]
		skipped := func(s start) bool { return s.From.Before(seen) && seen.Run < s.Run }
		return id == witness || c.isRemoved(id) || !slices.ContainsFunc(c.starts[id], skipped)
	})
	if len(forked) == 0 {
		return nil
	}
	c.log.Error("stores have started on older copies of their directories", "stores", forked, "witness", witness)
	running := c.membersExcept(func(id uint64) bool { return !c.isPresent(id) })
	if cl.Starting && (len(forked) > 1 || len(running) > 1) {
		return refuse(pdpb.ErrorType_INVALID_VALUE, "stores %v have gone on from older copies of their directories, without the later "+
			"writes in this one. Start a new store on an empty directory, and keep this one if you need those writes", forked)
	}
	for _, id := range forked {
		if err := c.changeDirectory(ctx, id, func(d *directory) { d.Stamp.Seq = math.MaxUint64 }); err != nil {
			return err
		}
		if err := c.saveStarts(ctx, id, nil); err != nil {
			return err
		}
	}
	return nil
}
