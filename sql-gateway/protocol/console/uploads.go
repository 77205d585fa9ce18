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
	"github.com/scree-db/scree/internal/files/fileimport"
	"github.com/scree-db/scree/internal/files/tabular"
)

const (
	// uploadMax bounds a file, in bytes.
	uploadMax = 4 << 30
	// uploadsMax is how many files are kept; the one that was not asked about for the longest time goes first.
	uploadsMax = 8
	// uploadIdle is how long a file is kept that nobody asks about.
	uploadIdle = 30 * time.Minute
)

// upload is a file that a browser has sent, until it has become a table.
type upload struct {
	user string
	file *spill.File
	tabular.File
	used time.Time
	busy int // requests that read it
	gone bool

	plan atomic.Pointer[fileimport.Result] // of the last survey; nil: it had a question
}

// uploads are the files that browsers have sent. Their bytes are among the gateway's temporary files.
type uploads struct {
	dir *spill.Dir
	log *slog.Logger

	mu    sync.Mutex
	next  int
	files map[string]*upload
}

var errNoFile = fmt.Errorf("%w: the file is not here any more: send it again", errBadRequest)

// add keeps what a user sends.
func (u *uploads) add(user, name string, body io.Reader) (id string, err error) {
	if u.dir == nil {
		return "", errors.New("this gateway has no place for files")
	}
	file, err := u.dir.Keep(body)
	if err != nil {
		return "", err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.dropOld()
	u.next++
	id = fmt.Sprint(u.next)
	u.files[id] = &upload{user: user, file: file, File: tabular.File{Name: name, Open: file.Open}, used: time.Now()}
	return id, nil
}

// dropOld makes room for another file.
func (u *uploads) dropOld() {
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
		u.forget(oldest)
	}
}

// use finds a file of the request's user. done must be called when it is not read any more.
func (u *uploads) use(r *http.Request) (f *upload, done func(), err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	f = u.files[r.PathValue("id")]
	if f == nil || f.user != userOf(r) {
		return nil, nil, errNoFile
	}
	f.busy++
	return f, func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		f.used = time.Now()
		f.busy--
		u.removeIfDone(f)
	}, nil
}

// forget removes a file, at once or when the requests that read it have ended. The lock is held.
func (u *uploads) forget(id string) {
	f := u.files[id]
	delete(u.files, id)
	f.gone = true
	u.removeIfDone(f)
}

func (u *uploads) removeIfDone(f *upload) {
	if !f.gone || f.busy > 0 {
		return
	}
	if err := f.file.Remove(); err != nil {
		u.log.Warn("cannot remove an uploaded file", "err", err)
	}
}

// drop removes a file that is not needed any more.
func (u *uploads) drop(id string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.files[id] != nil {
		u.forget(id)
	}
}

// close removes all files.
func (u *uploads) close() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for id := range u.files {
		u.forget(id)
	}
}
