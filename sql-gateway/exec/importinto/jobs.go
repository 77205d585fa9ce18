package importinto

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// jobsMax is the number of import jobs that a gateway retains.
const jobsMax = 100

// job is a running or finished IMPORT INTO from files. Jobs.mu guards the embedded ImportJob. The goroutines that read
// the files update bytes without the lock.
type job struct {
	show.ImportJob
	bytes atomic.Int64
}

// Jobs holds this gateway's most recent import jobs in memory, oldest first. All sessions share it; mu guards the other
// fields.
type Jobs struct {
	mu   sync.Mutex
	last int64 // the id of the latest job
	list []*job
}

// Run records an import from files as a job of user while it calls run, which returns the number of rows. stmt is the statement of
// imp, and db the current database. It returns the job as it has ended.
func (l *Jobs) Run(imp *Import, stmt *ast.ImportIntoStmt, db, user string, run func() (uint64, error)) (show.ImportJob, error) {
	source := stmt.Path
	if objectstore.IsURL(source) {
		source = objectstore.Redact(source)
	}
	imp.job = &job{ImportJob: show.ImportJob{
		Source: source, Table: fmt.Sprintf("`%s`.`%s`", schema.DatabaseOf(stmt.Table, db), stmt.Table.Name.O), TableID: imp.table.ID,
		Status: "running", Begun: time.Now(), User: user,
	}}
	l.add(imp.job)
	rows, err := run()
	return l.end(imp.job, rows, err), err
}

func (l *Jobs) add(j *job) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last++
	j.ID = l.last
	if l.list = append(l.list, j); len(l.list) > jobsMax {
		l.list = slices.Delete(l.list, 0, 1)
	}
}

func (l *Jobs) end(j *job, rows uint64, err error) show.ImportJob {
	l.mu.Lock()
	defer l.mu.Unlock()
	j.Ended, j.Rows, j.Status = time.Now(), int64(rows), "finished"
	if err != nil {
		j.Status, j.Message = "failed", err.Error()
	}
	return j.state()
}

// List returns the jobs, oldest first.
func (l *Jobs) List() (out []show.ImportJob) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, j := range l.list {
		out = append(out, j.state())
	}
	return out
}

// state returns a copy of the job's description. The caller holds Jobs.mu.
func (j *job) state() show.ImportJob {
	shown := j.ImportJob
	shown.Bytes = j.bytes.Load()
	return shown
}
