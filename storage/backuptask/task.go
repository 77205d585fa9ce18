package backuptask

import (
	"context"
	"errors"
	"io"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/storage/kvclient"
)

// Task is either an Export or an Import.
type Task struct {
	Export *Export `json:"export,omitempty"`
	Import *Import `json:"import,omitempty"`
}

// Location is the part of objectstore.Store that a task uses.
type Location interface {
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	Put(ctx context.Context, name string, write func(w io.Writer) error) error
}

// Job connects a task with the job that it belongs to. A task calls the functions from one goroutine.
type Job struct {
	Location Location
	// Changes opens the file that Import.Changes describes.
	Changes func() (io.ReadCloser, error)
	// Rule returns the rule for the pairs of an Import from key on.
	Rule func(key, val []byte) (Rule, error)
	// Progress is called periodically with the task's totals so far.
	Progress func(pairs, bytes int64)
}

// Result is the outcome of a task.
type Result struct {
	// File describes the file that an Export has written; there is none if Pairs is 0. After an Import, Pairs and Bytes count what
	// was ingested.
	File File `json:"file"`
	// Counters has the number of ingested pairs by Rule.Counter.
	Counters map[int64]int64 `json:"counters,omitempty"`
	// Stored is the size of the object that a direct Export has written.
	Stored int64 `json:"stored,omitempty"`
}

// progressPairs is the number of pairs between two calls of Job.Progress.
const progressPairs = 1 << 12

// Run runs the task in this process.
func (t Task) Run(ctx context.Context, c *kvclient.Client, job Job) (*Result, error) {
	if t.Import != nil {
		return t.Import.run(ctx, c, job)
	}
	return putUnlessEmpty(ctx, job.Location, t.Export.Name, func(out io.Writer) (*Result, error) {
		return t.Export.write(ctx, c, out, job.Progress)
	})
}

// FileName returns the name of the task's data file. It is empty for an Import that has only changes.
func (t Task) FileName() string {
	if t.Import != nil {
		return t.Import.File.Name
	}
	return t.Export.Name
}

// errNoPairs aborts a Put, so that no empty file is written.
var errNoPairs = errors.New("no pairs")

func putUnlessEmpty(ctx context.Context, to Location, name string, write func(io.Writer) (*Result, error)) (r *Result, err error) {
	err = to.Put(ctx, name, func(out io.Writer) (err error) {
		if r, err = write(out); err == nil && r.File.Pairs == 0 {
			return errNoPairs
		}
		return err
	})
	if err != nil && !errors.Is(err, errNoPairs) {
		return nil, err
	}
	return r, nil
}

// Export writes the pairs of ascending key ranges, as of a timestamp, to a data file.
type Export struct {
	Name   string  `json:"name"`
	TS     uint64  `json:"ts"`
	Ranges []Range `json:"ranges"`
	// Control, if not nil, assigns the scans to a resource group.
	Control *kvrpcpb.ResourceControlContext `json:"control,omitempty"`
}

// Range is a range of transactional keys.
type Range struct {
	kvclient.KeyRange
	// InKeyspaces is set for the keys of TiKV clients under API version 2.
	InKeyspaces bool `json:"in_keyspaces,omitempty"`
}

func (e *Export) write(ctx context.Context, c *kvclient.Client, out io.Writer, progress func(pairs, bytes int64)) (*Result, error) {
	w, err := NewWriter(out, e.Name)
	if err != nil {
		return nil, err
	}
	for _, r := range e.Ranges {
		snap := c.Snapshot(e.TS).InGroup(func() *kvrpcpb.ResourceControlContext { return e.Control })
		if r.InKeyspaces {
			snap.InKeyspaces()
		}
		if err := copyPairs(w, snap.Scan(ctx, r.KeyRange, false), progress); err != nil {
			return nil, err
		}
	}
	return &Result{File: w.File}, w.Flush()
}

func copyPairs(w *Writer, it kvclient.Iterator, progress func(pairs, bytes int64)) error {
	defer it.Close()
	for {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return err
		}
		if err := w.Add(key, val); err != nil {
			return err
		}
		if w.File.Pairs%progressPairs == 0 {
			progress(w.File.Pairs, w.File.Bytes)
		}
	}
}
