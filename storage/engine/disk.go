package engine

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Disk is the file system that the engines of a store share. Pebble cannot go on after a failed write of its log or manifest, so a
// write that finds no space waits until there is some, like one to a disk that hangs. Only compactions fail, before they use the
// last eighth of the reserve. They then delete what they have written, and are tried again.
//
// Two files hold space against other programs; see placeholder.go.
type Disk struct {
	vfs.FS
	monitor io.Closer
	dir     string
	most    uint64
	log     *slog.Logger

	mu               sync.Mutex // guards changes of the placeholders, and the fields below them
	working, restart placeholder
	waiting          int       // writes that wait for space
	waitingSince     time.Time // when waiting was last 0
}

// DefaultReserveBytes is how much is kept for times when the disk is full, unless the disk is small.
const DefaultReserveBytes = 1 << 30

const (
	// spacePoll is how often a write looks for space.
	spacePoll = 100 * time.Millisecond
	// slowOperation is how long a write, a sync or the like takes at least for the log to tell of it.
	slowOperation = 5 * time.Second

	compactionWrites vfs.DiskWriteCategory = "pebble-compaction"
	// compactionStep is how much a compaction writes between two looks at the free space.
	compactionStep = 1 << 20
)

// Reserve is how much of the file system is kept for times when it is full. That is a tenth of it, but no more than most. A tiny
// one keeps up to a sixth, because the flushes and logs of a store do not shrink with it.
func (s Space) Reserve(most uint64) uint64 { return min(most, max(s.Total/10, min(s.Total/6, 64<<20))) }

// NewDisk returns the disk that dir, which exists, is on. most bounds the reserve, see Space.Reserve. The placeholders of a former
// process are given back: MaintainReserve takes their space again. The caller has called AwaitRoom.
func NewDisk(fs vfs.FS, dir string, most uint64, log *slog.Logger) (*Disk, error) {
	d := &Disk{dir: dir, most: most, log: log}
	d.working.path, d.restart.path = fs.PathJoin(dir, workingFile), fs.PathJoin(dir, restartFile)
	if err := errors.Join(d.working.release(fs), d.restart.release(fs)); err != nil {
		return nil, err
	}
	d.FS, d.monitor = vfs.WithDiskHealthChecks(fs, slowOperation, nil, func(info vfs.DiskSlowInfo) {
		log.Warn("slow disk operation", "operation", info.OpType.String(), "file", info.Path, "bytes", info.WriteSize, "since", info.Duration)
	})
	return d, nil
}

// Close ends the monitoring of slow operations. Files may stay open.
func (d *Disk) Close() error { return d.monitor.Close() }

// GetDiskUsage implements vfs.FS. What the working placeholder holds is free.
func (d *Disk) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	u, err := d.FS.GetDiskUsage(path)
	if err == nil {
		held := d.working.bytes.Load()
		u.AvailBytes += held
		u.UsedBytes -= min(u.UsedBytes, held)
	}
	return u, err
}

// WaitingFor returns for how long writes have been waiting for space without a break.
func (d *Disk) WaitingFor() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.waiting == 0 {
		return 0
	}
	return time.Since(d.waitingSince)
}

// insist repeats a write for as long as there is no space for it.
func (d *Disk) insist(write func() error) error {
	err := write()
	for waits := false; isFull(err); err = write() {
		if d.release() {
			continue
		}
		if !waits {
			waits = true
			d.waits(+1)
			defer d.waits(-1)
		}
		time.Sleep(spacePoll)
	}
	return err
}

func (d *Disk) waits(change int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := d.waiting
	d.waiting += change
	switch {
	case before == 0:
		d.waitingSince = time.Now()
		d.log.Error("disk full and reserve used up: writes wait for space", "dir", d.dir)
	case d.waiting == 0:
		d.log.Info("disk has free space again", "dir", d.dir)
	}
}

func isFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

func (d *Disk) open(open func() (vfs.File, error)) (f vfs.File, err error) {
	err = d.insist(func() (err error) { f, err = open(); return err })
	if err != nil {
		return nil, err
	}
	return &diskFile{File: f, d: d}, nil
}

// Create implements vfs.FS.
func (d *Disk) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := d.open(func() (vfs.File, error) { return d.FS.Create(name, c) })
	if err != nil || c != compactionWrites {
		return f, err
	}
	return &compactionFile{File: f, d: d}, nil
}

// OpenReadWrite implements vfs.FS.
func (d *Disk) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return d.open(func() (vfs.File, error) { return d.FS.OpenReadWrite(name, c, opts...) })
}

// ReuseForWrite implements vfs.FS.
func (d *Disk) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return d.open(func() (vfs.File, error) { return d.FS.ReuseForWrite(from, to, c) })
}

// Link implements vfs.FS.
func (d *Disk) Link(from, to string) error {
	return d.insist(func() error { return d.FS.Link(from, to) })
}

// Rename implements vfs.FS.
func (d *Disk) Rename(from, to string) error {
	return d.insist(func() error { return d.FS.Rename(from, to) })
}

// Unwrap implements vfs.FS.
func (d *Disk) Unwrap() vfs.FS { return d.FS }

// diskFile is a file that is written. A failed sync is not repeated: nobody knows what has become of the data.
type diskFile struct {
	vfs.File
	d *Disk
}

// Write implements vfs.File.
func (f *diskFile) Write(p []byte) (written int, err error) {
	err = f.d.insist(func() error {
		n, err := f.File.Write(p[written:])
		written += n
		return err
	})
	return written, err
}

// WriteAt implements vfs.File.
func (f *diskFile) WriteAt(p []byte, at int64) (written int, err error) {
	err = f.d.insist(func() error {
		n, err := f.File.WriteAt(p[written:], at+int64(written))
		written += n
		return err
	})
	return written, err
}

// compactionFile is a table that a compaction writes.
type compactionFile struct {
	vfs.File
	d       *Disk
	allowed int // bytes until the next look at the free space
}

// Write implements vfs.File.
func (f *compactionFile) Write(p []byte) (int, error) {
	if f.allowed < len(p) {
		f.allowed = len(p) + compactionStep
		space, known, err := spaceOf(f.d, f.d.dir)
		if err != nil {
			return 0, err
		}
		if known && space.Free < space.Reserve(f.d.most)/8+uint64(f.allowed) {
			return 0, fmt.Errorf("a compaction has to wait: %w", syscall.ENOSPC)
		}
	}
	f.allowed -= len(p)
	return f.File.Write(p)
}
