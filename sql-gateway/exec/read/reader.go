package read

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/internal/inline"
	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/exec/filetable"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// Gateway holds the dependencies that the reads of all sessions share.
type Gateway struct {
	Client  *kvclient.Client
	Catalog *catalog.Catalog
	Usage   *insight.TableUsage
	Files   serverfiles.Access
	// SignForStores signs the requests for files.
	SignForStores filetable.Signer
	// Stores knows whether the connections to the stores may carry credentials. It may be nil.
	Stores *backuptask.Cluster
	// NoteScan is told of each scan that goes to the stores. It must not wait.
	NoteScan func(*exec.ReadRequest)
}

// Session provides the parts of a runtime that do not read stored rows.
type Session interface {
	// Virtual and Lock are those of exec.Runtime.
	Virtual(ctx context.Context, t *schema.Table, filter schema.NameFilter) (executor.Operator, error)
	Lock(l *exec.RowLock, rows executor.Operator) (executor.Operator, error)
	// Search returns the collector of the statement's reads, or nil if it takes no range locks.
	Search() *transaction.Search
	// SnapshotDefinition returns a form of def with which its records, or the entries of an index that is not nil, can be read from
	// the transaction's snapshot. It fails if the snapshot lacks them.
	SnapshotDefinition(def *schema.Table, index *schema.Index) (*schema.Table, error)
	// PlanContext returns the context in which the expressions of an index are compiled.
	PlanContext() *bind.Context
	// SetWaitingForMemory brackets a wait for admission.
	SetWaitingForMemory(waits bool)
}

// Reader reads for one attempt to run a statement. It belongs to the goroutine that runs the plan; the goroutines of requests only
// call Admit and add warnings.
type Reader struct {
	*Gateway
	Session
	// Context is the statement's, for the planner's reads.
	Context context.Context
	State   *transaction.State
	Vars    *sysvar.Values
	Exec    *executor.Env
	// Group holds the limits of the statement's resource group, or nil if there are none.
	Group *atomic.Pointer[resourcegroup.Statement]
	// Ticket is nil for a statement that does not queue for memory.
	Ticket *admission.Ticket
	// Unrepeatable is that of distsql.Request.
	Unrepeatable *atomic.Bool
	// Tally counts the work of the reads, and StartTS receives the start timestamp of their transaction.
	Tally   *distsql.Tally
	StartTS *uint64
	// Views is nil until the statement asks for the stored rows of a materialized view.
	Views *Views

	// Mode is the mode of the transaction if the statement runs in autocommit mode.
	Mode transaction.Mode
	// Access has the statement's purpose.
	transaction.Access
	// Selects is set for SELECT.
	Selects bool
	// Irreversible is nil unless the session restarts the statement for a better plan. It is set once that is too late.
	Irreversible *atomic.Bool

	recordRoom inline.Value[recordRows]

	mu       sync.Mutex
	warnings []*tipb.Error // from the stores, also of abandoned requests
}

var _ interface {
	exec.Runtime
	exec.RecordReader
	exec.Finder
	exec.Seeker
	exec.Exchanger
	exec.Restarter
	exec.RangeLocker
} = (*Reader)(nil)

// Env implements exec.Runtime.
func (r *Reader) Env() *executor.Env { return r.Exec }

// CanRestart implements exec.Restarter.
func (r *Reader) CanRestart() bool { return r.Irreversible != nil && !r.Irreversible.Load() }

func (r *Reader) enabled(id optimization.ID) bool { return r.Exec.Expr.Enabled(id) }

// Transaction returns the statement's transaction for a read, and opens it if necessary.
func (r *Reader) Transaction(ctx context.Context) (*transaction.Transaction, error) {
	return r.opened(r.State.OpenForRead(ctx, r.Mode, r.Purpose))
}

// transactionFor is Transaction for a read of def alone.
func (r *Reader) transactionFor(ctx context.Context, def *schema.Table) (*transaction.Transaction, error) {
	return r.opened(r.State.OpenForRead(ctx, r.Mode, r.Purpose.For(def)))
}

// opened records the start timestamp of a transaction that was opened without an error, and returns its arguments.
func (r *Reader) opened(txn *transaction.Transaction, err error) (*transaction.Transaction, error) {
	if err == nil {
		*r.StartTS = txn.StartTS()
	}
	return txn, err
}

// checkSchemaTS fails if the data at the read timestamp does not match the definition.
func (r *Reader) checkSchemaTS(def *schema.Table) error {
	return r.State.Current().CheckDefinition(r.Context, def)
}

// tallyOf returns the tally for a read of def, which is nil for a read of exchanged rows.
func (r *Reader) tallyOf(def *schema.Table) *distsql.Tally {
	if def == nil || def.Files != nil {
		return r.Tally
	}
	return r.Tally.ForTable(&r.Usage.Rows(def.ID).Fetched)
}

// maxWarnings is the number of warnings from the stores that are kept.
const maxWarnings = 1024

func (r *Reader) warn(list []*tipb.Error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.warnings = append(r.warnings, list[:min(len(list), maxWarnings-len(r.warnings))]...)
}

// TakeWarnings removes and returns the warnings that the stores have returned.
func (r *Reader) TakeWarnings() []*tipb.Error {
	r.mu.Lock()
	defer r.mu.Unlock()
	list := r.warnings
	r.warnings = nil
	return list
}
