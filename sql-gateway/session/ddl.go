package session

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/ddl"
	"github.com/scree-db/scree/sql-gateway/exec/safeguard"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// schemaChange is the execution of a statement that changes the schema: what package ddl asks of the session.
type schemaChange struct{ *execution }

var _ ddl.Session = schemaChange{}

func (c schemaChange) run() (wire.OK, error) {
	s := c.s
	stmt := &ddl.Statement{
		Session: c, Node: c.node, Text: c.text, Catalog: s.gw.Catalog, Txn: s.txn, Temporary: &s.temporary, Vars: s.vars,
		Mode: s.parser.mode, DB: s.db, Now: c.now, Conn: s.id, User: s.account, Log: s.gw.Log, Wasm: &c.wasm,
		Views: s.gw.Views, Maintainer: s.gw.ViewMaintainer, Privileges: s.checker(), Names: c.planContext(),
	}
	run, shared, err := stmt.Resolve()
	if err != nil {
		return wire.OK{}, err
	}
	if shared && c.readOnly != nil {
		return wire.OK{}, c.readOnly
	}
	if s.vars.At(sysvar.SQLRequirePrimaryKey).On && !s.replicates {
		if err := safeguard.RequirePrimaryKey(c.unlockedContext(), c.node); err != nil {
			return wire.OK{}, err
		}
	}
	if !s.replicates && discardsRows(c.node) { // a channel has its own rules for such a table
		return wire.OK{}, schema.NotSupported("ENGINE = BLACKHOLE")
	}
	if t := c.truncatedSummary(); t != nil {
		return wire.OK{}, c.resetSummary(t)
	}
	if shared {
		release, err := c.shareInstance()
		if err != nil {
			return wire.OK{}, err
		}
		defer release()
	}
	if err := c.checkPlacement(); err != nil {
		return wire.OK{}, err
	}
	if err := c.warnChannelsOfRemoval(); err != nil {
		return wire.OK{}, err
	}
	ok, err := run(c.ctx)
	if err == nil {
		c.syncPlacement()
	}
	return ok, err
}

// discardsRows reports whether a statement names the only engine whose tables would not return their rows. Those that read other
// tables need the options CONNECTION or UNION, which are refused.
func discardsRows(node ast.StmtNode) bool {
	var options []*ast.TableOption
	switch n := node.(type) {
	case *ast.CreateTableStmt:
		options = n.Options
	case *ast.AlterTableStmt:
		for _, spec := range n.Specs {
			options = append(options, spec.Options...)
		}
	}
	return slices.ContainsFunc(options, func(o *ast.TableOption) bool {
		return o.Tp == ast.TableOptionEngine && strings.EqualFold(o.StrValue, "blackhole")
	})
}

// Warn implements ddl.Session.
func (c schemaChange) Warn(w schema.Warning) { c.s.warnOf(w) }

// SetDB implements ddl.Session.
func (c schemaChange) SetDB(name string) { c.s.setDB(name) }

// Plan implements ddl.Session. What planning warns of is left to those who run the query.
func (c schemaChange) Plan(query ast.ResultSetNode, view *bind.ViewNames) (*planner.Plan, error) {
	e := c.s.newExecution(c.ctx, c.statement, c.m, nil, 1)
	with := e.planContext()
	with.NewView, with.DeclaresColumns = view, view == nil
	if stmt, ok := c.node.(*ast.CreateTableStmt); ok {
		with.Files = storedFiles{statementFiles{e}, stmt}
	}
	p, err := e.optimize(with, query)
	if err != nil && view != nil && e.files != nil && e.files.Failed && c.ctx.Err() == nil && c.namesAllColumns() {
		c.s.warn("Warning", clienterr.Code(c.ctx, err), "The view's files cannot be read, so its columns are text: "+err.Error())
		with.Files = &bind.UnopenedFiles{Printed: query}
		p, err = e.optimize(with, query)
	}
	if err != nil {
		return nil, cmp.Or(e.variableErr, err)
	}
	return p.Plan, nil
}

// namesAllColumns reports whether a view has a column list and no wildcard, like those that Scree prints for a replica or a dump.
// It then needs no files to be defined. They may be elsewhere or gone, which must not stop such a copy.
func (c schemaChange) namesAllColumns() bool {
	view, ok := c.node.(*dialect.CreateViewStmt)
	return ok && len(view.Cols) > 0 && !astutil.Contains(view.Select, func(f *ast.SelectField) bool { return f.WildCard != nil })
}

// Insert implements ddl.Session.
func (c schemaChange) Insert(i ddl.Insert) (wire.OK, error) {
	st := &statement{node: i.InsertStmt, text: c.text, params: c.params, effect: effect.WritesRows}
	st.prepared, st.inProgram = c.prepared, c.inProgram // for the types of the markers
	e := c.s.newExecution(c.ctx, st, c.m, c.w, c.attempt)
	e.expr.Buffers = &c.m.buffers
	e.unlisted, e.fillsNewTable = i.Unlisted, i.Unpublished
	if i.KeepZero {
		e.expr.SQLMode |= uint64(mysql.ModeNoAutoValueOnZero)
	}
	ok, err := e.insertSelected()
	if err != nil {
		// A failed CREATE TABLE ... SELECT drops its table, so the whole statement can run again.
		_, creates := c.node.(*ast.CreateTableStmt)
		c.rerunnable = creates && c.s.txn.UsesRangeLocks() && e.canRerun()
		return ok, e.undo(err)
	}
	e.collectWarnings()
	e.txn.EndStatement()
	return ok, nil
}

func (e *execution) insertSelected() (ok wire.OK, err error) {
	if err := e.begin(); err != nil {
		return ok, err
	}
	p, err := e.plan()
	if err != nil {
		return ok, err
	}
	if ok, err = e.change(p); err != nil || e.s.txn.MultiStatement() {
		return ok, err
	}
	return ok, e.s.txn.Commit(e.ctx)
}

// Eval implements ddl.Session.
func (c schemaChange) Eval(x ast.ExprNode) (datum.Datum, *tipb.FieldType, error) {
	return evaluator(c).Eval(x)
}

// Timestamp implements ddl.Session.
func (c schemaChange) Timestamp(x ast.ExprNode) (uint64, error) { return evaluator(c).timestamp(x) }

// creator returns the account that creates routines, and its privileges. No source logs the grant to it, so a replica makes that
// for the account that has run the statement.
func (c schemaChange) creator() (account.Name, *account.Access) {
	set, invoker := c.s.gw.Catalog.Accounts(), c.s.invoker
	switch {
	case !c.s.replicates || set.Get(invoker.Name) == nil:
		return c.s.account, c.s.access()
	case invoker.rolesChecked:
		return invoker.Name, set.Access(invoker.Name, nil)
	}
	return invoker.Name, set.Access(invoker.Name, c.s.loginRoles(set, invoker.Name))
}

// NeedsGrant implements ddl.Session.
func (c schemaChange) NeedsGrant(kind, db, name string) bool {
	_, access := c.creator()
	return c.s.gw.Globals.On("automatic_sp_privileges") && access.Routine(kind, db, name)&account.OnRoutine != account.OnRoutine
}

// GrantRoutine implements ddl.Session.
func (c schemaChange) GrantRoutine(ctx context.Context, r *schema.Routine) {
	creator, _ := c.creator()
	grant := func(d *account.Draft) error { return d.OwnRoutine(creator, r.Kind, r.DB, r.Name) }
	c.changeGrants(ctx, mysql.ErrProcAutoGrantFail, grant)
}

// RevokeRoutine implements ddl.Session.
func (c schemaChange) RevokeRoutine(ctx context.Context, r *schema.Routine) {
	if c.s.gw.Catalog.Accounts().GrantedOn(r.Kind, r.DB, r.Name) {
		c.changeGrants(ctx, mysql.ErrProcAutoRevokeFail, func(d *account.Draft) error { return d.ForgetRoutine(r.Kind, r.DB, r.Name) })
	}
}

// changeGrants changes the privileges on a routine that is there, or gone, all the same: if it fails, a warning says so.
func (c schemaChange) changeGrants(ctx context.Context, failed uint16, change func(*account.Draft) error) {
	if !c.s.gw.Globals.On("automatic_sp_privileges") {
		return
	}
	ctx = changes.WithChange(ctx, nil) // replicas do the same by themselves
	if _, err := c.s.gw.Catalog.ChangeAccounts(ctx, c.s.accountContext(c.now), change); err != nil {
		c.s.gw.Log.Warn("cannot change the privileges on a routine", "err", err)
		c.s.warn("Warning", failed, mysql.NewErr(failed).Message)
	}
}

// checkPlacement rejects statements that define placement policies if the placement driver does not support them.
func (c schemaChange) checkPlacement() error {
	switch c.node.(type) {
	case *ast.CreatePlacementPolicyStmt, *ast.AlterPlacementPolicyStmt:
	default:
		return nil
	}
	if c.s.gw.Placement.Driver == nil {
		return schema.NotSupported("placement policies without a placement driver")
	}
	return nil
}

// syncPlacement sends the placement rules to the placement driver after a schema change. If that fails, a background job sends them
// later.
func (c schemaChange) syncPlacement() {
	if c.s.gw.Placement.Driver == nil {
		return
	}
	now := c.s.gw.Catalog.Current()
	if err := c.s.gw.Placement.Do(c.ctx, now); err != nil && now.HasPlacement() {
		c.s.gw.Log.Warn("cannot send placement rules", "err", err)
		c.Warn(schema.Warnf(mysql.ErrUnknown, "placement policies take effect later: %v", err))
	}
}
