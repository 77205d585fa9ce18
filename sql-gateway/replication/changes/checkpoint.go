package changes

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage/kvclient"
)

// checkpoint says how far the log is. Whatever is written to the log is so in one transaction with it, by whoever holds the lease in it: two writers cannot
// both go on from the same one. Segments behind Next are left-overs of a writer that has ended, and overwritten by the next.
type checkpoint struct {
	UUID   []byte `json:"uuid"`
	Oldest uint64 `json:"oldest"`
	Next   uint64 `json:"next"`
	Position
	// TS is the timestamp up to which everything is in the log. Above it are the transactions up to Last.
	TS   uint64 `json:"ts"`
	Last place  `json:"last"`

	Writer  string `json:"writer"`  // the gateway that writes
	Expires uint64 `json:"expires"` // timestamp until which it is waited for
	// Revision counts the changes: it tells whether one whose outcome was not known is there.
	Revision uint64 `json:"revision"`
}

// place is that of a transaction in the order of the log: by commit timestamps, and where these are the same, by start timestamps. A change of the schema
// may be followed by rows that it has brought.
type place struct {
	Commit uint64 `json:"commit"`
	Start  uint64 `json:"start"`
	Rows   bool   `json:"rows,omitempty"`
}

func (p place) before(o place) bool {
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
	id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80 // version 4 of RFC 9562
	return id, nil
}

// reader is a transaction or snapshot.
type reader interface {
	Get(ctx context.Context, key []byte) ([]byte, error)
}

// readCheckpoint returns nil if there is no log.
func readCheckpoint(ctx context.Context, r reader) (*checkpoint, error) {
	b, err := r.Get(ctx, checkpointKey)
	if err != nil || b == nil {
		return nil, err
	}
	c := new(checkpoint)
	if err := json.Unmarshal(b, c); err != nil {
		return nil, fmt.Errorf("checkpoint of the binary log: %w", err)
	}
	return c, nil
}

// changeCheckpoint runs change in a transaction that writes the checkpoint, which is nil in a cluster without log. It begins anew where others were faster.
func changeCheckpoint(ctx context.Context, c *kvclient.Client, change func(*kvclient.Txn, *checkpoint) (*checkpoint, error)) (*checkpoint, error) {
	for {
		next, err := tryChange(ctx, c, change)
		var conflict *kvclient.WriteConflictError
		if !errors.As(err, &conflict) && !errors.Is(err, kvclient.ErrRolledBack) {
			return next, err
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
	}
}

func tryChange(ctx context.Context, c *kvclient.Client, change func(*kvclient.Txn, *checkpoint) (*checkpoint, error)) (*checkpoint, error) {
	txn, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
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
	var unknown *kvclient.UndeterminedError
	if errors.As(err, &unknown) {
		err = confirm(ctx, c, val, err)
	}
	return next, err
}

// confirm finds out whether a commit of unknown outcome has happened, as long as nobody has written a later checkpoint.
func confirm(ctx context.Context, c *kvclient.Client, val []byte, unknown error) error {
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

// setUrgent has a transaction go on where disks are nearly full, and before others: it is small, and much waits for it.
func setUrgent(txn *kvclient.Txn) {
	txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlmostFull)
	txn.SetPriority(kvrpcpb.CommandPri_High)
}
