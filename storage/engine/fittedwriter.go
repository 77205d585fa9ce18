package engine

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
)

const (
	// largeBlockBytes is the size of the blocks of rows that need it to compress well.
	largeBlockBytes = 32<<10 - blockOverhead
	// fitAfterBytes is the size from which a table is worth the trials, each of which writes trialBytes of it.
	fitAfterBytes = 256 << 10
	trialBytes    = 60 << 10
	// fitLossPercent is how much larger than with large blocks a table may become.
	fitLossPercent = 3
)

// fittedWriter writes a table to ingest with blocks that cost next to no space: the usual ones for rows that hardly compress,
// large ones for rows that resemble their neighbours. It holds back the first pairs and tries both sizes on them.
//
// It is not safe for concurrent use.
type fittedWriter struct {
	to      objstorage.Writable
	options sstable.WriterOptions
	deleted *span           // nil, or the table's range deletion; set it before Close
	w       *sstable.Writer // nil while pairs are held back
	held    []byte          // keys and values
	ends    [][2]int        // of each key and value in held
	last    []byte          // the last key in held
}

// newTableWriter returns a writer of a table for the bottom level. Its compression is that of flushes, because a client waits.
func (e *Engine) newTableWriter(to objstorage.Writable) *fittedWriter {
	o := e.options.MakeWriterOptions(len(e.options.Levels)-1, e.db.TableFormat())
	o.Compression = e.options.Levels[0].Compression()
	return &fittedWriter{to: to, options: o}
}

// Set adds a pair, whose key must be greater than the previous one. The caller may reuse the slices.
func (f *fittedWriter) Set(key, value []byte) error {
	if f.w != nil {
		return f.w.Set(key, value)
	}
	if len(f.ends) > 0 && f.options.Comparer.Compare(f.last, key) >= 0 {
		return fmt.Errorf("keys must be added in strictly increasing order: %x, %x", f.last, key)
	}
	f.last = append(f.last[:0], key...)
	f.held = append(append(f.held, key...), value...)
	f.ends = append(f.ends, [2]int{len(f.held) - len(value), len(f.held)})
	if len(f.held) < fitAfterBytes {
		return nil
	}
	err := f.fit()
	return errors.Join(err, f.open())
}

// fit chooses the block size.
func (f *fittedWriter) fit() error {
	usual, usualErr := f.trial(blockBytes)
	large, largeErr := f.trial(largeBlockBytes)
	if usual*100 > large*(100+fitLossPercent) {
		f.options.BlockSize = largeBlockBytes
	}
	return errors.Join(usualErr, largeErr)
}

// trial returns the size of a table of the first pairs.
func (f *fittedWriter) trial(blockSize int) (int, error) {
	o, file := f.options, new(memoryFile)
	o.BlockSize = blockSize
	w := sstable.NewWriter(file, o)
	err := errors.Join(f.replay(w, trialBytes), w.Close())
	return file.Len(), err
}

// replay writes the held pairs that begin within the first n bytes.
func (f *fittedWriter) replay(w *sstable.Writer, n int) error {
	start := 0
	for _, end := range f.ends {
		if start > n {
			break
		}
		if err := w.Set(f.held[start:end[0]], f.held[end[0]:end[1]]); err != nil {
			return err
		}
		start = end[1]
	}
	return nil
}

// open starts the table with the held pairs.
func (f *fittedWriter) open() error {
	f.w = sstable.NewWriter(f.to, f.options)
	err := f.replay(f.w, len(f.held))
	f.held, f.ends = nil, nil
	return err
}

// Close finishes the table and its file.
func (f *fittedWriter) Close() (err error) {
	if f.w == nil {
		err = f.open()
	}
	if f.deleted != nil && err == nil {
		err = f.w.DeleteRange(f.deleted.lower, f.deleted.upper)
	}
	return errors.Join(err, f.w.Close())
}
