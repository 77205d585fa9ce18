package pd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/pingcap/kvproto/pkg/pdpb"

	"github.com/scree-db/scree/server/pd/claim"
)

// If a placement driver and stores are restored from copies of the same time, nothing shows that they are older, and they begin a
// second history. A store of the first history reveals that later: it knows a stamp that one of their starts has skipped.

func startsKey(id uint64) string { return fmt.Sprintf("%s%020d", keyStarts, id) }

func (c *Core) loadStarts(ctx context.Context) error {
	c.starts = map[uint64]claim.History{}
	return loadByID(ctx, c.state, keyStarts, func(id uint64, value []byte) error {
		var list claim.History
		err := json.Unmarshal(value, &list)
		c.starts[id] = list
		return err
	})
}

func (c *Core) saveStarts(ctx context.Context, id uint64, list claim.History) error {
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
		return id == witness || c.isRemoved(id) || !c.starts[id].Skips(cl.Peers.Stamps[id])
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
		if err := c.changeDirectory(ctx, id, func(d *directory) { d.Stamp.Seq = claim.RevokedSeq }); err != nil {
			return err
		}
		if err := c.saveStarts(ctx, id, nil); err != nil {
			return err
		}
	}
	return nil
}
