// Package clockjump keeps the wrong clock of a sole machine from deleting data.
//
// Such a machine cannot distinguish a long downtime from a clock that has jumped ahead. Both leave a gap in the readings that the
// gateways store under m_clock. Until a majority of clocks or the operator confirms it, that gap does not count as age. What is
// deleted meanwhile would also have expired without it, so nothing accumulates if no confirmation ever comes.
//
// The cluster's time and its timestamps have separate tracks, because only the former goes back when the clock is corrected.
package clockjump

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// Variable is the global variable with which the operator confirms the jumps up to a Unix time.
const Variable = "scree_clock_confirmed"

var recordKey = []byte("m_clock")

// record is the stored history of both clocks.
type record struct {
	Time       track `json:"time"`
	Timestamps track `json:"timestamps"`
}

// Guard finds the jumps of the cluster's clocks. It is safe for concurrent use. A nil *Guard finds none.
type Guard struct {
	Client *kvclient.Client
	Clock  *clusterclock.Clock
	// Confirmed returns the value of Variable.
	Confirmed func() int64
	Log       *slog.Logger
}

// Discount is Jumps.Discount for a time on the cluster's clock.
func (g *Guard) Discount(ctx context.Context, cutoff time.Time) (time.Time, error) {
	r, err := g.observe(ctx)
	return r.Time.Jumps.Discount(cutoff), err
}

// DiscountTS is Jumps.Discount for a timestamp.
func (g *Guard) DiscountTS(ctx context.Context, cutoff uint64) (uint64, error) {
	r, err := g.observe(ctx)
	at := tso.Time(cutoff)
	return tso.Sub(cutoff, at.Sub(r.Timestamps.Jumps.Discount(at))), err
}

// Note stores a reading of the clocks if one is due. Gateways call it every few seconds, so that only real gaps remain.
func (g *Guard) Note(ctx context.Context) error {
	_, err := g.observe(ctx)
	return err
}

// observe returns the record as of now. It includes every jump that the caller can have seen.
func (g *Guard) observe(ctx context.Context) (r record, err error) {
	if g == nil {
		return r, nil
	}
	txn, err := g.Client.Begin(ctx)
	if err != nil {
		return r, err
	}
	defer txn.Rollback()
	stored, err := txn.Get(ctx, recordKey)
	if err == nil && stored != nil {
		err = json.Unmarshal(stored, &r)
	}
	if err != nil {
		return r, fmt.Errorf("read the jumps of the clock: %w", err)
	}
	now, state, confirmed := g.Clock.Now().Round(0), g.Clock.State(), time.Unix(g.Confirmed()+1, 0)
	if state == clusterclock.Confirmed && now.After(confirmed) {
		confirmed = now
	}
	last := r.Time.Seen
	timeChanged, jumped := r.Time.observe(now, confirmed, state == clusterclock.Alone)
	timestampsChanged, _ := r.Timestamps.observe(tso.Time(txn.StartTS()), confirmed, state == clusterclock.Alone)
	if !timeChanged && !timestampsChanged {
		return r, nil
	}
	txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull) // the callers free space
	if err := kvutil.SetJSON(txn, recordKey, r); err != nil {
		return r, err
	}
	if err := txn.Commit(ctx); kvutil.IsRace(err) { // another caller has stored the same gap
		return r, nil
	} else if err != nil {
		return r, fmt.Errorf("store a reading of the clock: %w", err)
	}
	if jumped {
		g.Log.Warn("the clock has jumped, or the cluster was down; that time does not count towards the age of rows, versions, logs and "+
			"backups until you check the clock and run SET GLOBAL "+Variable+" = UNIX_TIMESTAMP()", "from", last, "to", now)
	}
	return r, nil
}
