package bind

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/hint"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// hintResolver applies the optimizer hints of one query block, and warns about those that have no effect.
type hintResolver struct {
	b     *builder
	scope *scope
}

// hintBlock applies the hints of a query block. Its FROM clause must already be built.
func (b *builder) hintBlock(s *ast.SelectStmt, sc *scope) {
	if s.SelectStmtOpts != nil && s.SelectStmtOpts.StraightJoin {
		b.straightJoin(sc)
	}
	if s.TableHints != nil || b.blockHints != nil {
		named := b.namedHints(s)
		b.applyHints(append(slices.DeleteFunc(slices.Clone(s.TableHints), namesBlock), named...), sc)
	}
}

func (b *builder) applyHints(list []*ast.TableOptimizerHint, sc *scope) {
	h := hintResolver{b, sc}
	isLeading := func(h *ast.TableOptimizerHint) bool { return h.HintName.L == "leading" }
	first := slices.IndexFunc(list, isLeading)
	if first >= 0 && slices.ContainsFunc(list[first+1:], isLeading) {
		h.warn("We can only use one leading hint at most, when multiple leading hints are used, all leading hints will be invalid")
		list = slices.DeleteFunc(slices.Clone(list), isLeading)
	}
	for _, hint := range list {
		h.apply(hint)
	}
}

// joinHints maps the hints that choose a join algorithm or a join side for the named tables.
var joinHints = map[string]logical.JoinHintKind{
	"hash_join": logical.HintHash, "tidb_hj": logical.HintHash,
	"no_index_join": logical.HintNoIndex, "no_index_hash_join": logical.HintNoIndex,
	"hash_join_build": logical.HintBuild, "hash_join_probe": logical.HintProbe,
}

func (h hintResolver) apply(hint *ast.TableOptimizerHint) {
	if h.b.viewHint(hint) {
		return
	}
	name := hint.HintName.L
	if kind, ok := joinHints[name]; ok {
		for _, s := range h.tables(hint) {
			h.b.hints.Joins = append(h.b.hints.Joins, logical.JoinHint{Kind: kind, Table: s.columns()})
		}
		return
	}
	switch name {
	case "use_index", "force_index", "order_index", "no_order_index", "ignore_index":
		h.index(hint)
	case "inl_join", "inl_hash_join", "tidb_inlj", "index_join", "index_hash_join", "no_hash_join":
		for _, s := range h.tables(hint) {
			if s.scan != nil {
				s.scan.Hints.Lookup = true
			}
		}
	case "leading":
		var order []scalar.ColumnSet
		for _, s := range h.tables(hint) {
			order = append(order, s.columns())
		}
		if len(order) == len(hint.Tables) {
			h.b.hints.Leading = append(h.b.hints.Leading, order)
		}
	case "use_index_merge":
		h.useIndexMerge(hint)
	case "no_index_merge":
		h.noIndexMerge(hint)
	case "straight_join":
		h.b.straightJoin(h.scope)
	case "read_from_storage":
		if data, ok := hint.HintData.(ast.CIStr); ok && data.L == "tiflash" {
			h.inapplicable(hint)
		}
	case "max_execution_time", "memory_quota", "set_var", "read_consistent_replica", // statement hints; see package hint
		"resource_group", "qb_name",
		"hash_agg", "agg_to_cop", "limit_to_cop", // the default behavior
		"ignore_plan_cache", "use_plan_cache", "no_merge_join", "no_index_merge_join",
		"merge", "no_decorrelate": // applied by shareCTE and clause.subquery
	default:
		h.inapplicable(hint)
	}
}

// warn adds a hint warning. It adds each warning only once, because a statement may be bound several times.
func (h hintResolver) warn(format string, args ...any) {
	h.b.warn(hint.CodeInapplicable, fmt.Sprintf(format, args...))
}

func (b *builder) warn(code uint16, message string) {
	if b.ctx.Expr == nil || b.ctx.Expr.Warnings == nil {
		return
	}
	for _, have := range b.ctx.Expr.Warnings.List {
		if have.Code == int32(code) && have.Msg == message {
			return
		}
	}
	b.ctx.Expr.Warnings.Add(&value.Error{Code: code, Message: message})
}

func (h hintResolver) inapplicable(hint *ast.TableOptimizerHint) {
	h.warn("Optimizer Hint /*+ %s */ is inapplicable", hintText(hint))
}

func hintText(hint *ast.TableOptimizerHint) string {
	var text strings.Builder
	if err := hint.Restore(format.NewRestoreCtx(format.RestoreKeyWordUppercase, &text)); err != nil {
		return strings.ToUpper(hint.HintName.O)
	}
	return text.String()
}

// tables returns the tables of the block that a hint names, and warns about names that match none.
func (h hintResolver) tables(hint *ast.TableOptimizerHint) []*source {
	if len(hint.Tables) == 0 {
		h.warn("Hint %s is inapplicable. Please specify the table names in the arguments.", hintText(hint))
	}
	var found []*source
	var missing []string
	for _, t := range hint.Tables {
		if s := h.find(t); s != nil {
			found = append(found, s)
		} else {
			missing = append(missing, t.TableName.O)
		}
	}
	if len(missing) > 0 {
		h.warn("There are no matching table names for (%s) in optimizer hint /*+ %s */. Maybe you can use the table alias name",
			strings.Join(missing, ", "), hintText(hint))
	}
	return found
}

func (h hintResolver) find(t ast.HintTable) *source {
	for _, s := range h.scope.sources {
		if s.alias == t.TableName.L && (t.DBName.L == "" || s.db == "" || s.db == t.DBName.L) {
			return s
		}
	}
	return nil
}

// columns returns the columns of a table. Hints identify a table by its columns.
func (s *source) columns() scalar.ColumnSet {
	set := scalar.ColumnSet{}
	for _, n := range s.names {
		set[n.col] = true
	}
	return set
}

// index applies USE_INDEX and related hints. They act like the index hint clauses after a table name, except that an unknown table
// or index is only a warning.
func (h hintResolver) index(hint *ast.TableOptimizerHint) {
	if len(hint.Tables) == 0 {
		h.warn("Hint %s is inapplicable. Please specify the table names in the arguments.", hintText(hint))
		return
	}
	t := hint.Tables[0]
	s := h.find(t)
	if s == nil || s.scan == nil {
		db := t.DBName.O
		if db == "" {
			db = h.b.ctx.defaultDB()
		}
		parts := []string{db + "." + t.TableName.O}
		for _, ix := range hint.Indexes {
			parts = append(parts, ix.O)
		}
		h.warn("%s(%s) is inapplicable, check whether the table(%s) exists", hint.HintName.L, strings.Join(parts, ", "), parts[0])
		return
	}
	tp := ast.HintUse
	if hint.HintName.L == "ignore_index" {
		tp = ast.HintIgnore
	}
	known := slices.DeleteFunc(slices.Clone(hint.Indexes), func(ix ast.CIStr) bool {
		missing := h.b.findIndex(s.table, ix.L) == nil
		if missing {
			h.b.warn(mysql.ErrKeyDoesNotExist, noSuchKey(ix, s.alias).Message)
		}
		return missing
	})
	if len(known) > 0 || len(hint.Indexes) == 0 {
		s.scan.Hints.Add(&ast.IndexHint{IndexNames: known, HintType: tp, HintScope: ast.HintForScan})
	}
	switch hint.HintName.L {
	case "order_index":
		s.scan.Hints.Add(&ast.IndexHint{IndexNames: known, HintType: ast.HintUse, HintScope: ast.HintForOrderBy})
	case "no_order_index":
		s.scan.Hints.Add(&ast.IndexHint{IndexNames: known, HintType: ast.HintIgnore, HintScope: ast.HintForOrderBy})
	}
}

func noSuchKey(ix ast.CIStr, table string) *sqlerr.Error {
	return &sqlerr.Error{Code: mysql.ErrKeyDoesNotExist, Message: fmt.Sprintf("Key '%s' doesn't exist in table '%s'", ix.O, table)}
}

// findIndex returns the named index, or nil if it does not exist or is invisible to queries.
func (b *builder) findIndex(t *schema.Table, name string) *schema.Index {
	ix := t.Key(name)
	if vector := t.VectorIndexNamed(name); vector != nil {
		ix = &schema.Index{Name: vector.Name, Invisible: vector.Invisible}
	}
	if ix == nil || ix.Invisible && !b.usesInvisible() {
		return nil
	}
	return ix
}

// usesInvisible reports whether MySQL's or TiDB's variable lets queries use invisible indexes.
func (b *builder) usesInvisible() bool {
	if b.ctx.Vars == nil {
		return false
	}
	text, _ := b.ctx.Vars.SysVar("optimizer_switch", false)
	on, _ := b.ctx.Vars.SysVar("tidb_opt_use_invisible_indexes", false)
	return on == "ON" || strings.Contains(strings.ToLower(text), "use_invisible_indexes=on")
}

// indexClauses binds the USE, FORCE and IGNORE INDEX clauses after a table name. It also excludes invisible and outdated indexes.
func (b *builder) indexClauses(t *schema.Table, alias string, list []*ast.IndexHint) (h logical.IndexHints, err error) {
	for _, hint := range list {
		for _, ix := range hint.IndexNames {
			if b.findIndex(t, ix.L) == nil {
				return h, noSuchKey(ix, alias)
			}
		}
		h.Add(hint)
	}
	for _, ix := range t.Keys() {
		if ix.Invisible && !b.usesInvisible() || t.IsOutdated(ix) {
			h.Not = append(h.Not, ix.Name)
		}
	}
	for _, ix := range t.Vectors {
		if ix.Invisible && !b.usesInvisible() {
			h.Not = append(h.Not, ix.Name)
		}
	}
	return h, nil
}

// straightJoin fixes the join order to that of the FROM clause, as STRAIGHT_JOIN does.
func (b *builder) straightJoin(sc *scope) {
	order := make([]scalar.ColumnSet, len(sc.sources))
	for i, s := range sc.sources {
		order[i] = s.columns()
	}
	b.hints.Leading = append(b.hints.Leading, order)
}

// hasHint reports whether a query is a SELECT with a hint of the given name.
func hasHint(node ast.ResultSetNode, name string) bool {
	s, ok := node.(*ast.SelectStmt)
	return ok && slices.ContainsFunc(s.TableHints, func(h *ast.TableOptimizerHint) bool { return h.HintName.L == name })
}

// useIndexMerge applies USE_INDEX_MERGE: each branch of a disjunction is read through one of the named indexes, or through any
// index if the hint names none.
func (h hintResolver) useIndexMerge(hint *ast.TableOptimizerHint) {
	for _, s := range h.tables(hint) {
		if s.scan == nil {
			continue
		}
		s.scan.Hints.Merge = true
		if len(hint.Indexes) > 0 {
			h.index(hint)
		}
	}
}

// noIndexMerge applies NO_INDEX_MERGE to the tables that the hint names, or to all tables of the block if it names none.
func (h hintResolver) noIndexMerge(hint *ast.TableOptimizerHint) {
	list := h.scope.sources
	if len(hint.Tables) > 0 {
		list = h.tables(hint)
	}
	for _, s := range list {
		if s.scan != nil {
			s.scan.Hints.NoMerge = true
		}
	}
}
