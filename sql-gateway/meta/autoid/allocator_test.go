package autoid

import (
	"context"
	"fmt"
	"maps"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/autoinc"
	"github.com/scree-db/scree/storage/kvclient"
)

// counters is an in-memory store for transactions that run one at a time.
type counters map[string][]byte

func (c counters) begin(context.Context) (Txn, error) {
	return &memTxn{store: c, writes: make(counters)}, nil
}

type memTxn struct {
	Txn           // Scan is not implemented
	store, writes counters
}

func (t *memTxn) Get(_ context.Context, key []byte) ([]byte, error) { return t.store[string(key)], nil }
func (t *memTxn) Set(key, val []byte) error                         { t.writes[string(key)] = val; return nil }
func (t *memTxn) Commit(context.Context) error                      { maps.Copy(t.store, t.writes); return nil }
func (t *memTxn) Rollback()                                         {}

// A statement that waits for another statement's reservation stops waiting when its context is cancelled.
func TestWaitForRangeEndsWithContext(t *testing.T) {
	a, table := New(make(counters).begin, nil, nil), &schema.Table{ID: 100}
	require.True(t, a.get(RowIDPrefix, table.ID).use.TryAcquire(1))
	require.True(t, a.get(AutoIncPrefix, table.ID).use.TryAcquire(1))
	for name, wait := range map[string]func(context.Context) error{
		"row id":         func(ctx context.Context) error { _, err := a.NextRowID(ctx, table, 1); return err },
		"auto increment": func(ctx context.Context) error { return a.BumpAutoInc(ctx, table, 7) },
	} {
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- wait(ctx) }()
		cancel()
		require.ErrorIs(t, <-ended, context.Canceled, name)
	}
}

// recordingOwner serves one counter, and counts its requests.
type recordingOwner struct {
	Owner          // Peek is not implemented
	next, requests uint64
	err            error
}

func (o *recordingOwner) Do(_ context.Context, r autoinc.Request) (uint64, error) {
	first := max(o.next, r.Least)
	o.next, o.requests = first+r.Count, o.requests+1
	return first, o.err
}

// A given value below one that the gateway has seen needs no request, until the schema changes.
func TestOldGivenValuesNeedNoRequest(t *testing.T) {
	owner, table, version := &recordingOwner{next: 50}, &schema.Table{ID: 100}, int64(1)
	a := New(make(counters).begin, owner, func() int64 { return version })
	for _, step := range []struct{ version, given, requests uint64 }{{1, 7, 1}, {1, 49, 1}, {1, 50, 2}, {1, 50, 2}, {2, 7, 3}} {
		version = int64(step.version)
		require.NoError(t, a.BumpAutoInc(t.Context(), table, step.given))
		require.Equal(t, step.requests, owner.requests, step)
	}
}

func TestErrorsOfOwnerHaveMySQLCodes(t *testing.T) {
	for code, err := range map[uint16]error{
		mysql.ErrAutoincReadFailed:   status.Error(autoinc.Exhausted, "used up"),
		mysql.ErrDiskFull:            &kvclient.DiskFullError{},
		sqlerr.CodePDTimeout:         status.Error(autoinc.Unreachable, "not leader"),
		sqlerr.CodeRegionUnavailable: &kvclient.UndeterminedError{Cause: context.DeadlineExceeded},
	} {
		_, err := New(nil, &recordingOwner{err: err}, func() int64 { return 1 }).NextAutoInc(t.Context(), &schema.Table{ID: 100}, 1)
		require.ErrorContains(t, err, fmt.Sprint("ERROR ", code))
	}
}
