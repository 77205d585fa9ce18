package gcworker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/storage/kvclient"
)

// leaseKey holds a state as JSON.
var leaseKey = []byte("m_gc_lease")

// leaseTime is how long a leader that is not heard of is waited for. It is renewed when half of it is over.
const leaseTime = 2 * time.Minute

// state is who leads, and what was done last.
type state struct {
	Leader    string `json:"leader"`
	Expires   uint64 `json:"expires"`    // timestamp
	LastRun   uint64 `json:"last_run"`   // timestamp
	SafePoint uint64 `json:"safe_point"` // of the last run
}

// election elects the gateway that collects garbage.
func (w *Worker) election() *coordination.Election[state] {
	return &coordination.Election[state]{
		ID: w.o.ID, TTL: leaseTime, RenewWithin: leaseTime / 2, Modify: w.update, IsGone: w.o.IsGone,
		Lease: func(s *state) (*string, *uint64) { return &s.Leader, &s.Expires },
	}
}

// lead takes or renews the lease if it can be had.
func (w *Worker) lead(ctx context.Context, now uint64) (s *state, leads bool, err error) {
	s, _, err = w.election().Campaign(ctx, now)
	if errors.Is(err, coordination.ErrNotLeader) || errors.As(err, new(*kvclient.WriteConflictError)) {
		return s, false, nil
	}
	return s, err == nil, err
}

// resign ends this gateway's lease, if it may have one.
func (w *Worker) resign(ctx context.Context) (err error) {
	if w.leads {
		err = w.election().Resign(ctx)
		w.leads = err != nil
	}
	return err
}

// ran notes a run.
func (w *Worker) ran(ctx context.Context, now, safePoint uint64) error {
	_, err := w.election().Update(ctx, func(_ *kvclient.Txn, s *state) (*state, error) {
		next := *s
		next.LastRun, next.SafePoint = now, safePoint
		return &next, nil
	})
	return err
}

// update changes the state in a transaction. A missing record counts as the zero state.
func (w *Worker) update(ctx context.Context, change coordination.Change[state]) (*state, error) {
	s := new(state)
	err := inTxn(ctx, w.o.Client, leaseKey, func(txn *kvclient.Txn, old []byte) ([]byte, error) {
		if err := decode(old, s); err != nil {
			return nil, err
		}
		next, err := change(txn, s)
		if err != nil || next == nil {
			return nil, err
		}
		s = next
		return json.Marshal(s)
	})
	return s, err
}

// inTxn reads a key and writes what change makes of it, unless that is nil.
func inTxn(ctx context.Context, c *kvclient.Client, key []byte, change func(txn *kvclient.Txn, old []byte) ([]byte, error)) error {
	txn, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull) // collection frees space
	old, err := txn.Get(ctx, key)
	if err != nil {
		return err
	}
	val, err := change(txn, old)
	if err != nil || val == nil {
		return err
	}
	if err := txn.Set(key, val); err != nil {
		return err
	}
	return txn.Commit(ctx)
}

// decode reads a record that may not be there yet.
func decode(record []byte, to any) error {
	if record == nil {
		return nil
	}
	if err := json.Unmarshal(record, to); err != nil {
		return fmt.Errorf("record of the garbage collection: %w", err)
	}
	return nil
}
