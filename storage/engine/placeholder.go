package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Two placeholder files keep other programs from taking all of a Disk:
//
//	working   half of the reserve. It counts as free space, and is given back in parts when the disk is full
//	restart   what a start needs. It does not count as free space, and only the next start gives it back

const (
	// workingFile has the name that TiKV gives it.
	workingFile = "space_placeholder_file"
	restartFile = workingFile + ".restart"
	// ampleBytes of free space make placeholders unnecessary: no writer fills them before the next call of MaintainReserve.
	ampleBytes = 16 << 30
	// placeholderMin is the least that is worth a file.
	placeholderMin = 1 << 20
	// A store needs startBytesMin to open its databases, and a process wants startBytes for all its parts.
	startBytesMin, startBytes = 4 << 20, 16 << 20
)

// placeholder is a file that holds space.
type placeholder struct {
	path  string
	bytes atomic.Uint64
}

func (p *placeholder) release(fs vfs.FS) error {
	if err := ignoreMissing(fs.Remove(p.path)); err != nil {
		return fmt.Errorf("give back reserved disk space: %w", err)
	}
	p.bytes.Store(0)
	return nil
}

// hold changes the size of the file. There is none if it does not fit.
func (p *placeholder) hold(fs vfs.FS, bytes uint64) error {
	if err := p.release(fs); err != nil || bytes < placeholderMin {
		return err
	}
	f, err := fs.Create(p.path, vfs.WriteCategoryUnspecified)
	if err == nil {
		err = errors.Join(f.Preallocate(0, int64(bytes)), f.Close())
	}
	switch {
	case err == nil:
		p.bytes.Store(bytes)
		return nil
	case isFull(err):
		return p.release(fs)
	}
	return fmt.Errorf("reserve disk space: %w", errors.Join(err, p.release(fs)))
}

// MaintainReserve takes space for the placeholders while there is some, but not so much that they are unnecessary. When there is
// hardly any left, it gives a part back for other writers, such as a placement driver. It is to be called every second or so.
func (d *Disk) MaintainReserve() error {
	space, known, err := spaceOf(d.FS, d.dir)
	if err != nil || !known {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	reserve, working, restart := space.Reserve(d.most), d.working.bytes.Load(), d.restart.bytes.Load()
	forRestart := min(startBytes+reserve/4, space.Total/16, (restart+space.Free)/2) // the running store needs space, too
	switch {
	case space.Free >= 2*ampleBytes && working+restart > 0:
		return errors.Join(d.working.release(d.FS), d.restart.release(d.FS))
	case space.Free >= ampleBytes:
	case forRestart >= restart+placeholderMin:
		return d.restart.hold(d.FS, forRestart)
	case space.Free < reserve/8 && working > 0:
		return d.giveBack()
	case space.Free+working >= reserve && working < reserve/2 && reserve/2 >= placeholderMin:
		return d.working.hold(d.FS, reserve/2)
	}
	return nil
}

// giveBack halves the working placeholder: who fills the disk may go on, and what follows needs space, too.
func (d *Disk) giveBack() error {
	d.log.Warn("disk full: using the reserved space", "dir", d.dir, "bytes", d.working.bytes.Load())
	return d.working.hold(d.FS, d.working.bytes.Load()/2)
}

// release gives a part of the working placeholder back, and reports whether that has made space.
func (d *Disk) release() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.working.bytes.Load() == 0 {
		return false
	}
	if err := d.giveBack(); err != nil {
		d.log.Error("cannot use the reserved disk space", "err", err)
		return false
	}
	return true
}

// AwaitRoom makes room for a start on the disk of dirs[0]. As far as necessary, it gives back the placeholders that a
// process which has ended has left in dirs. If that is not enough, it waits until there is space or ctx is done.
func AwaitRoom(ctx context.Context, fs vfs.FS, log *slog.Logger, dirs ...string) error {
	var left []string
	for _, name := range []string{workingFile, restartFile} {
		for _, dir := range dirs {
			left = append(left, fs.PathJoin(dir, name))
		}
	}
	for warned := false; ; {
		space, known, err := spaceOf(fs, dirs[0])
		switch {
		case err != nil || !known || space.Free >= startBytes || len(left) == 0 && space.Free >= startBytesMin:
			return err
		case len(left) > 0:
			if err := (&placeholder{path: left[0]}).release(fs); err != nil {
				return err
			}
			left = left[1:]
			continue
		}
		full := fmt.Errorf("disk of %s is full: %d KiB free, a start needs %d KiB", dirs[0], space.Free>>10, startBytesMin>>10)
		if !warned {
			warned = true
			log.Warn("waiting for disk space", "err", full)
		}
		select {
		case <-ctx.Done():
			return errors.Join(full, ctx.Err())
		case <-time.After(spacePoll):
		}
	}
}
