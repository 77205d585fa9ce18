package engine

import (
	"errors"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
)

// fittedBlockBytes are the block sizes among which a fittedWriter chooses, in ascending order.
var fittedBlockBytes = [...]int{8<<10 - blockOverhead, blockBytes, 32 << 10}

const (
	// fitAfterBytes is the size from which a table is worth the trials, each of which writes trialBytes of it.
	fitAfterBytes = 512 << 10
	trialBytes    = 64 << 10
	// fitLossPercent is how much larger than with the largest blocks a table may become.
	fitLossPercent = 3
)

// fittedWriter writes a table to ingest with the smallest blocks that cost next to no space: small ones for rows that hardly
// compress, large ones for rows that resemble their neighbours. It holds back the first pairs and tries each size on them.
//
// It is not safe for concurrent use. An error for keys that are out of order may come from a later call, at the latest from Close.
type fittedWriter struct {
	to      objstorage.Writable
	options sstable.WriterOptions
	deleted *span           // nil, or the table's range deletion; set it before Close
	w       *sstable.Writer // nil while pairs are held back
	held    []byte          // keys and values
	ends    [][2]int        // of each key and value in held
}

// newTableWriter returns a writer of a table for the bottom level. Its compression is that of flushes, because a client waits.
func (e *Engine) newTableWriter(to objstorage.Writable) *fittedWriter {
	o := e.options.MakeWriterOptions(len(e.options.Levels)-1, e.db.TableFormat())
	o.Compression = e.options.Levels[0].Compression()
	return &fittedWriter{to: to, options: o}
}

// Set adds a pair. The caller may reuse the slices.
func (f *fittedWriter) Set(key, value []byte) error {
	if f.w != nil {
		return f.w.Set(key, value)
	}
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
	last := len(fittedBlockBytes) - 1
	least, err := f.trial(fittedBlockBytes[last])
	if err != nil {
		return err
	}
	for _, f.options.BlockSize = range fittedBlockBytes[:last] {
		if size, err := f.trial(f.options.BlockSize); err != nil || size*100 <= least*(100+fitLossPercent) {
			return err
		}
	}
	f.options.BlockSize = fittedBlockBytes[last]
	return nil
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
