package session

import (
	"strconv"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file evaluates the query of a materialized view with the settings of its definition.

// NewViewRegistry returns the registry for Gateway.Views.
func NewViewRegistry(features *feature.Gate) *materialize.Registry {
	return &materialize.Registry{
		Features: features,
		Settings: func(view *schema.Table) *expr.Context {
			x := &expr.Context{Flags: dag.GatewayFlags(features.Active(feature.CurrentRules)), Warnings: new(expr.Warnings)}
			applyViewSettings(x, view)
			return x
		},
	}
}

// DefinitionSetting implements ddl.Session.
func (e *execution) DefinitionSetting(name string) string {
	if name == "time_zone" { // SYSTEM may differ between gateways
		return scalar.ZoneName(e.s.location)
	}
	val, _ := e.s.sysVar(name, false)
	return val
}

// applyViewSettings makes x evaluate expressions as a query does under the settings of a view. They were checked at its creation.
func applyViewSettings(x *expr.Context, view *schema.Table) {
	settings := view.View.Materialized
	_, mode, _ := sysvar.ParseSQLMode(settings.Get("sql_mode"))
	x.Flags &^= dag.FlagInInsert | dag.FlagInUpdateOrDelete | dag.FlagInLoadData
	x.Flags |= exprFlags(nil, mode, false)
	x.SQLMode, x.Location = planner.ExprMode(mode), sysvar.ZoneOrSystem(settings.Get("time_zone"))
	if digits, err := strconv.ParseInt(settings.Get("div_precision_increment"), 10, 64); err == nil {
		x.DivPrecisionIncrement = expr.DivPrecision(digits)
	}
	x.MaxAllowedPacket, _ = strconv.ParseUint(settings.Get("max_allowed_packet"), 10, 64)
}

// HasSettingsOf implements planner.Views.
func (v statementViews) HasSettingsOf(view *schema.Table) bool {
	for _, want := range view.View.Materialized.Settings {
		if want.Name == "sql_mode" {
			_, mode, _ := sysvar.ParseSQLMode(want.Value)
			if (planner.ExprMode(mode)^v.e.expr.SQLMode)&^uint64(materialize.NeutralModes) != 0 {
				return false
			}
		} else if v.e.DefinitionSetting(want.Name) != want.Value {
			return false
		}
	}
	return true
}

// DefinitionContext implements planner.Views. The warnings of its queries are dropped, because stored rows have none either.
func (v statementViews) DefinitionContext(view *schema.Table) *bind.Context {
	e := v.e
	own := e.s.newExecution(e.ctx, e.statement, new(measurement), nil, e.attempt)
	if own.owner = e; e.reads.Purpose == transaction.Unsettled {
		own.reads.Purpose = transaction.Unsettled
	}
	own.m, own.env.Memory, own.readsViews = e.m, e.env.Memory, e.readsViews
	own.reads.Tally, own.reads.StartTS, own.reads.Mode, own.reads.Views = e.reads.Tally, e.reads.StartTS, e.reads.Mode, e.viewReads()
	own.expr.Buffers = e.expr.Buffers
	applyViewSettings(&own.expr, view)
	own.now = e.now.In(own.expr.Location)
	c := own.planContext()
	c.Schema, c.InView = tables{e}, e.inView
	c.Vars, c.LocksReads = definitionVars{functions{own}, view.View.Materialized}, false
	return c
}

// definitionVars are the variables of a session with those of a view in their place.
type definitionVars struct {
	functions
	settings *schema.Materialization
}

// SysVar implements scalar.Vars.
func (v definitionVars) SysVar(name string, global bool) (string, bool) {
	if val, ok := v.settings.Lookup(name); ok {
		return val, true
	}
	return v.functions.SysVar(name, global)
}
