package session

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner"
)

// resourceGroups are those of a session.
type resourceGroups struct {
	name    string                                  // by SET RESOURCE GROUP; empty: that of the account
	running atomic.Pointer[resourcegroup.Statement] // the statement under way; nil: it has no limits
	watcher *watcher                                // of that statement; nil: it is a background task
}

// resourceGroup is CURRENT_RESOURCE_GROUP().
func (s *Session) resourceGroup() string {
	if s.groups.name != "" {
		return s.groups.name
	}
	if a := s.srv.catalog.Accounts().Get(s.account); a != nil && a.ResourceGroup != "" {
		return a.ResourceGroup
	}
	return schema.DefaultResourceGroup
}

// setResourceGroup is SET RESOURCE GROUP. An empty name is the default group.
func (s *Session) setResourceGroup(name string) error {
	if name == "" {
		name = schema.DefaultResourceGroup
	}
	if err := s.checkResourceGroup(name); err != nil {
		return err
	}
	s.groups.name = s.srv.catalog.Current().ResourceGroup(name).Name
	return nil
}

// checkResourceGroup refuses a group that there is not, or that the session may not choose.
func (s *Session) checkResourceGroup(name string) error {
	if !s.access().Has(account.Super, "RESOURCE_GROUP_ADMIN", "RESOURCE_GROUP_USER") && s.srv.globals.On("tidb_resource_control_strict_mode") {
		return privilege.Lacks("SUPER or RESOURCE_GROUP_ADMIN or RESOURCE_GROUP_USER")
	}
	if s.srv.catalog.Current().ResourceGroup(name) == nil {
		return schema.NoSuchResourceGroup(name)
	}
	return nil
}

// resourceControl says which group requests to stores belong to. Any goroutine may ask.
func (s *Session) resourceControl() *kvrpcpb.ResourceControlContext {
	return s.groups.running.Load().Control()
}

// backgroundTask is the kind of background task that a statement can be, empty for most.
func (st *statement) backgroundTask() string {
	switch st.node.(type) {
	case *ast.BRIEStmt, *dialect.RestoreStmt:
		return schema.TaskBackup
	}
	if st.imports != nil {
		return schema.TaskImport
	}
	return ""
}

// govern puts a statement that reads or changes rows under the limits of its group: the one of its hint, or that of the session. If it is a
// background task there, it makes room for all others instead.
func (s *Session) govern(ctx context.Context, st *statement, m *measurement, hinted string) error {
	now, task := s.srv.catalog.Current(), st.backgroundTask()
	limited := st.effect == readsRows || st.effect == writesRows
	if !now.HasResourceGroups() && !now.HasRunawayWatches() || !limited && task == "" {
		return nil
	}
	name := hinted
	if name == "" {
		name = s.resourceGroup()
	}
	group := now.ResourceGroup(name)
	if group == nil { // dropped since
		group = now.ResourceGroup(schema.DefaultResourceGroup)
	}
	if slices.Contains(group.Background, task) {
		s.groups.running.Store(s.srv.governor.Background())
		s.groups.watcher = nil
		return nil
	}
	if !limited {
		return nil
	}
	mode, w := s.parser.mode, s.newWatcher(st, now, group)
	running, err := s.srv.governor.Begin(ctx, group, resourcegroup.Host{
		Stores: m.tally.Stores, Interrupt: s.process.interrupt, Find: now.ResourceGroup,
		Log: func() []any {
			return []any{"connection", s.id, "user", s.user(), "digest", s.srv.stats.insight.Digest(st.digestible(), mode).Text}
		},
		Watch: w.byText(), Quarantine: w.quarantine,
	})
	s.groups.running.Store(running)
	s.groups.watcher = w
	if err == nil && w.plans {
		m.watchPlan = func(q *planner.Query) error { return running.Meet(w.byPlan(q)) }
	}
	return err
}

// inBackground has the session, which works for the server itself, make room for all statements, if the default group says so of its kind of task.
func (s *Session) inBackground(task string) {
	if slices.Contains(s.srv.catalog.Current().ResourceGroup(schema.DefaultResourceGroup).Background, task) {
		s.groups.running.Store(s.srv.governor.Background())
	}
}

func (s *Session) endBackground() { s.groups.running.Swap(nil).End(0) }

func (s *Session) endGoverned(m *measurement) {
	if running := s.groups.running.Swap(nil); running != nil {
		running.End(m.affected)
		s.groups.watcher.wait()
	}
}

// shareInterval is how often a gateway looks how many others there are, which share the limits of resource groups with it.
const shareInterval = 5 * time.Second

// resourceGroupJob keeps the governor informed of how many gateways share the resource groups, and removes expired runaway watches.
type resourceGroupJob struct {
	governor *resourcegroup.Governor
	catalog  *catalog.Catalog
	log      *slog.Logger
}

// run repeats that work until ctx ends.
func (j *resourceGroupJob) run(ctx context.Context) {
	tick := time.NewTicker(shareInterval)
	defer tick.Stop()
	for {
		if j.catalog.Current().HasResourceGroups() {
			if n, err := j.catalog.Gateways(ctx); err == nil {
				j.governor.SetGateways(n)
			} else if ctx.Err() == nil {
				j.log.Warn("cannot count the gateways that share resource groups", "err", err)
			}
		}
		j.removeEndedWatches(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// removeEndedWatches tidies up.
func (j *resourceGroupJob) removeEndedWatches(ctx context.Context) {
	now := time.Now()
	ended := func(w *schema.RunawayWatch) bool { return w.Ended(now) }
	if !slices.ContainsFunc(j.catalog.Current().RunawayWatches(), ended) {
		return
	}
	if _, err := j.catalog.RemoveRunawayWatches(ctx, ended); err != nil && ctx.Err() == nil {
		j.log.Warn("cannot remove watches that have ended", "err", err)
	}
}
