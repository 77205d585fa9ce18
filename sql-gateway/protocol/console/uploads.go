package console

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/sql-gateway/files/fileimport"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

const (
	// uploadMax bounds the size of a file, in bytes.
	uploadMax = 4 << 30
	// uploadsMax bounds the number of files kept. The least recently used one is evicted first.
	uploadsMax = 8
	// uploadIdle is the idle time after which a file is evicted. Eviction runs when another file is uploaded.
	uploadIdle = 30 * time.Minute
)

// upload is a file that a browser has uploaded and that has not been imported yet. uploads.mu guards used, refs and removed.
type upload struct {
	user string
	file *spill.File
	tabular.File
	used    time.Time
	refs    int // number of requests that are reading the file
	removed bool

	plan atomic.Pointer[fileimport.Result] // result of the last survey; nil if there was none or it was ambiguous
}

// uploads holds the uploaded files, which are stored among the gateway's temporary files. The Console owns it, and its request
// handlers share it. mu guards next and files. A file is deleted from disk once it has been removed from files and no request is
// reading it.
type uploads struct {
	dir    *spill.Dir
	memory charge.Account
	log    *slog.Logger

	mu    sync.Mutex
	next  int
	files map[string]*upload
}

var errNoFile = fmt.Errorf("%w: uploaded file not found: upload it again", errBadRequest)

// add stores a file that user uploads and returns its id.
func (u *uploads) add(user, name string, body io.Reader) (id string, err error) {
	if u.dir == nil {
		return "", errors.New("this gateway has no temporary directory for uploads")
	}
	file, err := u.dir.Keep(body)
	if err != nil {
		return "", err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.evictLocked()
	u.next++
	id = fmt.Sprint(u.next)
	readable := tabular.File{Name: name, Open: file.Open, Memory: u.memory}
	u.files[id] = &upload{user: user, file: file, File: readable, used: time.Now()}
	return id, nil
}

// evictLocked removes idle files, and the least recently used ones until there is room for another. The caller holds u.mu.
func (u *uploads) evictLocked() {
	for {
		oldest := ""
		for id, f := range u.files {
			if oldest == "" || f.used.Before(u.files[oldest].used) {
				oldest = id
			}
		}
		if oldest == "" || len(u.files) < uploadsMax && time.Since(u.files[oldest].used) < uploadIdle {
			return
		}
		u.removeLocked(oldest)
	}
}

// acquire returns the file that a request names, if it belongs to the request's user. The caller must call done when it has
// finished reading.
func (u *uploads) acquire(r *http.Request) (f *upload, done func(), err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	f = u.files[r.PathValue("id")]
	if f == nil || f.user != userOf(r) {
		return nil, nil, errNoFile
	}
	f.refs++
	return f, func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		f.used = time.Now()
		f.refs--
		u.deleteIfUnused(f)
	}, nil
}

// removeLocked removes a file. Its data is deleted as soon as no request is reading it. The caller holds u.mu.
func (u *uploads) removeLocked(id string) {
	f := u.files[id]
	delete(u.files, id)
	f.removed = true
	u.deleteIfUnused(f)
}

func (u *uploads) deleteIfUnused(f *upload) {
	if !f.removed || f.refs > 0 {
		return
	}
	if err := f.file.Remove(); err != nil {
		u.log.Warn("cannot remove an uploaded file", "err", err)
	}
}

// drop removes a file, if it still exists.
func (u *uploads) drop(id string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.files[id] != nil {
		u.removeLocked(id)
	}
}

// close removes all files.
func (u *uploads) close() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for id := range u.files {
		u.removeLocked(id)
	}
}
