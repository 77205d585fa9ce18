package node

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/scree-db/scree/storage/engine/encryption"
)

const (
	// rewriteRate limits rewriting, in bytes per second.
	rewriteRate = 32 << 20
	// rewriteRetry is the delay before the next pass if a pass did not finish.
	rewriteRetry = time.Minute
	// lockName is the engines' lock file. It is empty and never rewritten.
	lockName = "LOCK"
)

// rewriteStale encrypts existing files after encryption was enabled, and decrypts them after it was disabled. This is safe because
// nothing writes to those files: the engines start new logs and manifests at each startup, and columnar segments are immutable.
func (s *Store) rewriteStale(ctx context.Context) {
	files, ok := s.files.(*encryption.FS)
	columns, okToo := s.columnFiles.(*encryption.FS)
	if !ok || !okToo {
		return
	}
	for {
		unfinished, err := s.rewritePass(ctx, files, columns)
		if err != nil && ctx.Err() == nil {
			s.log.Warn("cannot rewrite files for encryption; retrying", "err", err)
		}
		if !unfinished && err == nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(rewriteRetry):
		}
	}
}

// rewritePass rewrites the stale files of the engines and of the column store. unfinished reports that it stopped early, on an
// error or for lack of disk space.
func (s *Store) rewritePass(ctx context.Context, engines, columns *encryption.FS) (unfinished bool, err error) {
	pace := func(bytes int) error {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Duration(bytes) * time.Second / rewriteRate):
			return nil
		}
	}
	rewritten := 0
	for _, part := range []struct {
		name  string
		files *encryption.FS // the file system through which these files are also removed
	}{{"data", engines}, {"raft", engines}, {"columns", columns}} {
		files, dir := part.files, filepath.Join(s.opts.Dir, part.name)
		names, err := files.List(dir)
		if err != nil {
			return true, err
		}
		for _, name := range names {
			path := files.PathJoin(dir, name)
			if strings.HasSuffix(name, encryption.RewriteSuffix) {
				if err := files.Remove(path); err != nil {
					return true, err
				}
				continue
			}
			stale, err := files.Stale(path)
			if err != nil {
				return true, err
			}
			if !stale || name == lockName {
				continue
			}
			if space, known, err := s.data.Space(); err != nil || known && space.Free < 2*s.diskReserve() {
				return true, err
			}
			if err := files.Rewrite(path, pace); err != nil && !errors.Is(err, fs.ErrNotExist) { // a compaction may have removed the file
				return true, err
			}
			rewritten++
		}
	}
	if rewritten > 0 {
		s.log.Info("files rewritten for encryption", "files", rewritten, "method", s.opts.Keys.Status().Method)
	}
	return false, nil
}
