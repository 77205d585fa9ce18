package session

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// This file provides the session's and the gateway's state to the tables of performance_schema.

// OwnsConnection implements infoschema.Performance.
func (src source) OwnsConnection(id uint64) bool {
	return id == 0 || src.e.s.gw.Peers.Owns(id)
}

// ForPeer implements infoschema.Performance.
func (src source) ForPeer() bool { return src.e.s.isPeer() }

// TableUsage implements infoschema.Performance.
func (src source) TableUsage() *insight.TableUsage { return &src.e.s.gw.Tables }

// Logins implements infoschema.Performance.
func (src source) Logins() []infoschema.Logins {
	return slices.DeleteFunc(src.e.s.gw.Connections.LoginCounts(), func(l infoschema.Logins) bool { return !src.sees(l.User) })
}

// UserVariables implements infoschema.Performance.
func (src source) UserVariables() (connection uint64, values map[string]any) {
	values = make(map[string]any)
	for _, v := range src.e.s.userVars {
		if values[v.name] = nil; !v.val.IsNull() {
			values[v.name] = string(v.val.AppendText(nil, v.ft))
		}
	}
	return src.e.s.id, values
}

// Channels implements infoschema.Performance.
func (src source) Channels(ctx context.Context) ([]infoschema.Channel, error) {
	list, err := src.Replication(ctx)
	channels := make([]infoschema.Channel, len(list))
	for i := range list {
		channels[i] = show.ChannelOf(&list[i], time.Now())
	}
	return channels, err
}

// truncatedSummary returns the table of a TRUNCATE TABLE if that resets a summary of performance_schema, and nil otherwise.
func (e *execution) truncatedSummary() *schema.Table {
	stmt, ok := e.node.(*ast.TruncateTableStmt)
	if !ok {
		return nil
	}
	t, err := e.s.gw.Catalog.Current().Table(cmp.Or(stmt.Table.Schema.O, e.s.db), stmt.Table.Name.O)
	if err != nil || !infoschema.CanReset(t) {
		return nil
	}
	return t
}

// resetSummary resets a summary at all gateways.
func (e *execution) resetSummary(t *schema.Table) error {
	if err := e.s.txn.Commit(e.ctx); err != nil {
		return err
	}
	infoschema.Reset(t, source{e})
	if e.s.isPeer() {
		return nil
	}
	return e.s.gw.Peers.Exec(e.ctx, "TRUNCATE TABLE "+sqlquote.Identifier(t.DB)+"."+sqlquote.Identifier(t.Name))
}

// ResetStatements implements infoschema.Performance.
func (src source) ResetStatements() { src.e.s.gw.Insight.ResetSummary() }
