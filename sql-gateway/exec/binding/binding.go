// Package binding identifies plans, and pins them with CREATE GLOBAL BINDING.
//
// Each plan that runs has a history.Shape, which includes its schema.Outline. A binding is such an outline, stored in the catalog
// under the digest of a statement. It comes either from the history, or from planning a statement with hints once.
package binding

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Runner runs one statement about bindings.
type Runner struct {
	Catalog *catalog.Catalog
	History *diagnosis.Cluster
	Digests *insight.Recorder

	Text, DB string
	Mode     mysql.SQLMode
	Now      time.Time
	// Plan plans a statement without running it. It fails if a hint cannot be followed.
	Plan func(text string) (*history.Shape, error)
	Eval func(ast.ExprNode) (text string, null bool, err error)
}

func errSessionScope() error { return sqlerr.NotSupported("SESSION bindings; write GLOBAL BINDING") }

// Create runs CREATE GLOBAL BINDING.
func (r *Runner) Create(ctx context.Context, stmt *ast.CreateBindingStmt) error {
	if !stmt.GlobalScope {
		return errSessionScope()
	}
	source, find := "manual", r.planHinted
	if stmt.HintedNode == nil {
		source, find = "history", r.findPlans
	}
	shapes, err := find(ctx, stmt)
	if err != nil {
		return err
	}
	var list []schema.Binding
	for _, s := range shapes {
		b := schema.Binding{Text: s.Text, PlanDigest: s.ID, Source: source, Created: r.Now.Unix()}
		b.Digest, b.DB = s.Digest, s.DB
		if s.Outline == "" {
			return sqlerr.Errorf(mysql.ErrUnknown, "The plan has no access to a table that could be pinned: %s", s.Text)
		}
		if slices.ContainsFunc(list, func(other schema.Binding) bool { return other.BindingKey == b.BindingKey }) {
			return sqlerr.Errorf(mysql.ErrUnknown, "Several of the plans are for the same statement: %s", s.Text)
		}
		if err := json.Unmarshal([]byte(s.Outline), &b.Outline); err != nil {
			return fmt.Errorf("outline of plan %s: %w", s.ID, err)
		}
		if index := b.Outline.MissingIndex(r.Catalog.Current()); index != "" {
			return sqlerr.Errorf(mysql.ErrKeyDoesNotExist, "The plan needs the index %s, which is dropped or invisible", index)
		}
		list = append(list, b)
	}
	return r.Catalog.AddBindings(ctx, list)
}

// unpinnedHints have effects that an outline does not record.
var unpinnedHints = []string{
	"max_execution_time", "memory_quota", "set_var", "resource_group", "read_consistent_replica", "merge", "no_decorrelate",
	"no_order_index", "ignore_plan_cache", "use_plan_cache", dialect.HintViewRewrite, dialect.HintNoViewRewrite,
}

// CheckHinted returns an error unless the plan of a statement can stand for all its hints.
func CheckHinted(stmt ast.StmtNode) (err error) {
	if !IsBindable(stmt) {
		return sqlerr.NotSupported("a binding for a statement that reads no table")
	}
	if astutil.NumberMarkers(stmt) > 0 {
		return sqlerr.NotSupported("? in the USING statement of a binding; write typical values")
	}
	dialect.EachHint(stmt, func(h *ast.TableOptimizerHint) {
		if slices.Contains(unpinnedHints, h.HintName.L) {
			err = sqlerr.NotSupported("the hint %s in a binding", strings.ToUpper(h.HintName.L))
		}
	})
	return err
}

func (r *Runner) planHinted(_ context.Context, stmt *ast.CreateBindingStmt) (_ []*history.Shape, err error) {
	text := InnerText(r.Text, r.Mode)
	if stmt.OriginNode != stmt.HintedNode {
		if text, err = r.hintedText(text); err != nil {
			return nil, err
		}
	}
	shape, err := r.Plan(text)
	return []*history.Shape{shape}, err
}

func (r *Runner) findPlans(ctx context.Context, stmt *ast.CreateBindingStmt) (shapes []*history.Shape, err error) {
	ids, err := r.digestList(stmt.PlanDigests)
	for _, id := range ids {
		shape, err := r.findPlan(ctx, id)
		if err != nil {
			return nil, err
		}
		shapes = append(shapes, shape)
	}
	return shapes, err
}

// findPlan searches the coarse windows first. They are fewer, but omit more of the small statements.
func (r *Runner) findPlan(ctx context.Context, id string) (*history.Shape, error) {
	q := history.Query{Part: history.Plan, Shape: id, Period: history.Period{End: r.Now.Unix() + history.CoarseStep}}
	var missing []string
	for _, q.Step = range []int64{history.CoarseStep, history.FineStep} {
		var extracts []*history.Extract
		extracts, missing = r.History.Read(ctx, q, history.Viewer{All: true})
		for _, x := range extracts {
			if shape, ok := x.Shapes[id]; ok {
				return &shape, nil
			}
		}
	}
	reasons := append([]string{fmt.Sprintf("The history has no plan with the digest '%s'", id)}, missing...)
	return nil, sqlerr.Errorf(mysql.ErrUnknown, "%s", strings.Join(reasons, "; "))
}

// digestList evaluates strings and user variables, each of which may have several digests with commas between them.
func (r *Runner) digestList(args []*ast.StringOrUserVar) (list []string, err error) {
	for _, arg := range args {
		text := arg.StringLit
		if arg.UserVar != nil {
			if text, _, err = r.Eval(arg.UserVar); err != nil {
				return nil, err
			}
		}
		for digest := range strings.SplitSeq(text, ",") {
			if digest = strings.ToLower(strings.TrimSpace(digest)); digest == "" {
				return nil, sqlerr.Errorf(mysql.ErrUnknown, "A digest is empty or NULL")
			}
			list = append(list, digest)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(list))), nil
}

// Drop runs DROP GLOBAL BINDING, and returns the number of bindings that it has removed.
func (r *Runner) Drop(ctx context.Context, stmt *ast.DropBindingStmt) (int, error) {
	switch {
	case !stmt.GlobalScope:
		return 0, errSessionScope()
	case stmt.HintedNode != nil:
		return 0, sqlerr.NotSupported("DROP BINDING with USING")
	case stmt.OriginNode != nil:
		digest := r.digest(InnerText(r.Text, r.Mode))
		return r.Catalog.DropBindings(ctx, func(key schema.BindingKey) bool {
			return key.Digest == digest && (key.DB == "" || strings.EqualFold(key.DB, r.DB))
		})
	}
	digests, err := r.digestList(stmt.SQLDigests)
	if err != nil {
		return 0, err
	}
	return r.Catalog.DropBindings(ctx, func(key schema.BindingKey) bool { return slices.Contains(digests, key.Digest) })
}
