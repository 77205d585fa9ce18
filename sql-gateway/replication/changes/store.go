package changes

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Options configures a Store.
type Options struct {
	// ID identifies this gateway.
	ID     string
	Client *kvclient.Client
	// Schema returns the schema as of a timestamp.
	Schema func(ctx context.Context, ts uint64) (*schema.Snapshot, error)
	// Virtual returns the Compute for a table with virtual columns.
	Virtual func(t *schema.Table) (Compute, error)
	Sizer   Sizer
	// Barrier sets a GC barrier, which keeps the versions committed after ts.
	Barrier func(ctx context.Context, ts uint64) error
	// Settings returns the current settings. It is called repeatedly, so they may change.
	Settings func() Settings
	// Discount, if not nil, is clockjump.Guard.DiscountTS.
	Discount func(ctx context.Context, cutoff uint64) (uint64, error)
	// BeginExpiry, if not nil, is called before files are purged under the Settings. They are kept for now unless ok is true; end is
	// then called after the purge.
	BeginExpiry func() (end func(), ok bool)
	// StallTimeout is how long the writer must have been failing or absent before waits for it end. The default is 10 s.
	StallTimeout time.Duration
	// Memory and Spill are used to sort changed rows. If they are nil, the rows must fit in memory.
	Memory *executor.Memory
	Spill  *spill.Dir
	Logger *slog.Logger // nil discards messages
	// IsGone is coordination.Election.IsGone.
	IsGone func(ctx context.Context, gateway string) bool
}

// Settings controls the rotation and retention of the log.
type Settings struct {
	// FileBytes is the size at which a file is rotated. A transaction never spans files.
	FileBytes uint64
	// Expire is how long a file is retained after its last transaction. BytesMax bounds the total size of the log. 0 disables
	// either limit.
	Expire   time.Duration
	BytesMax uint64
}

// Store implements Log on the cluster's key-value store. Every gateway can read the log, and one of those that call Run writes it.
//
// A Store is safe for concurrent use. mu guards the fields below it. known is not modified once it is published, and never moves
// backwards while the UUID stays the same.
type Store struct {
	Options

	mu      sync.Mutex
	uuid    [16]byte
	known   *checkpoint // the latest checkpoint that this gateway has read or written
	knownAt time.Time
	updated chan struct{} // closed and replaced when known changes
	defined map[string]*schema.Table
}

var _ Log = (*Store)(nil)

// Open returns the Store of a cluster. It does no I/O. If the cluster has no log, reads fail with ErrOff.
func Open(o Options) *Store {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return &Store{Options: o, updated: make(chan struct{}), defined: make(map[string]*schema.Table)}
}

// definedMax bounds the number of cached table definitions.
const definedMax = 4096

// define decodes a table's JSON record. Equal records return the same pointer while it is cached.
func (s *Store) define(record []byte) (*schema.Table, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.defined[string(record)]; t != nil {
		return t, nil
	}
	var r schema.TableRecord
	if err := json.Unmarshal(record, &r); err != nil {
		return nil, err
	}
	snap := schema.NewSnapshot() // publishing a snapshot initializes the table
	snap.PutDatabase(&schema.Database{ID: r.DBID, Name: r.DB})
	snap.PutTable(r.Table)
	snap.Publish()
	if len(s.defined) >= definedMax {
		clear(s.defined)
	}
	s.defined[string(record)] = r.Table
	return r.Table, nil
}

// observe caches c and wakes waiting readers, unless the cached checkpoint is at least as new.
func (s *Store) observe(c *checkpoint) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.knownAt = time.Now()
	if c == nil || s.known != nil && bytes.Equal(s.known.UUID, c.UUID) && !s.known.olderThan(c) {
		return
	}
	s.known = c
	copy(s.uuid[:], c.UUID)
	close(s.updated)
	s.updated = make(chan struct{})
}

// pollEvery is how often waiting readers poll the checkpoint, which is needed if another gateway is the writer.
const pollEvery = 50 * time.Millisecond

// latest returns the checkpoint, and a channel that is closed when a newer one is observed. It uses the cached checkpoint if that
// was refreshed less than age ago.
func (s *Store) latest(ctx context.Context, age time.Duration) (*checkpoint, <-chan struct{}, error) {
	s.mu.Lock()
	c, updated, fresh := s.known, s.updated, time.Since(s.knownAt) < age
	s.mu.Unlock()
	if c != nil && fresh {
		return c, updated, nil
	}
	ts, err := s.Client.TS(ctx)
	if err != nil {
		return nil, nil, err
	}
	if c, err = readCheckpoint(ctx, s.Client.Snapshot(ts)); err != nil {
		return nil, nil, err
	}
	if c == nil {
		return nil, nil, ErrOff
	}
	s.observe(c)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known, s.updated, nil
}

// await returns the first checkpoint that satisfies ready.
func (s *Store) await(ctx context.Context, ready func(*checkpoint) bool) (*checkpoint, error) {
	for {
		c, updated, err := s.latest(ctx, pollEvery)
		if err != nil || ready(c) {
			return c, err
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-updated:
		case <-time.After(pollEvery):
		}
	}
}

// UUID implements Log.
func (s *Store) UUID() [16]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.uuid
}

// State implements Log.
func (s *Store) State(ctx context.Context) (State, error) {
	now, err := s.Client.TS(ctx)
	if err != nil {
		return State{}, err
	}
	detector := stallDetector{timeout: cmp.Or(s.StallTimeout, defaultStallTimeout), beginTS: now, begin: time.Now()}
	var stalled error
	c, err := s.await(ctx, func(c *checkpoint) bool {
		if c.TS < now {
			stalled = detector.check(c)
		}
		return c.TS >= now || stalled != nil
	})
	if err := cmp.Or(err, stalled); err != nil {
		return State{}, err
	}
	return c.state(), nil
}

// Files implements Log.
func (s *Store) Files(ctx context.Context) ([]File, error) {
	c, _, err := s.latest(ctx, 0)
	if err != nil {
		return nil, err
	}
	return s.filesAt(ctx, c)
}

// filesAt lists the files of the log as of a checkpoint. The stored records of closed files have their final sizes. The size of the
// current file comes from the checkpoint.
func (s *Store) filesAt(ctx context.Context, c *checkpoint) (files []File, err error) {
	ts, err := s.Client.TS(ctx)
	if err != nil {
		return nil, err
	}
	it := s.Client.Snapshot(ts).Scan(ctx, prefixRange(filePrefix), false)
	defer it.Close()
	for {
		_, val, ok, err := it.Next()
		if err != nil || !ok {
			return files, err
		}
		var f File
		if err := json.Unmarshal(val, &f); err != nil {
			return nil, fmt.Errorf("decode binary log file record: %w", err)
		}
		if f.Number == c.File {
			f.Size = c.Offset
		}
		if f.Number <= c.File {
			files = append(files, f)
		}
	}
}

// Rotate implements Log.
func (s *Store) Rotate(ctx context.Context) error {
	next, err := updateCheckpoint(ctx, s.Client, func(txn *kvclient.Txn, c *checkpoint) (*checkpoint, error) {
		if c == nil {
			return nil, ErrOff
		}
		next := *c
		return &next, s.rotate(ctx, txn, &next)
	})
	if err == nil {
		s.observe(next)
	}
	return err
}

// rotate closes the current file and starts a new one in txn. It updates the position in c.
func (s *Store) rotate(ctx context.Context, txn *kvclient.Txn, c *checkpoint) error {
	key := fileKey(c.File)
	val, err := txn.Get(ctx, key)
	if err != nil {
		return err
	}
	var full File
	if val != nil {
		if err := json.Unmarshal(val, &full); err != nil {
			return err
		}
		full.Size = c.Offset
		if err := kvutil.SetJSON(txn, key, full); err != nil {
			return err
		}
	}
	c.Position = Position{File: c.File + 1, Offset: s.Sizer.Header()}
	file := File{Number: c.File, First: c.Next, Size: c.Offset, CommitTS: max(c.TS, c.Last.Commit)}
	return kvutil.SetJSON(txn, fileKey(c.File), file)
}

// Purge implements Log.
func (s *Store) Purge(ctx context.Context, before uint32) error {
	c, _, err := s.latest(ctx, 0)
	if err != nil {
		return err
	}
	files, err := s.filesAt(ctx, c)
	if err != nil {
		return err
	}
	var purged []File
	oldest := c.Oldest
	for _, f := range files {
		if f.Number >= min(before, c.File) {
			oldest = f.First
			break
		}
		purged = append(purged, f)
	}
	if len(purged) == 0 {
		return nil
	}
	next, err := updateCheckpoint(ctx, s.Client, func(txn *kvclient.Txn, c *checkpoint) (*checkpoint, error) {
		if c == nil {
			return nil, ErrOff
		}
		next := *c
		next.Oldest = max(c.Oldest, oldest)
		for _, f := range purged {
			if err := txn.Delete(fileKey(f.Number)); err != nil {
				return nil, err
			}
		}
		return &next, nil
	})
	if err != nil {
		return err
	}
	s.observe(next)
	return s.Client.DeleteRange(ctx, kvclient.KeyRange{Start: prefixRange(segmentPrefix).Start, End: segmentKey(oldest, 0)})
}
