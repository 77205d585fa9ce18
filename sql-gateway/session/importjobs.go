package session

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// importJobsMax is the number of import jobs that a gateway retains.
const importJobsMax = 100

// importJob is a running or finished IMPORT INTO from files. importJobs.mu guards the embedded ImportJob. The goroutines that read
// the files update bytes without the lock.
type importJob struct {
	show.ImportJob
	bytes atomic.Int64
}

// read adds n to the number of bytes read from the files.
func (j *importJob) read(n int) { j.bytes.Add(int64(n)) }

// importJobs holds this gateway's most recent import jobs in memory, oldest first. All sessions share it; mu guards the other
// fields.
type importJobs struct {
	mu   sync.Mutex
	last int64 // the id of the latest job
	list []*importJob
}

func (i *importJobs) begin(s *Session, stmt *ast.ImportIntoStmt) *importJob {
	i.mu.Lock()
	defer i.mu.Unlock()
	db := stmt.Table.Schema.O
	if db == "" {
		db = s.db
	}
	source := stmt.Path
	if objectstore.IsURL(source) {
		source = objectstore.Redact(source)
	}
	i.last++
	j := &importJob{ImportJob: show.ImportJob{
		ID: i.last, Source: source, Table: fmt.Sprintf("`%s`.`%s`", db, stmt.Table.Name.O),
		Status: "running", Begun: time.Now(), User: s.account.User + "@" + s.account.Host,
	}}
	if t, err := s.srv.catalog.Current().Table(db, stmt.Table.Name.L); err == nil {
		j.TableID = t.ID
	}
	if i.list = append(i.list, j); len(i.list) > importJobsMax {
		i.list = slices.Delete(i.list, 0, 1)
	}
	return j
}

func (i *importJobs) end(j *importJob, rows uint64, err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	j.Ended, j.Rows, j.Status = time.Now(), int64(rows), "finished"
	if err != nil {
		j.Status, j.Message = "failed", err.Error()
	}
}

// jobs returns the jobs that s may see: all of them with the SUPER privilege, otherwise those of its own account.
func (i *importJobs) jobs(s *Session) []show.ImportJob {
	i.mu.Lock()
	defer i.mu.Unlock()
	var out []show.ImportJob
	all := s.access().Has(account.Super)
	for _, j := range i.list {
		if all || j.User == s.account.User+"@"+s.account.Host {
			shown := j.ImportJob
			shown.Bytes = j.bytes.Load()
			out = append(out, shown)
		}
	}
	return out
}

// importJobRows returns the result set of IMPORT INTO, which describes the job.
func importJobRows(s *Session, id int64) *show.Result {
	return show.ImportJobs(s.srv.imports.jobs(s), &id, s.location)
}

// ImportJobs implements show.Source.
func (src source) ImportJobs() []show.ImportJob { return src.e.s.srv.imports.jobs(src.e.s) }
