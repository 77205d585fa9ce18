package session

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/accounts"
	"github.com/scree-db/scree/sql-gateway/exec/interpreter"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
	"github.com/scree-db/scree/storage/kvclient"
)

// source is what SHOW and the tables of information_schema ask of the session, its gateway and the cluster.
type source struct{ e *execution }

var (
	_ infoschema.Source = source{}
	_ show.Source       = source{}
)

// Schema implements infoschema.Source. It has what the session's account may see.
func (src source) Schema() *schema.Snapshot { return src.e.s.visibleSchema(src.e.s.txn.Schema()) }

// Catalog implements infoschema.Source.
func (src source) Catalog() infoschema.Catalog { return src.e.s.gw.Catalog }

// MandatoryRoles implements infoschema.Source.
func (src source) MandatoryRoles() []account.Name { return accounts.MandatoryRoles(src.e.s.gw.Globals) }

// Client implements infoschema.Source.
func (src source) Client() *kvclient.Client { return src.e.s.gw.Client }

// LoadHistograms implements infoschema.Source.
func (src source) LoadHistograms(table int64) *statistics.Table {
	return tables(src).LoadHistograms(table)
}

// Processes implements infoschema.Source.
func (src source) Processes() []infoschema.Process {
	waiting := make(map[uint64]bool)
	for _, l := range src.Catalog().Locks().List() {
		waiting[l.Conn] = waiting[l.Conn] || !l.Granted
	}
	list := src.e.s.gw.Connections.Processes(src.sees)
	for i, p := range list {
		if waiting[p.ID] {
			list[i].State = infoschema.MetadataLockState
		}
	}
	return append(list, src.e.s.gw.Connections.Events(src.sees)...)
}

// Style implements show.Source.
func (src source) Style() schema.Style {
	return schema.ShownStyle(src.e.s.vars.Text(schema.DefaultCollations))
}

// Variables implements infoschema.Source.
func (src source) Variables(global bool) [][2]string {
	s := src.e.s
	vals := s.gw.Globals.All()
	if !global {
		vals = s.vars.All()
	}
	list := make([][2]string, len(vals))
	for i, name := range slices.Sorted(maps.Keys(vals)) {
		list[i] = [2]string{name, vals[name]}
		if live, ok := s.sysVar(name, global); ok {
			list[i][1] = live
		}
	}
	return list
}

// Statements implements infoschema.Activity.
func (src source) Statements() []insight.Summary {
	return slices.DeleteFunc(src.e.s.gw.Insight.Summaries(), func(s insight.Summary) bool { return !src.sees(s.User) })
}

// slowLogRead is how much of the slow log a query reads, from its end, in bytes.
const slowLogRead = 32 << 20

// Slow implements infoschema.Activity.
func (src source) Slow() ([]insight.SlowQuery, error) {
	list, err := src.e.s.gw.Insight.Slow(slowLogRead)
	return slices.DeleteFunc(list, func(q insight.SlowQuery) bool { return !src.sees(q.User) }), err
}

// Location implements infoschema.Activity.
func (src source) Location() *time.Location { return src.e.s.location }

// Cluster implements infoschema.Source.
func (src source) Cluster() infoschema.Cluster { return src.e.s.gw.Cluster }

// WarnIncomplete implements infoschema.Source.
func (src source) WarnIncomplete(err error) { src.e.s.warn("Warning", mysql.ErrUnknown, err.Error()) }

// Gateway implements infoschema.Activity.
func (src source) Gateway() infoschema.Gateway {
	gw := src.e.s.gw
	g := infoschema.Gateway{Gateway: gw.Peers.Self}
	g.Number = gw.Peers.Member.Number()
	g.MemoryUsed, g.MemoryMax, g.MemoryLimit = gw.Memory.Used(), gw.Memory.Peak(), gw.Memory.Limit()
	return g
}

// Gateways implements infoschema.Source.
func (src source) Gateways(ctx context.Context) ([]infoschema.Gateway, error) {
	members, err := src.e.s.gw.Peers.Gateways(ctx)
	out := make([]infoschema.Gateway, len(members))
	for i, g := range members {
		out[i].Gateway = g
	}
	return out, err
}

// DB implements show.Source.
func (src source) DB() string { return src.e.s.db }

// Warnings implements show.Source.
func (src source) Warnings() []interpreter.Diagnostic { return src.e.s.warnings }

// NextAutoInc implements show.Source.
func (src source) NextAutoInc(ctx context.Context, t *schema.Table) (uint64, error) {
	return src.e.s.gw.Catalog.PeekAutoInc(ctx, t)
}

// PlanContext implements show.Source.
func (src source) PlanContext() *bind.Context { return src.e.unlockedContext() }

// CheckView implements show.Source. It plans the view without locks or reads, and ignores errors other than 1356.
func (src source) CheckView(view *schema.Table) error {
	c := src.e.unlockedContext()
	c.Authorizer = trustedTables{statementAuthorizer(src)}
	defer src.e.inView()() // a temporary table may have the name
	_, err := planner.Optimize(c, selectAll(&ast.TableName{Schema: ast.NewCIStr(view.DB), Name: ast.NewCIStr(view.Name)}))
	if err != nil && clienterr.Code(src.e.ctx, err) == mysql.ErrViewInvalid {
		return err
	}
	return nil
}

// Deadlocks implements infoschema.Activity.
func (src source) Deadlocks() []infoschema.Deadlock { return src.e.s.gw.Connections.Deadlocks() }

// PeerRows implements infoschema.Source.
func (src source) PeerRows(ctx context.Context, t *schema.Table) ([]infoschema.Row, error) {
	rows, failed, err := src.e.s.gw.Peers.Rows(ctx, t, src.e.s.location)
	for _, err := range failed {
		src.WarnIncomplete(err)
	}
	infoschema.Restrict(t, rows, src.Viewer())
	visible := src.visibleRows(t)
	return slices.DeleteFunc(rows, func(row infoschema.Row) bool { return !visible(row) }), err
}

// MaterializedViews implements infoschema.Source.
func (src source) MaterializedViews(ctx context.Context, views []*schema.Table) ([]infoschema.ViewStatus, error) {
	return src.e.s.gw.ViewMaintainer.Statuses(ctx, src.e.s.gw.ViewCache, views)
}
