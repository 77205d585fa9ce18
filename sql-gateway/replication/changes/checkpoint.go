package changes

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// checkpoint records the extent of the log and the writer's lease. Every write to the log updates the checkpoint in the same
// transaction, and only the lease holder appends. Two writers therefore cannot both continue from the same checkpoint. Segments at
// or after Next were left by a failed writer, and the next writer overwrites them.
type checkpoint struct {
	UUID   []byte `json:"uuid"`
	Oldest uint64 `json:"oldest"`
	Next   uint64 `json:"next"`
	Position
	// TS is the resolved timestamp: the log is complete up to it. Of the later transactions, the log has those up to Last.
	TS   uint64   `json:"ts"`
	Last txnOrder `json:"last"`

	// LacksRoot is set if a replica can start without a copy, and no statement has created root there yet; see root.go.
	LacksRoot bool `json:"lacks_root,omitempty"`

	Writer  string `json:"writer"`  // the gateway that holds the lease
	Expires uint64 `json:"expires"` // the timestamp at which the lease expires
	// Revision is incremented by every write. It identifies a write whose commit outcome was undetermined.
	Revision uint64 `json:"revision"`
	// Failure is set while the writer's attempts to continue the log fail.
	Failure failure `json:"failure,omitzero"`
}

// txnOrder is the sort key of a transaction in the log: its commit timestamp, then its start timestamp. Rows is set for the rows
// that a schema change published, which follow its statement.
type txnOrder struct {
	Commit uint64 `json:"commit"`
	Start  uint64 `json:"start"`
	Rows   bool   `json:"rows,omitempty"`
}

func (p txnOrder) before(o txnOrder) bool {
	switch {
	case p.Commit != o.Commit:
		return p.Commit < o.Commit
	case p.Start != o.Start:
		return p.Start < o.Start
	default:
		return !p.Rows && o.Rows
	}
}

func (c *checkpoint) state() State {
	return State{Oldest: c.Oldest, Next: c.Next, End: c.Position, CommitTS: c.TS}
}

func (c *checkpoint) olderThan(o *checkpoint) bool {
	return c.Revision < o.Revision || c.Revision == o.Revision && c.TS < o.TS
}

func newUUID() ([]byte, error) {
	id := make([]byte, 16)
	if _, err := rand.Read(id); err != nil {
		return nil, err
	}
	id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80 // UUID version 4, see RFC 9562
	return id, nil
}

// kvReader is a transaction or a snapshot.
type kvReader interface {
	Get(ctx context.Context, key []byte) ([]byte, error)
}

// readCheckpoint reads the checkpoint. It returns nil if the cluster has no log.
func readCheckpoint(ctx context.Context, r kvReader) (*checkpoint, error) {
	b, err := r.Get(ctx, checkpointKey)
	if err != nil || b == nil {
		return nil, err
	}
	c := new(checkpoint)
	if err := json.Unmarshal(b, c); err != nil {
		return nil, fmt.Errorf("decode binary log checkpoint: %w", err)
	}
	return c, nil
}

// updateCheckpoint passes the stored checkpoint to change and writes the result, in one transaction. It retries after write
// conflicts. The stored checkpoint is nil if the cluster has no log. If change returns nil, nothing is written and the stored
// checkpoint is returned.
func updateCheckpoint(ctx context.Context, c *kvclient.Client, change coordination.Change[checkpoint]) (*checkpoint, error) {
	for {
		next, err := tryUpdateCheckpoint(ctx, c, change)
		if !errors.As(err, new(*kvclient.WriteConflictError)) && !errors.Is(err, kvclient.ErrRolledBack) {
			return next, err
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
	}
}

func tryUpdateCheckpoint(ctx context.Context, c *kvclient.Client, change coordination.Change[checkpoint]) (*checkpoint, error) {
	txn, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	setUrgent(txn)
	now, err := readCheckpoint(ctx, txn)
	if err != nil {
		return nil, err
	}
	next, err := change(txn, now)
	if err != nil || next == nil {
		return now, err
	}
	if now != nil {
		next.Revision = now.Revision + 1
	}
	val, err := json.Marshal(next)
	if err != nil {
		return nil, err
	}
	if err := txn.Set(checkpointKey, val); err != nil {
		return nil, err
	}
	err = txn.Commit(ctx)
	if kvutil.IsUndetermined(err) {
		err = confirmCommit(ctx, c, val, err)
	}
	return next, err
}

// confirmCommit resolves an undetermined commit. It returns nil if the stored checkpoint is val, and otherwise the error unknown.
// It cannot confirm the commit once a later checkpoint has been written.
func confirmCommit(ctx context.Context, c *kvclient.Client, val []byte, unknown error) error {
	ts, err := c.TS(ctx)
	if err != nil {
		return unknown
	}
	now, err := c.Snapshot(ts).Get(ctx, checkpointKey)
	if err != nil || !bytes.Equal(now, val) {
		return unknown
	}
	return nil
}

// setUrgent gives a transaction high priority and lets it write to full disks. Checkpoint transactions are small, and a purge of
// the log is one of them.
func setUrgent(txn *kvclient.Txn) {
	txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull)
	txn.SetPriority(kvrpcpb.CommandPri_High)
}

// putSegment writes a segment in a checkpoint transaction. Segments may use a part of the disks' reserve, because deleted rows
// are collected only once they are logged. Beyond it the log stalls, and leaves the rest to deletions.
func putSegment(txn *kvclient.Txn, key, val []byte) error {
	txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlmostFull)
	return txn.Set(key, val)
}
