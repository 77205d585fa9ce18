package session

import (
	"context"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/waits"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/kv/userlock"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// userLock calls a user-level lock function, such as GET_LOCK.
func (f functions) userLock(name string, args []datum.Datum) (datum.Datum, error) {
	s, ctx := f.e.s, f.e.ctx
	f.e.admission.markIrreversible()
	f.e.setBlocked(true)
	defer f.e.setBlocked(false)
	if err := s.txn.LockIntents(ctx); err != nil { // the next holder expects to wait for the transaction's rows
		return datum.Datum{}, err
	}
	s.txn.RecordAction(transaction.UserLockCall)
	if name == "release_all_locks" {
		return datum.NewInt64(int64(s.releaseUserLocks())), nil
	}
	if err := s.txn.AwaitLease(ctx); err != nil {
		return datum.Datum{}, err
	}
	locks := s.gw.UserLocks.Of(s.gw.Peers.Member, s.id)
	if s.userLocks.IsReserved(args[0]) { // to this attempt, the lock is free
		switch name {
		case "is_free_lock":
			return datum.NewInt64(1), nil
		case "release_lock", "is_used_lock":
			return datum.Datum{}, nil
		}
	}
	switch name {
	case "get_lock":
		defer waits.Enter(ctx, waits.MetadataLock).Leave()
		got, err := locks.Get(ctx, args[0], secondsOf(args[1]))
		if err == nil && got.Int64() == 1 {
			s.userLocks.Acquired(args[0])
		}
		return got, err
	case "release_lock":
		s.userLocks.Released(args[0])
		return locks.Release(ctx, args[0])
	case "is_free_lock":
		return locks.IsFree(ctx, args[0])
	case "is_used_lock":
		return locks.Holder(ctx, args[0])
	default:
		return datum.Datum{}, sqlerr.NotSupported("%s()", strings.ToUpper(name))
	}
}

// releaseUserLocks releases all user-level locks, and returns the number of their acquisitions.
func (s *Session) releaseUserLocks() int {
	s.userLocks.TakeSince(userlock.Mark{})
	return s.gw.UserLocks.ReleaseAll(s.id) - len(s.userLocks.TakeReserved(userlock.Mark{}))
}

// secondsMax caps a number of seconds so that it fits in a time.Duration.
const secondsMax = 1e9

// secondsOf converts d to a number of seconds. It returns 0 for NULL and for text that does not begin with a number.
func secondsOf(d datum.Datum) float64 {
	var f float64
	switch d.Kind() {
	case datum.Int64:
		f = float64(d.Int64())
	case datum.Uint64:
		f = float64(d.Uint64())
	case datum.Float64:
		f = d.Float64()
	case datum.Decimal:
		f = d.Decimal().Float64()
	case datum.Bytes:
		if dec, _, err := value.ParseDecimal(d.Bytes()); err == nil {
			f = dec.Float64()
		}
	}
	return min(f, secondsMax)
}

func sleep(ctx context.Context, d datum.Datum) (datum.Datum, error) {
	secs := secondsOf(d)
	if d.IsNull() || secs < 0 {
		return datum.Datum{}, mysql.NewErr(mysql.ErrWrongArguments, "sleep")
	}
	if err := clock.Sleep(ctx, time.Duration(secs*float64(time.Second))); err != nil {
		return datum.Datum{}, err
	}
	return datum.NewInt64(0), nil
}
