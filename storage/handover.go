package storage

import (
	"context"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
)

// HandoverStore is a Store that passes the in-memory state of a leadership on to the next one. A leadership is one term and one
// epoch version of a region, so it ends with a change of leader, a split or a merge.
type HandoverStore interface {
	// HandOver leaves state, which is not empty, to the leadership that follows at. The caller must keep state current: it may not
	// change the original until WithdrawHandover has succeeded, even after an error. The leadership must have begun, as that of
	// a Snapshot has; to have won the election is not enough.
	HandOver(ctx context.Context, at Region, state []byte) error
	// WithdrawHandover makes sure that no leadership gets the state of at. Errors are those of Store.Write.
	WithdrawHandover(ctx context.Context, at Region) error
}

// Succession describes the beginning of a leadership on this store.
type Succession struct {
	Region *metapb.Region
	Term   uint64
	// States has what the predecessors have handed over: two after a merge, and otherwise one. After a split, it also covers keys
	// of other regions. It is nil if a predecessor has ended without a handover.
	States [][]byte
	// Unbroken is set if States is nil. For at least so long before this term, every leadership had begun with a handover.
	Unbroken time.Duration
}
