package directplan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/executor/wasm"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// Options are the parameters, resources and rights of a plan. The zero value has unlimited memory and leaves authorization to the
// stores.
type Options struct {
	// Params are values of parameters. They override those in the plan.
	Params map[string]any
	// Memory accounts for the operators that merge the regions' results. With Spill they use files when it runs short.
	Memory *executor.Memory
	Spill  *spill.Dir
	// Modules holds compiled WebAssembly modules; nil selects a cache that all plans of the process share.
	Modules *wasm.Cache
	// Authorize, if not nil, must allow a request before it is sent. It is for running a plan on behalf of another client. It is
	// also asked for the whole table, without a DAG, before anything about that table is revealed.
	Authorize func(*dagjson.Document) error
	// ForDocuments is set if the query is not run, and a client reads the results of its Documents.
	ForDocuments bool
	// Fields is coprocessor.Fields, which this layer cannot import. DAG requests need it, and plans do not.
	Fields func(*tipb.DAGRequest) ([]*tipb.FieldType, error)
}

// Query is a compiled plan. It runs once.
type Query struct {
	client *kvclient.Client
	opts   Options
	parsed *plan
	ts     uint64
	schema *schema.Snapshot // nil until readSchema
	table  *schema.Table
	keys   *keySource    // nil for a SQL table
	stored dagjson.Range // of keys
	env    executor.Env
	plan   *planner.Plan
	// indexes are those that requests have read.
	indexes []*schema.Index
}

// Compile checks a plan against the schema at its snapshot, and plans it. Faults of the plan are of type *Error. ctx must live
// until the query has run.
func Compile(ctx context.Context, client *kvclient.Client, text []byte, o Options) (q *Query, err error) {
	q = &Query{client: client, opts: o}
	if err := executor.Guarded(func() error { return q.compile(ctx, text) }); err != nil {
		return nil, err
	}
	return q, nil
}

func (q *Query) compile(ctx context.Context, text []byte) error {
	p, err := parsePlan(text)
	if err != nil {
		return err
	}
	if err := p.bindParams(q.opts.Params); err != nil {
		return err
	}
	if err := p.checkFields(); err != nil {
		return err
	}
	return q.compileParsed(ctx, p)
}

func (q *Query) compileParsed(ctx context.Context, p *plan) error {
	q.parsed = p
	zone, err := sysvar.ParseZone(p.timeZone)
	if err != nil {
		return &Error{"time_zone", err}
	}
	collation := strings.ToLower(p.collation)
	if _, err := schema.CollationID(collation); err != nil || !strings.HasPrefix(collation, mysql.UTF8MB4Charset+"_") {
		return errorf("collation", "want a collation of utf8mb4, not %q", p.collation)
	}
	now, err := q.client.TS(ctx)
	if err != nil {
		return err
	}
	if p.snapshot > now {
		return errorf("snapshot", "%d is in the future", p.snapshot)
	}
	q.ts = cmp.Or(p.snapshot, now)
	if err := q.findSource(ctx, p); err != nil {
		return err
	}
	vars := defaults{tso.Time(now).In(zone), collation}
	q.env = executor.Env{Expr: vars.exprContext(ctx), Memory: q.opts.Memory, Spill: q.opts.Spill}
	q.env.Expr.Flags |= dag.GatewayFlags(q.client.Features().Active(feature.CurrentRules))
	q.env.Expr.Wasm, q.env.Expr.Memory = q.wasmEnv(ctx), q.opts.Memory
	funcs := q.newFunctions(ctx, vars)
	optimize := func(p *plan) (*planner.Plan, error) {
		stmt, err := parseSelect(p.statement(sqlquote.Identifier(q.table.DB)+"."+sqlquote.Identifier(q.table.Name)), collation)
		if err != nil {
			return nil, err
		}
		names := &bind.Context{
			Schema: source{q}, Authorizer: keyRights{q}, DB: q.table.DB, Vars: funcs, Expr: q.env.Expr, InlinesOnly: true,
			ShowsRequests: q.opts.ForDocuments,
		}
		return planner.Optimize(names, stmt)
	}
	if q.plan, err = optimize(p); err != nil {
		field := p.blame(err, func(p *plan) error { _, err := optimize(p); return err })
		return &Error{field, err}
	}
	return nil
}

// findSource resolves the field from.
func (q *Query) findSource(ctx context.Context, p *plan) (err error) {
	if q.keys = p.keys; q.keys != nil {
		q.table = q.keys.table()
		q.stored, err = q.keys.storedRange(ctx, q.client)
		return err
	}
	name, err := parseTable(p.table)
	if err != nil {
		return err
	}
	if _, err := q.readSchema(ctx); err != nil {
		return err
	}
	g, err := (&bind.Context{Schema: source{q}, Authorizer: keyRights{q}}).Table(name, privilege.Use{Need: account.Select})
	if missing, ok := errors.AsType[*mysql.SQLError](err); ok {
		return &Error{"from", &sqlerr.Error{Code: missing.Code, Message: missing.Message}}
	}
	if err != nil {
		return err
	}
	if q.table = g.Table; q.table.View != nil {
		return errorf("from", "%s is a view: plans over views are not supported", p.table)
	}
	return nil
}

// readSchema returns the schema at the plan's snapshot.
func (q *Query) readSchema(ctx context.Context) (_ *schema.Snapshot, err error) {
	if q.schema == nil {
		q.schema, err = catalog.ReadAt(ctx, catalog.FromClient(q.client), q.ts)
	}
	return q.schema, err
}

func (q *Query) authorize(doc *dagjson.Document) error {
	if q.opts.Authorize == nil {
		return nil
	}
	return q.opts.Authorize(doc)
}

// blame finds the field that causes failure, by planning variants of p with fewer fields.
func (p *plan) blame(failure error, try func(*plan) error) string {
	fails := func(variant plan) bool {
		err := try(&variant)
		return err != nil && err.Error() == failure.Error()
	}
	constant := []string{"1"}
	if fails(plan{selects: constant, where: p.where}) {
		return "where"
	}
	for i := range p.groupBy {
		if fails(plan{selects: constant, groupBy: p.groupBy[i : i+1]}) {
			return fmt.Sprintf("group_by[%d]", i)
		}
	}
	for i := range p.selects {
		if fails(plan{selects: p.selects[i : i+1]}) {
			return fmt.Sprintf("select[%d]", i)
		}
	}
	switch {
	case fails(plan{selects: p.selects, groupBy: p.groupBy}):
		return "select"
	case fails(plan{selects: p.selects, groupBy: p.groupBy, having: p.having}):
		return "having"
	case len(p.orderBy) > 0:
		return "order_by"
	default:
		return ""
	}
}

// Columns returns the names and types of the result's columns.
func (q *Query) Columns() (names []string, types []*tipb.FieldType) {
	for _, f := range q.plan.Fields {
		names, types = append(names, f.Name), append(types, f.Type)
	}
	return names, types
}

// Documents returns the DAG requests that the query sends. There are two if it reads through an index.
func (q *Query) Documents() ([]*dagjson.Document, error) {
	texts, err := q.plan.ExplainDAG(nil)
	if err != nil {
		return nil, err
	}
	docs := make([]*dagjson.Document, len(texts))
	for i, text := range texts {
		if docs[i], err = dagjson.Unmarshal([]byte(text)); err != nil {
			return nil, err
		}
		if q.keys != nil && len(docs[i].Ranges) > 0 {
			q.keys.retarget(docs[i], q.stored)
		}
	}
	return docs, nil
}

// source is the schema of a plan: its key-value pairs, or else the tables at its snapshot. It has no statistics.
type source struct{ q *Query }

func (s source) Table(db, name string) (*schema.Table, error) {
	if s.q.keys != nil {
		return s.q.table, nil
	}
	return s.q.schema.Table(db, name)
}

func (source) LoadHistograms(int64) *statistics.Table { return nil }
func (source) Stats(int64) (catalog.TableStats, bool) { return catalog.TableStats{}, false }
func (source) Analyzed(*schema.Table) bool            { return false }

// keyRights is the bind.Authorizer of a plan. No SQL account is involved: the client is a key-value client, and has rights to
// ranges of keys. A table requires all of its rows. Any other name requires all tables, so that a restricted client does not learn
// which names exist. Key-value pairs are authorized for each request.
type keyRights struct{ q *Query }

func (k keyRights) Authorize(u privilege.Use) error {
	if u.Column != "" || k.q.keys != nil {
		return nil
	}
	whole := &dagjson.Document{Ranges: []dagjson.Range{{Start: []byte("t"), End: []byte("u")}}}
	if t, err := k.q.schema.Table(u.DB, u.Table); err == nil && t.View == nil {
		whole.Ranges = nil
		for _, id := range t.PhysicalIDs() {
			whole.Ranges = append(whole.Ranges, dagjson.Range(tablekey.RecordRange(id)))
		}
	}
	return k.q.authorize(whole)
}

func (keyRights) Reauthorize(*privilege.List) error { return errors.New("plans are not cached") }
func (keyRights) ActAs(string) (restore func())     { return func() {} } // a plan reads no views

// defaults stands in for a session. System variables have their built-in defaults, except for the connection collation.
type defaults struct {
	now       time.Time
	collation string
}

func (d defaults) SysVar(name string, _ bool) (string, bool) {
	if name == "collation_connection" {
		return d.collation, true
	}
	def, ok := sysvar.Lookup(name)
	if !ok {
		return "", false
	}
	return def.Default, true
}

func (defaults) UserVar(string) (datum.Datum, *tipb.FieldType) { return datum.Datum{}, nil }
func (defaults) Info(string) (datum.Datum, bool)               { return datum.Datum{}, false }
func (d defaults) Now() time.Time                              { return d.now }

// exprContext is that of a SELECT in a new session.
func (d defaults) exprContext(ctx context.Context) *expr.Context {
	vars := sysvar.NewGlobals(sysvar.Options{})
	return &expr.Context{
		Flags:                 dag.FlagInSelect | dag.FlagTruncateAsWarning | dag.FlagOverflowAsWarning | dag.FlagDivideByZeroAsWarning,
		SQLMode:               dag.ModeStrictTransTables | dag.ModeNoZeroInDate | dag.ModeNoZeroDate | dag.ModeErrorForDivisionByZero,
		Location:              d.now.Location(),
		DivPrecisionIncrement: expr.DivPrecision(vars.Int("div_precision_increment")),
		MaxAllowedPacket:      uint64(vars.Int("max_allowed_packet")),
		GroupConcatMaxLen:     uint64(vars.Int("max_allowed_packet")), // a plan cannot raise the default of 1,024 bytes
		Warnings:              &expr.Warnings{Limit: warningsMax},
		Now:                   d.Now, Random: rand.Uint64, Err: ctx.Err,
	}
}
