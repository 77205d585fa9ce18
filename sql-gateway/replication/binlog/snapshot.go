package binlog

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Moment is the position of the log at a timestamp.
type Moment struct {
	changes.Position        // end of the last transaction
	Last             uint64 // sequence number of that transaction, or 0
}

// pollInterval is how often At checks whether the log has reached a timestamp. The log lags commits by a few milliseconds.
const pollInterval = 5 * time.Millisecond

// At returns the position after the last transaction that a snapshot at ts sees. It waits until the log has reached ts.
func At(ctx context.Context, log changes.Log, ts uint64) (Moment, error) {
	state, err := log.State(ctx)
	for err == nil && state.CommitTS < ts {
		select {
		case <-ctx.Done():
			return Moment{}, context.Cause(ctx)
		case <-time.After(pollInterval):
			state, err = log.State(ctx)
		}
	}
	if err != nil {
		return Moment{}, err
	}
	// Binary search for the first transaction that the snapshot does not see. Probe the last transaction first, because a recent
	// snapshot usually sees all of them.
	low, high, out := state.Oldest, state.Next, Moment{state.End, state.Next - 1}
	for next := high - 1; low < high; next = low + (high-low)/2 {
		t, err := transactionAt(ctx, log, next)
		if err != nil {
			return Moment{}, err
		}
		if t.CommitTS <= ts {
			low = next + 1
			continue
		}
		high, out = next, Moment{t.Start, next - 1}
	}
	return out, nil
}

// transactionAt reads one transaction, without its rows.
func transactionAt(ctx context.Context, log changes.Log, seq uint64) (changes.Transaction, error) {
	r, err := log.Read(ctx, seq)
	if err != nil {
		return changes.Transaction{}, err
	}
	defer r.Close()
	t, err := r.Next(ctx)
	if err != nil {
		return changes.Transaction{}, err
	}
	return changes.Transaction{Seq: t.Seq, CommitTS: t.CommitTS, Start: t.Start, End: t.End}, nil
}
