package changes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Options of a Store.
type Options struct {
	// ID tells this gateway from others.
	ID     string
	Client *kvclient.Client
	// Schema is the schema as it was at a timestamp.
	Schema func(ctx context.Context, ts uint64) (*schema.Snapshot, error)
	// Virtual gives what fills the virtual columns of a table that has some.
	Virtual func(t *schema.Table) (Compute, error)
	Sizer   Sizer
	// Barrier keeps garbage collection from what was committed above a timestamp.
	Barrier func(ctx context.Context, ts uint64) error
	// Settings are asked for again and again.
	Settings func() Settings
	// Memory and Spill are for transactions that are being sorted; nil: they have to fit in memory.
	Memory *executor.Memory
	Spill  *spill.Dir
	Logger *slog.Logger // nil: discard
}

// Settings say how much of the log is kept.
type Settings struct {
	// FileBytes is when a file is full. A transaction is in one file.
	FileBytes uint64
	// Expire is for how long files are kept at least after their last transaction, and BytesMax how much of the log is kept at most; 0: all.
	Expire   time.Duration
	BytesMax uint64
}

// Store is the log in the cluster. Its Run writes it.
type Store struct {
	Options

	mu      sync.Mutex
	uuid    [16]byte
	known   *checkpoint // the latest that was read or written here
	knownAt time.Time
	news    chan struct{} // closed when known changes
	defined map[string]*schema.Table
}

var _ Log = (*Store)(nil)

// Open returns the log of a cluster. The error is ErrOff if there is none.
func Open(o Options) *Store {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	return &Store{Options: o, news: make(chan struct{}), defined: make(map[string]*schema.Table)}
}

// definedMax bounds the definitions that are kept.
const definedMax = 4096

// define makes a table of its record. The same record gives the same table.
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
	alone := schema.NewSnapshot() // which readies the table for use
	alone.PutDatabase(&schema.Database{ID: r.DBID, Name: r.DB})
	alone.PutTable(r.Table)
	alone.Publish()
	if len(s.defined) >= definedMax {
		clear(s.defined)
	}
	s.defined[string(record)] = r.Table
	return r.Table, nil
}

// learn takes in a checkpoint.
func (s *Store) learn(c *checkpoint) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.knownAt = time.Now()
	if c == nil || s.known != nil && bytes.Equal(s.known.UUID, c.UUID) && !s.known.olderThan(c) {
		return
	}
	s.known = c
	copy(s.uuid[:], c.UUID)
	close(s.news)
	s.news = make(chan struct{})
}

// pollEvery is how often readers that wait look at the checkpoint, where another gateway writes.
const pollEvery = 50 * time.Millisecond

// latest reads the checkpoint, unless it was read a moment ago.
func (s *Store) latest(ctx context.Context, age time.Duration) (*checkpoint, <-chan struct{}, error) {
	s.mu.Lock()
	c, news, fresh := s.known, s.news, time.Since(s.knownAt) < age
	s.mu.Unlock()
	if c != nil && fresh {
		return c, news, nil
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
	s.learn(c)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.known, s.news, nil
}

// await returns the first checkpoint that satisfies ready.
func (s *Store) await(ctx context.Context, ready func(*checkpoint) bool) (*checkpoint, error) {
	for {
		c, news, err := s.latest(ctx, pollEvery)
		if err != nil || ready(c) {
			return c, err
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-news:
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

// stateWait bounds how long State waits for what was committed before.
const stateWait = 10 * time.Second

// errBehind is the cause of its end.
var errBehind = errors.New("the binary log is behind: no gateway with --log-bin writes it, or it cannot keep up")

// State implements Log.
func (s *Store) State(ctx context.Context) (State, error) {
	now, err := s.Client.TS(ctx)
	if err != nil {
		return State{}, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, stateWait, errBehind)
	defer cancel()
	c, err := s.await(ctx, func(c *checkpoint) bool { return c.TS >= now })
	if err != nil {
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

// filesAt lists the files of the log as a checkpoint knows it. The records of files have their final sizes; the last one is still growing.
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
			return nil, fmt.Errorf("file of the binary log: %w", err)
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
	next, err := changeCheckpoint(ctx, s.Client, func(txn *kvclient.Txn, c *checkpoint) (*checkpoint, error) {
		if c == nil {
			return nil, ErrOff
		}
		next := *c
		return &next, s.rotate(ctx, txn, &next)
	})
	if err == nil {
		s.learn(next)
	}
	return err
}

// rotate begins a new file.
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
		if err := setJSON(txn, key, full); err != nil {
			return err
		}
	}
	c.Position = Position{File: c.File + 1, Offset: s.Sizer.Header()}
	return setJSON(txn, fileKey(c.File), File{Number: c.File, First: c.Next, Size: c.Offset, CommitTS: max(c.TS, c.Last.Commit)})
}

func setJSON(txn *kvclient.Txn, key []byte, v any) error {
	val, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return txn.Set(key, val)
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
	var gone []File
	oldest := c.Oldest
	for _, f := range files {
		if f.Number >= min(before, c.File) {
			oldest = f.First
			break
		}
		gone = append(gone, f)
	}
	if len(gone) == 0 {
		return nil
	}
	next, err := changeCheckpoint(ctx, s.Client, func(txn *kvclient.Txn, c *checkpoint) (*checkpoint, error) {
		if c == nil {
			return nil, ErrOff
		}
		next := *c
		next.Oldest = max(c.Oldest, oldest)
		for _, f := range gone {
			if err := txn.Delete(fileKey(f.Number)); err != nil {
				return nil, err
			}
		}
		return &next, nil
	})
	if err != nil {
		return err
	}
	s.learn(next)
	return s.Client.DeleteRange(ctx, kvclient.KeyRange{Start: prefixRange(segmentPrefix).Start, End: segmentKey(oldest, 0)})
}
