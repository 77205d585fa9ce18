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
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// hinter reads the plan hints of one query block, and warns of those that have no effect.
type hinter struct {
	b     *builder
	scope *scope
}

// hintBlock applies the hints of a query block to its FROM clause, which has been built.
func (b *builder) hintBlock(s *ast.SelectStmt, sc *scope) {
	if s.SelectStmtOpts != nil && s.SelectStmtOpts.StraightJoin {
		b.leadWithAll(sc)
	}
	if s.TableHints != nil || b.blockHints != nil {
		named := b.namedHints(s)
		b.hint(append(slices.DeleteFunc(slices.Clone(s.TableHints), namesBlock), named...), sc)
	}
}

func (b *builder) hint(list []*ast.TableOptimizerHint, sc *scope) {
	h := hinter{b, sc}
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

// joinHints are the hints that name tables to join in some way.
var joinHints = map[string]logical.JoinHintKind{
	"hash_join": logical.HintHash, "tidb_hj": logical.HintHash,
	"no_index_join": logical.HintNoIndex, "no_index_hash_join": logical.HintNoIndex,
	"hash_join_build": logical.HintBuild, "hash_join_probe": logical.HintProbe,
}

func (h hinter) apply(hint *ast.TableOptimizerHint) {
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
		h.mergeIndexes(hint)
	case "no_index_merge":
		h.mergeNone(hint)
	case "straight_join":
		h.b.leadWithAll(h.scope)
	case "read_from_storage":
		if data, ok := hint.HintData.(ast.CIStr); ok && data.L == "tiflash" {
			h.inapplicable(hint)
		}
	case "max_execution_time", "memory_quota", "set_var", "read_consistent_replica", "resource_group", "qb_name", // of the statement, see package hint
		"hash_agg", "agg_to_cop", "limit_to_cop", // what is done anyway
		"ignore_plan_cache", "use_plan_cache", "no_merge_join", "no_index_merge_join",
		"merge", "no_decorrelate": // see cteRows and subquery
	default:
		h.inapplicable(hint)
	}
}

// warn adds a warning. Planning may be repeated: it is given once.
func (h hinter) warn(format string, args ...any) {
	h.b.warn(inapplicableHint, fmt.Sprintf(format, args...))
}

// inapplicableHint is the code of TiDB's warnings about hints.
const inapplicableHint = 1815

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

func (h hinter) inapplicable(hint *ast.TableOptimizerHint) {
	h.warn("Optimizer Hint /*+ %s */ is inapplicable", hintText(hint))
}

func hintText(hint *ast.TableOptimizerHint) string {
	var text strings.Builder
	if err := hint.Restore(format.NewRestoreCtx(format.RestoreKeyWordUppercase, &text)); err != nil {
		return strings.ToUpper(hint.HintName.O)
	}
	return text.String()
}

// tables finds the tables that a hint names among those of the block.
func (h hinter) tables(hint *ast.TableOptimizerHint) []*source {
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

func (h hinter) find(t ast.HintTable) *source {
	for _, s := range h.scope.sources {
		if s.alias == t.TableName.L && (t.DBName.L == "" || s.db == "" || s.db == t.DBName.L) {
			return s
		}
	}
	return nil
}

// columns are those of a table, by which hints know it.
func (s *source) columns() scalar.ColumnSet {
	set := scalar.ColumnSet{}
	for _, n := range s.names {
		set[n.col] = true
	}
	return set
}

// index is USE_INDEX and its kin: the same as the clause behind a table's name, but that what does not exist is a warning.
func (h hinter) index(hint *ast.TableOptimizerHint) {
	if len(hint.Tables) == 0 {
		h.warn("Hint %s is inapplicable. Please specify the table names in the arguments.", hintText(hint))
		return
	}
	t := hint.Tables[0]
	s := h.find(t)
	if s == nil || s.scan == nil {
		db := t.DBName.O
		if db == "" {
			db = h.b.db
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

// findIndex finds an index that a query may use; an invisible one does not exist for it.
func (b *builder) findIndex(t *schema.Table, name string) *schema.Index {
	ix := t.Key(name)
	if ix == nil || ix.Invisible && !b.usesInvisible() {
		return nil
	}
	return ix
}

// usesInvisible reports whether a variable lets queries use invisible indexes: MySQL's or TiDB's.
func (b *builder) usesInvisible() bool {
	if b.ctx.Vars == nil {
		return false
	}
	text, _ := b.ctx.Vars.SysVar("optimizer_switch", false)
	on, _ := b.ctx.Vars.SysVar("tidb_opt_use_invisible_indexes", false)
	return on == "ON" || strings.Contains(strings.ToLower(text), "use_invisible_indexes=on")
}

// indexClauses are the USE, FORCE and IGNORE INDEX behind a table's name.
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
		if ix.Invisible && !b.usesInvisible() {
			h.Not = append(h.Not, ix.Name)
		}
	}
	return h, nil
}

// leadWithAll joins the tables of a FROM clause in their order: STRAIGHT_JOIN.
func (b *builder) leadWithAll(sc *scope) {
	order := make([]scalar.ColumnSet, len(sc.sources))
	for i, s := range sc.sources {
		order[i] = s.columns()
	}
	b.hints.Leading = append(b.hints.Leading, order)
}

// hasHint reports whether a query says a hint that stands for itself, without arguments.
func hasHint(node ast.ResultSetNode, name string) bool {
	s, ok := node.(*ast.SelectStmt)
	return ok && slices.ContainsFunc(s.TableHints, func(h *ast.TableOptimizerHint) bool { return h.HintName.L == name })
}
