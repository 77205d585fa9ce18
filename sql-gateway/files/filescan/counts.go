package filescan

import (
	"fmt"
	"sync"
)

// Counts measures a scan. Files and RowGroups include the skipped ones, but not the row groups of files that were never opened.
type Counts struct {
	Files, SkippedFiles         int64
	RowGroups, SkippedRowGroups int64
	// BadRows were left out because of ignore_errors.
	BadRows int64
	// Bytes were read from files, in so many Requests.
	Bytes, Requests int64
}

// String implements fmt.Stringer.
func (c Counts) String() string {
	text := fmt.Sprintf("files: %d, skipped files: %d", c.Files, c.SkippedFiles)
	if c.RowGroups > 0 {
		text += fmt.Sprintf(", row groups: %d, skipped row groups: %d", c.RowGroups, c.SkippedRowGroups)
	}
	if c.BadRows > 0 {
		text += fmt.Sprintf(", bad rows: %d", c.BadRows)
	}
	return text + fmt.Sprintf(", bytes read: %d, requests: %d", c.Bytes, c.Requests)
}

// Counters sums Counts. It is safe for concurrent use.
type Counters struct {
	mu  sync.Mutex
	sum Counts
}

// Add adds to the sum.
func (c *Counters) Add(more Counts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &c.sum
	s.Files, s.SkippedFiles = s.Files+more.Files, s.SkippedFiles+more.SkippedFiles
	s.RowGroups, s.SkippedRowGroups = s.RowGroups+more.RowGroups, s.SkippedRowGroups+more.SkippedRowGroups
	s.Bytes, s.Requests, s.BadRows = s.Bytes+more.Bytes, s.Requests+more.Requests, s.BadRows+more.BadRows
}

// Load returns the sum.
func (c *Counters) Load() Counts {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sum
}
