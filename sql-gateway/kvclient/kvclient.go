// Package kvclient keeps the former import path of the Go client working.
//
// Deprecated: use github.com/scree-db/scree/storage/kvclient, which exports all of these names.
package kvclient

import "github.com/scree-db/scree/storage/kvclient"

// Client types.
//
// Deprecated: use the types in storage/kvclient.
type (
	Backoff   = kvclient.Backoff
	Client    = kvclient.Client
	Dialer    = kvclient.Dialer
	Fence     = kvclient.Fence
	Flashback = kvclient.Flashback
	Iterator  = kvclient.Iterator
	KeyRange  = kvclient.KeyRange
	Options   = kvclient.Options
	Placement = kvclient.Placement
	ReadFrom  = kvclient.ReadFrom
	Region    = kvclient.Region
	Snapshot  = kvclient.Snapshot
	Store     = kvclient.Store
	Task      = kvclient.Task
	Txn       = kvclient.Txn
)

// Error types.
//
// Deprecated: use the types in storage/kvclient.
type (
	DeadlockError          = kvclient.DeadlockError
	GCTooEarlyError        = kvclient.GCTooEarlyError
	KeyExistsError         = kvclient.KeyExistsError
	LockTimeoutError       = kvclient.LockTimeoutError
	RegionUnavailableError = kvclient.RegionUnavailableError
	TxnTooLargeError       = kvclient.TxnTooLargeError
	UndeterminedError      = kvclient.UndeterminedError
	WriteConflictError     = kvclient.WriteConflictError
)

// Sentinel errors.
//
// Deprecated: use the errors in storage/kvclient.
var (
	ErrEmptyValue  = kvclient.ErrEmptyValue
	ErrFenced      = kvclient.ErrFenced
	ErrInFlashback = kvclient.ErrInFlashback
	ErrLockNoWait  = kvclient.ErrLockNoWait
	ErrRolledBack  = kvclient.ErrRolledBack
)

// Constants for Snapshot.From and Txn.Lock.
//
// Deprecated: use the constants in storage/kvclient.
const (
	FromLeader   = kvclient.FromLeader
	FromFollower = kvclient.FromFollower
	FromAny      = kvclient.FromAny
	FromAnyStale = kvclient.FromAnyStale
	NoWait       = kvclient.NoWait
)

// New returns a client.
//
// Deprecated: use New or Open in storage/kvclient.
func New(p Placement, d Dialer, opts Options) *Client { return kvclient.New(p, d, opts) }
