package bind

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/hint"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Views describes materialized views to binding and to the plan cache. planner.Views extends it.
type Views interface {
	// Generation changes when a materialized view, or one of its tables, does.
	Generation() uint64
	// HasSettingsOf reports whether the statement evaluates expressions as the definition of a materialized view does.
	HasSettingsOf(view *schema.Table) bool
	// DefinitionContext returns a context with the statement's transaction and the settings of a materialized view.
	DefinitionContext(view *schema.Table) *Context
}

// IsolatedView is a materialized view that runs as a query of its own, because a plan has only one time zone and SQL mode. Part
// stands for its rows in the statement's plan.
type IsolatedView struct {
	Part  *logical.Part
	Query *Bound
}

// Definition binds the query of a materialized view by itself. ctx must have the view's settings.
func Definition(ctx *Context, view *schema.Table) (*Bound, error) {
	stmt, err := parseView(view.View)
	if err != nil {
		return nil, err
	}
	query, ok := stmt.(ast.ResultSetNode)
	if !ok {
		return nil, sqlerr.NotSupported("this kind of view")
	}
	defer ctx.hideTemporary()()
	return bindToFixpoint(ctx, stmt, func(b *builder) (*Bound, error) {
		defer b.useCollationsOf(view.View)()
		r, err := b.definition(view, query)
		if err != nil {
			return nil, err
		}
		return b.bound(r)
	})
}

// definition binds the query of a materialized view, and marks it for the rule that reads the stored rows instead.
func (b *builder) definition(view *schema.Table, query ast.ResultSetNode) (*rel, error) {
	full, in := b.fullGroupBy, b.materializing
	defer func() { b.fullGroupBy, b.materializing = full, in }()
	b.materializing = true
	b.fullGroupBy = false // it was checked under the definition's SQL mode
	r, err := b.query(query, nil, nil)
	if err != nil {
		return nil, err
	}
	if b.hints.Views == nil {
		b.hints.Views = map[logical.Node]int64{}
	}
	b.hints.Views[r.node], r.stored = view.ID, true
	return r, nil
}

// materializedView binds a reference to a materialized view in the scope sc.
func (b *builder) materializedView(view *schema.Table, query ast.ResultSetNode, sc *scope) (*rel, error) {
	views := b.ctx.Views
	if views == nil || views.HasSettingsOf(view) {
		return b.definition(view, query)
	}
	ctx := views.DefinitionContext(view)
	ctx.Authorizer, ctx.view = b.ctx.Authorizer, b.ctx.view
	own, err := Definition(ctx, view)
	if err != nil {
		return nil, err
	}
	r, err := b.isolate(view, own)
	if err != nil {
		return nil, err
	}
	if sc.parent == nil && b.recursions == 0 {
		return r, nil
	}
	once := b.share(r, strings.ToLower(view.Name), r) // a subquery may run for each row
	once.Materialized = true
	return b.reference(once), nil
}

// isolate returns the rows of the isolated view whose query is own. Its TIMESTAMPs are converted to the statement's zone by way of
// UTC, so that they remain the same instants.
func (b *builder) isolate(view *schema.Table, own *Bound) (*rel, error) {
	shown := make([]int, len(own.Cols))
	for i := range shown {
		shown[i] = i
	}
	instants := own.AddInstants(shown)
	part := &logical.Part{Alias: view.Name}
	for i, c := range own.Cols {
		out := b.NewColumn(c.Type, strings.ToLower(view.Name+"."+view.Columns[min(i, len(view.Columns)-1)].Name))
		out.Coercion, out.Explicit = c.Coercion, c.Explicit
		part.Out = append(part.Out, out)
	}
	b.isolated = append(b.isolated, IsolatedView{part, own})
	r := &rel{node: part, cols: slices.Clone(part.Out[:len(shown)]), fields: slices.Clone(own.Fields), stored: true}
	for i, c := range r.cols {
		if c.Type.Tp != column.TypeTimestamp {
			continue
		}
		var instant *scalar.Column
		if at, ok := instants[i]; ok {
			instant = part.Out[at]
		}
		var err error
		if r.node, r.cols[i], err = b.localTimestamp(r.node, c, own.Context.Expr.Location, instant); err != nil {
			return nil, err
		}
	}
	if !slices.Equal(r.node.Columns(), r.cols) {
		r.node = passColumns(r.node, r.cols)
	}
	return r, nil
}

// inMaterializedView reports whether a statement sees the rows of a scan through a materialized view, which is not updatable.
func (b *builder) inMaterializedView(scan *logical.Scan) bool {
	for root := range b.hints.Views {
		if scans, _ := updatableScans(root); slices.Contains(scans, scan) {
			return true
		}
	}
	return false
}

// viewHint applies MV_REWRITE or NO_MV_REWRITE, which hold for the whole statement. It returns false for other hints.
func (b *builder) viewHint(h *ast.TableOptimizerHint) bool {
	switch h.HintName.L {
	case dialect.HintNoViewRewrite:
		if b.hints.NoViews = true; len(h.Tables) > 0 {
			b.warn(hint.CodeInapplicable, "NO_MV_REWRITE takes no names: it applies to all materialized views")
		}
	case dialect.HintViewRewrite:
		b.hints.UseViews = true
		for _, v := range h.Tables {
			b.hints.ViewNames = append(b.hints.ViewNames, v.TableName.L)
		}
	default:
		return false
	}
	return true
}

// Warn adds a warning about a hint of the statement.
func (b *Bound) Warn(message string) { (&builder{ctx: b.Context}).warn(hint.CodeInapplicable, message) }
