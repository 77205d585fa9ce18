package session

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/cluster/resourcegroup"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
)

// resourceGroups is a session's resource control state. Any goroutine may load running; the other fields belong to the session's
// goroutine.
type resourceGroups struct {
	name    string                                  // set by SET RESOURCE GROUP; empty for the account's group
	hinted  string                                  // by the running statement; may be empty
	running atomic.Pointer[resourcegroup.Statement] // the running statement; nil if it has no limits
	watcher *resourcegroup.Watcher                  // of the running statement; nil for a background task
}

// resourceGroup implements CURRENT_RESOURCE_GROUP().
func (s *Session) resourceGroup() string {
	if s.groups.name != "" {
		return s.groups.name
	}
	if a := s.gw.Catalog.Accounts().Get(s.account); a != nil && a.ResourceGroup != "" {
		return a.ResourceGroup
	}
	return schema.DefaultResourceGroup
}

// setResourceGroup runs SET RESOURCE GROUP. An empty name selects the default group.
func (s *Session) setResourceGroup(name string) error {
	name = cmp.Or(name, schema.DefaultResourceGroup)
	if err := s.checkResourceGroup(name); err != nil {
		return err
	}
	s.groups.name = s.gw.Catalog.Current().ResourceGroup(name).Name
	return nil
}

// checkResourceGroup returns an error if the group does not exist or the session may not select it.
func (s *Session) checkResourceGroup(name string) error {
	if !s.access().Has(account.Super, "RESOURCE_GROUP_ADMIN", "RESOURCE_GROUP_USER") &&
		s.gw.Globals.On("tidb_resource_control_strict_mode") {
		return privilege.Lacks("SUPER or RESOURCE_GROUP_ADMIN or RESOURCE_GROUP_USER")
	}
	if s.gw.Catalog.Current().ResourceGroup(name) == nil {
		return schema.NoSuchResourceGroup(name)
	}
	return nil
}

// resourceControl returns the resource control context for the session's store requests. It is safe to call from any goroutine.
func (s *Session) resourceControl() *kvrpcpb.ResourceControlContext {
	return s.groups.running.Load().Control()
}

// backgroundTask returns the statement's background task type. It is empty for all statements except backups, restores and imports.
func (st *statement) backgroundTask() string {
	if _, ok := st.node.(*dialect.BackupStmt); ok {
		return schema.TaskBackup
	}
	if st.imports != nil {
		return schema.TaskImport
	}
	return ""
}

// govern subjects a statement that reads or writes rows to the limits of its resource group, which is the hinted group or else the
// session's. If the group lists the statement's type as a background task, the statement runs at low priority instead.
func (s *Session) govern(ctx context.Context, st *statement, m *measurement) error {
	now, task := s.gw.Catalog.Current(), st.backgroundTask()
	limited := st.effect == effect.ReadsRows || st.effect == effect.WritesRows
	if !now.HasResourceGroups() && !now.HasRunawayWatches() || !limited && task == "" {
		return nil
	}
	group := now.ResourceGroup(cmp.Or(s.groups.hinted, s.resourceGroup()))
	if group == nil { // the group has been dropped
		group = now.ResourceGroup(schema.DefaultResourceGroup)
	}
	if slices.Contains(group.Background, task) {
		s.groups.running.Store(s.gw.Governor.Background())
		s.groups.watcher = nil
		return nil
	}
	if !limited {
		return nil
	}
	m.governed = true
	mode := s.parser.mode
	digest := func() *insight.Digest { return s.gw.Insight.Digest(st.digestText(), mode) }
	w := s.gw.Watches.NewWatcher(now, group, st.text, func() string { return digest().Hash })
	running, err := s.gw.Governor.Begin(ctx, group, resourcegroup.Host{
		Stores: m.tally.Stores, Interrupt: s.process.Interrupt, Find: now.ResourceGroup,
		Log: func() []any {
			return []any{"connection", s.id, "user", s.user(), "digest", digest().Text}
		},
		Watch: w.ByText(), Quarantine: w.Quarantine,
	})
	s.groups.running.Store(running)
	s.groups.watcher = w
	if _, explains := st.node.(*ast.ExplainStmt); err == nil && !explains && w.NeedsPlan() {
		m.watchPlan = func(q *exec.Query) error { return running.Meet(w.ByPlan(s.planDigest(q))) }
	}
	return err
}

// endGoverned undoes govern at the end of a statement.
func (s *Session) endGoverned(m *measurement) {
	s.groups.hinted = ""
	if running := s.groups.running.Swap(nil); running != nil {
		running.End(m.affected)
		s.groups.watcher.Wait()
	}
}
