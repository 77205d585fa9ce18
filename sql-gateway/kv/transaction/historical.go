package transaction

import (
	"context"
	"fmt"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Snapshot is a moment of the past that reads go back to, with the schema of that time. There are five ways there, as in TiDB:
//
//	SELECT ... FROM t AS OF TIMESTAMP x              this statement
//	SET TRANSACTION READ ONLY AS OF TIMESTAMP x      the next transaction or query (Characteristics.ReadTS)
//	START TRANSACTION READ ONLY AS OF TIMESTAMP x    this transaction
//	SET tidb_read_staleness = -n                     queries outside of transactions: what replicas know, n seconds old at most
//	SET tidb_snapshot = x                            everything until it is set to '' (State.SetSnapshot)
type Snapshot struct {
	TS     uint64
	Schema *schema.Snapshot
}

// Snapshot is the moment that statements see, nil for the present.
func (s *State) Snapshot() *Snapshot {
	if s.txn != nil {
		return s.txn.Snapshot
	}
	return s.snapshot
}

// Schema is the one that statements see.
func (s *State) Schema() *schema.Snapshot {
	if p := s.Snapshot(); p != nil {
		return p.Schema
	}
	return s.gateway.Catalog.Current()
}

// Historical reports whether the open transaction is one of the past.
func (s *State) Historical() bool { return s.txn != nil && s.txn.Snapshot != nil }

// ReadsNext reports whether SET TRANSACTION has given the next transaction or query a time of the past.
func (s *State) ReadsNext() bool { return s.next.ReadTS != 0 }

// TakeReadTS is the time that a query reads which says nothing itself, 0 for the present. What SET TRANSACTION said is over then.
func (s *State) TakeReadTS() uint64 {
	if s.next.ReadTS != 0 {
		return s.takeNext().ReadTS
	}
	if s.snapshot != nil {
		return s.snapshot.TS
	}
	return 0
}

// OpenAt starts a transaction at a time of the past.
func (s *State) OpenAt(ctx context.Context, ts uint64) (*Transaction, error) {
	s.startTS.Store(ts) // before looking whether its versions are there: they stay
	p, err := s.At(ctx, ts)
	if err != nil {
		s.startTS.Store(0)
		return nil, err
	}
	s.txn = &Transaction{Txn: s.gateway.Client.BeginAt(ts), Snapshot: p, since: time.Now()}
	return s.txn, nil
}

// BeginAt is START TRANSACTION READ ONLY AS OF TIMESTAMP.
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
	s.begun, s.snapshot, s.readOnly = true, nil, false // CheckWrite refuses changes
	return nil
}

// SetNextReadTS is SET TRANSACTION READ ONLY AS OF TIMESTAMP; 0 takes it back.
func (s *State) SetNextReadTS(ctx context.Context, ts uint64) error {
	if err := s.checkNone(); err != nil {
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

// SetSnapshot is SET tidb_snapshot; 0 goes back to the present.
func (s *State) SetSnapshot(ctx context.Context, ts uint64) (err error) {
	if err := s.checkNone(); err != nil {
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

// At finds the schema of a time, unless it is still to come, or its versions may have been collected. Versions at a session's StartTS are
// kept from then on.
func (s *State) At(ctx context.Context, ts uint64) (*Snapshot, error) {
	return s.gateway.snapshot(ctx, ts, s.vars.Location())
}

// snapshot is State.At; errors tell times in zone.
func (g *Gateway) snapshot(ctx context.Context, ts uint64, zone *time.Location) (*Snapshot, error) {
	if err := g.await(ctx, ts); err != nil {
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

// clockLagMax is how far the cluster's clock may be behind this machine's. It steps forward several times a second, so that
// NOW() is ahead of it for a moment.
const clockLagMax = 500 * time.Millisecond

// await returns once the cluster's clock has come to ts, so that no more commits can come below. Times that are really in the
// future are refused.
func (g *Gateway) await(ctx context.Context, ts uint64) error {
	for {
		now, err := g.Client.TS(ctx)
		if err != nil || ts <= now {
			return err
		}
		ahead := tso.Time(ts).Sub(tso.Time(now))
		if ahead > clockLagMax {
			return tooEarly("cannot set read timestamp to a future time, readTS: %d, currentTS: %d", ts, now)
		}
		timer := time.NewTimer(max(ahead, time.Millisecond))
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return context.Cause(ctx)
		}
	}
}

// CheckWrite refuses data changes in historical transactions.
func (s *State) CheckWrite() error {
	if s.Historical() || s.ReadsNext() {
		return errHistoricalWrite
	}
	return s.CheckSnapshot()
}

// CheckSnapshot refuses what commits the open transaction before it changes anything, while tidb_snapshot is set.
func (s *State) CheckSnapshot() error {
	if s.snapshot != nil {
		return errSnapshotWrite
	}
	return nil
}

// codeGCTooEarly is TiDB's code for a timestamp that cannot be read.
const codeGCTooEarly = 9006

func tooEarly(format string, args ...any) error {
	return &sqlerr.Error{Code: codeGCTooEarly, Message: fmt.Sprintf(format, args...)}
}

// TiDB's errors about changes of the past have no codes of their own.
var (
	errHistoricalWrite = historicalError("only support read-only statement during read-only staleness transactions")
	errSnapshotWrite   = historicalError("can not execute write statement when 'tidb_snapshot' is set")
)

func historicalError(message string) error {
	return &sqlerr.Error{Code: mysql.ErrUnknown, Message: message}
}
