package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
)

// A log consists of MVCC versions, and is right only if the cluster has removed no data in any other way since the checkpoint. Each
// removal is recorded before it takes effect, and a flush looks for such records after it has read its changes. If there is one,
// the flush writes nothing, and the log restarts with a full backup. That leaves a gap, in which no restore is possible.

// errDiscontinuity means that the log cannot continue from its checkpoint.
var errDiscontinuity = errors.New("the log backup cannot continue")

// errHistoryChanged is the errDiscontinuity of a new LogOptions.HistoryID.
var errHistoryChanged = fmt.Errorf("%w: an unsafe recovery or a client's range deletion has removed data", errDiscontinuity)

// checkHistory returns errHistoryChanged if the history ID is not that of the checkpoint.
func (l *logWriter) checkHistory(ctx context.Context) error {
	if id, err := l.HistoryID(ctx); err != nil || id == l.historyID {
		return err
	}
	return errHistoryChanged
}

// checkRetained returns errDiscontinuity if a table or index that the segment covers has been deleted ahead of garbage collection.
func (w *segmentBuilder) checkRetained(ctx context.Context) error {
	store := catalog.FromClient(w.c)
	ts, err := w.c.TS(ctx)
	if err != nil {
		return err
	}
	now, err := w.visible.At(ctx, store, ts)
	if err != nil {
		return err
	}
	reduced := slices.Concat(w.reduced, w.visible.Reduced(now))
	if len(reduced) == 0 {
		return nil
	}
	// A flashback also frees the IDs of the indexes that it removes, so an index with such an ID may be another one by now.
	if flashback, err := catalog.HasFlashbackSince(ctx, store, w.checkpoint); err != nil || flashback {
		return cmp.Or(err, fmt.Errorf("%w: FLASHBACK CLUSTER has removed tables or indexes", errDiscontinuity))
	}
	lost, err := catalog.FirstLost(ctx, store, reduced)
	if err != nil || lost == "" {
		return err
	}
	return fmt.Errorf("%w: data of table %s was deleted early, as on a full disk", errDiscontinuity, lost)
}

// restart takes a new full backup after cause, an errDiscontinuity.
func (l *logWriter) restart(ctx context.Context, cause error) error {
	l.Logger.Warn("restarting the log backup with a full backup", "cause", cause)
	return l.takeBaseBackup(ctx)
}
