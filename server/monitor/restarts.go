package monitor

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/overload"
)

// restartsTimeout outlasts the change of the leading placement driver that a graceful stop may cause.
const restartsTimeout = 2 * time.Second

// restarts has the stores that are in a planned restart, whose silence is no fault. One goroutine owns it.
type restarts struct {
	list   func(context.Context) ([]uint64, error)
	log    *slog.Logger
	stores []uint64
}

// refresh asks the placement driver if some store is suspected. The answer is newer than the suspicion, so it has every stop that
// may have caused it. Without an answer, only the stores of the last one are excused, and only while suspicions last.
func (r *restarts) refresh(ctx context.Context, suspected bool) {
	if !suspected {
		r.stores = nil
		return
	}
	ctx, cancel := context.WithTimeout(ctx, overload.Stretch(restartsTimeout))
	defer cancel()
	if stores, err := r.list(ctx); err == nil {
		r.stores = stores
	} else {
		r.log.Debug("cannot list the stores that are restarting", "err", err)
	}
}

func (r *restarts) has(store uint64) bool { return slices.Contains(r.stores, store) }
