package transaction

import (
	"context"
	"fmt"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Snapshot is the timestamp of a historical read, with the schema at that timestamp. As in TiDB, there are five ways to request
// one, each with its own scope:
//
//	SELECT ... FROM t AS OF TIMESTAMP x              this statement
//	SET TRANSACTION READ ONLY AS OF TIMESTAMP x      the next transaction or query (Characteristics.ReadTS)
//	START TRANSACTION READ ONLY AS OF TIMESTAMP x    this transaction
//	SET tidb_read_staleness = -n                     queries outside transactions: stale reads, at most n seconds old
//	SET tidb_snapshot = x                            all statements until it is set to '' (State.SetSnapshot)
type Snapshot struct {
	TS     uint64
	Schema *schema.Snapshot
}

// Snapshot returns the historical snapshot that statements read, or nil if they read current data.
func (s *State) Snapshot() *Snapshot {
	if s.txn != nil {
		return s.txn.Snapshot
	}
	return s.snapshot
}

// Schema returns the schema that statements see: that of the historical snapshot, or else the current one.
func (s *State) Schema() *schema.Snapshot {
	if p := s.Snapshot(); p != nil {
		return p.Schema
	}
	return s.gateway.Catalog.Current()
}

// Historical reports whether the open transaction is a historical read.
func (s *State) Historical() bool { return s.txn != nil && s.txn.Snapshot != nil }

// ReadsNext reports whether SET TRANSACTION has set a historical timestamp for the next transaction or query.
func (s *State) ReadsNext() bool { return s.next.ReadTS != 0 }

// TakeReadTS returns the read timestamp for a query without an AS OF clause, or 0 for current data. If the timestamp comes from SET
// TRANSACTION, it clears the characteristics of the next transaction.
func (s *State) TakeReadTS() uint64 {
	if s.next.ReadTS != 0 {
		return s.consumeNext().ReadTS
	}
	if s.snapshot != nil {
		return s.snapshot.TS
	}
	return 0
}

// OpenAt starts a historical transaction at ts.
func (s *State) OpenAt(ctx context.Context, ts uint64) (*Transaction, error) {
	s.startTS.Store(ts) // publish first, so that GC cannot remove the versions after At has checked them
	p, err := s.At(ctx, ts)
	if err != nil {
		s.startTS.Store(0)
		return nil, err
	}
	kv := s.gateway.Client.BeginAt(ts)
	s.txn = &Transaction{InternalTxn: kv.Internal(), Snapshot: p, snap: newSnapshot(kv, nil, false), since: time.Now()}
	return s.txn, nil
}

// BeginAt implements START TRANSACTION READ ONLY AS OF TIMESTAMP.
func (s *State) BeginAt(ctx context.Context, ts uint64) error {
	if s.ReadsNext() {
		return historicalError("start transaction read only as of is forbidden after set transaction read only as of")
	}
	if err := s.Commit(ctx); err != nil {
		return err
	}
	if _, err := s.OpenAt(ctx, ts); err != nil {
		return err
	}
	s.begun, s.snapshot, s.readOnly = true, nil, false // CheckWrite rejects writes
	return nil
}

// SetNextReadTS implements SET TRANSACTION READ ONLY AS OF TIMESTAMP. A ts of 0 clears the setting.
func (s *State) SetNextReadTS(ctx context.Context, ts uint64) error {
	if err := s.checkNoTransaction(); err != nil {
		return err
	}
	if ts != 0 {
		if _, err := s.At(ctx, ts); err != nil {
			return err
		}
		s.snapshot = nil
	}
	s.next.ReadTS = ts
	return nil
}

// SetSnapshot implements SET tidb_snapshot. A ts of 0 returns to current data.
func (s *State) SetSnapshot(ctx context.Context, ts uint64) (err error) {
	if err := s.checkNoTransaction(); err != nil {
		return err
	}
	if ts == 0 {
		s.snapshot = nil
		return nil
	}
	p, err := s.At(ctx, ts)
	if err == nil {
		s.snapshot, s.next.ReadTS = p, 0
	}
	return err
}

// At returns the snapshot at ts. It fails if ts is in the future or below the GC safe point. Afterwards, the versions at ts are
// protected from garbage collection only if ts is a session's StartTS.
func (s *State) At(ctx context.Context, ts uint64) (*Snapshot, error) {
	return s.gateway.snapshot(ctx, ts, s.zone())
}

// snapshot implements State.At. Error messages show times in zone.
func (g *Gateway) snapshot(ctx context.Context, ts uint64, zone *time.Location) (*Snapshot, error) {
	if err := g.waitForTS(ctx, ts); err != nil {
		return nil, err
	}
	if g.SafePoints != nil {
		state, err := g.SafePoints.GCState(ctx)
		if err != nil {
			return nil, err
		}
		if safe := max(state.TxnSafePoint, state.GcSafePoint); ts < safe {
			const layout = "2006-01-02 15:04:05.000 -0700"
			return nil, tooEarly("GC life time is shorter than transaction duration, transaction starts at %s, GC safe point is %s",
				tso.Time(ts).In(zone).Format(layout), tso.Time(safe).In(zone).Format(layout))
		}
	}
	schema, err := g.Catalog.At(ctx, ts)
	return &Snapshot{ts, schema}, err
}

// clockLagMax is how far the cluster's TSO clock may lag behind this machine's clock. The TSO clock advances in steps, several
// times a second, so NOW() can briefly be ahead of it.
const clockLagMax = 500 * time.Millisecond

// waitForTS waits until the TSO clock has reached ts, so that no later commit can get a lower timestamp. It fails if ts is more
// than clockLagMax in the future.
func (g *Gateway) waitForTS(ctx context.Context, ts uint64) error {
	for {
		now, err := g.Client.TS(ctx)
		if err != nil || ts <= now {
			return err
		}
		ahead := tso.Time(ts).Sub(tso.Time(now))
		if ahead > clockLagMax {
			return tooEarly("cannot set read timestamp to a future time, readTS: %d, currentTS: %d", ts, now)
		}
		if err := clock.Sleep(ctx, max(ahead, time.Millisecond)); err != nil {
			return err
		}
	}
}

// CheckWrite rejects writes in a historical transaction, while one is pending, and while tidb_snapshot is set.
func (s *State) CheckWrite() error {
	if s.Historical() || s.ReadsNext() {
		return errHistoricalWrite
	}
	return s.CheckSnapshot()
}

// CheckSnapshot returns an error while tidb_snapshot is set. It guards statements, such as DDL, that commit the open transaction
// before they write.
func (s *State) CheckSnapshot() error {
	if s.snapshot != nil {
		return errSnapshotWrite
	}
	return nil
}

func tooEarly(format string, args ...any) error {
	return &sqlerr.Error{Code: sqlerr.CodeGCTooEarly, Message: fmt.Sprintf(format, args...)}
}

// TiDB's errors for writes during a historical read have no specific error code.
var (
	errHistoricalWrite = historicalError("only support read-only statement during read-only staleness transactions")
	errSnapshotWrite   = historicalError("can not execute write statement when 'tidb_snapshot' is set")
)

func historicalError(message string) error {
	return &sqlerr.Error{Code: mysql.ErrUnknown, Message: message}
}
