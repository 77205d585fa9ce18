package session

import (
	"log/slog"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/taskgroup"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/clockjump"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/cluster/peers"
	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/exec/admission"
	"github.com/scree-db/scree/sql-gateway/exec/importinto"
	"github.com/scree-db/scree/sql-gateway/exec/matview"
	"github.com/scree-db/scree/sql-gateway/exec/read"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/kv/tablelock"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/kv/userlock"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/storage/kvclient"
)

// Gateway holds what the sessions of a gateway share. Its owner sets the exported fields before it opens a session, and does not
// change them afterwards. Each part is safe for concurrent use.
type Gateway struct {
	// Release is the version of this program.
	Release string
	Started time.Time
	// Clock is the cluster's time. Every time that is stored, or compared with a stored one, comes from it.
	Clock *clusterclock.Clock
	// Jumps corrects the ages by which data is deleted.
	Jumps *clockjump.Guard
	// SkipGrantTables gives all clients all privileges.
	SkipGrantTables bool
	Log             *slog.Logger
	Tasks           *taskgroup.Group

	// What statements work on.
	Client       *kvclient.Client
	Catalog      *catalog.Catalog
	Globals      *sysvar.Globals
	Transactions *transaction.Gateway
	Reads        *read.Gateway
	TableLocks   *tablelock.Holders
	UserLocks    userlock.Locks
	Modules      *wasm.Cache
	ReadModule   wasm.Source // Catalog.Module, bound once rather than for each statement

	// Materialized views.
	Views          *materialize.Registry
	ViewMaintainer *matview.Maintainer
	ViewCache      *matview.Cache

	// Resources and their limits.
	Memory *executor.Memory // nil if there is no limit
	// HeapLimit returns the memory limit of the Go runtime.
	HeapLimit func() int64
	Spill     *spill.Dir           // nil if statements cannot spill
	Scheduler *scheduler.Scheduler // nil if statements run serially
	Admission *admission.Queue
	Slots     *admission.Slots
	Packets   *admission.Packets
	Governor  *resourcegroup.Governor
	Watches   *resourcegroup.Watches
	Quotas    connections.Quotas

	// What statements record.
	Connections *connections.Registry
	Insight     *insight.Recorder // statement summaries, metrics and the slow log
	Tables      insight.TableUsage
	History     *diagnosis.Cluster // its Local is never nil
	Audit       *audit.Log         // nil if there is no audit log
	Redact      *atomic.Bool       // tidb_redact_log: logs show ? in place of literals

	// The rest of the cluster.
	Peers     *peers.Cluster
	Etcd      *clientv3.Client
	Cluster   infoschema.Cluster // may be nil
	Instances *instances.Client  // nil in an embedded cluster
	Placement *placement.Sync    // its Driver may be nil

	// Data that enters and leaves the cluster.
	Changes  changes.Log // nil if the binary log is disabled
	Channels *replica.Manager
	Files    serverfiles.Access
	Backups  *backup.Gateway

	plans        sharedCache[[]cachedPlan] // each plan checks its own validity; see planner.Reusable
	descriptions sharedCache[*description] // of prepared statements
	imports      importinto.Jobs
	queries      atomic.Uint64
	contention   contention
}

// earlierCollations returns the default collations of the views and stored programs that record none.
func (g *Gateway) earlierCollations() schema.CollationDefaults {
	global := g.Globals.Collations() // first, because the schema has its own before these change
	return g.Catalog.Current().EarlierCollations.Or(global)
}

// ReadOnly reports whether super_read_only forbids writes for all clients. By contrast, read_only exempts accounts with SUPER or
// CONNECTION_ADMIN.
func (g *Gateway) ReadOnly() bool { return g.Globals.On("super_read_only") }
