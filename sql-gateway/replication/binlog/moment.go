package binlog

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// Moment is where a log was at a timestamp.
type Moment struct {
	changes.Position        // behind the last transaction
	Last             uint64 // its sequence number, 0 for none
}

// waitStep is between looks at whether a log has got as far as a timestamp. It lags behind by some milliseconds.
const waitStep = 5 * time.Millisecond

// At finds the transactions that a snapshot at a timestamp sees. It waits until the log has all of them.
func At(ctx context.Context, log changes.Log, ts uint64) (Moment, error) {
	state, err := log.State(ctx)
	for err == nil && state.CommitTS < ts {
		select {
		case <-ctx.Done():
			return Moment{}, context.Cause(ctx)
		case <-time.After(waitStep):
			state, err = log.State(ctx)
		}
	}
	if err != nil {
		return Moment{}, err
	}
	// The first transaction that the snapshot does not see is the last one, or behind it, unless the snapshot is older than others.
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
