package migration

import (
	"reflect"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// rebuildOutdated computes again what unknown rules have stored, by the rules of the last release. It needs no finalization, so
// queries lack the indexes only briefly.
func rebuildOutdated(_ *schema.Snapshot, t *schema.Table) (*catalog.Migration, error) {
	if !t.HasOutdatedRules() {
		return nil, nil
	}
	m := withRules(t, schema.FrozenRules, allChanged(t))
	if m.Action == "" && !m.Table.Unchecked {
		return nil, nil
	}
	if m.Action == "" {
		m.Action = "record the version of its expressions"
	}
	return m, m.Table.SizeJSONKeys()
}

// adoptCurrentRules gives the expressions of a table the meaning that they have in queries.
func adoptCurrentRules(_ *schema.Snapshot, t *schema.Table) (*catalog.Migration, error) {
	if t.Rules >= schema.CurrentRules || !t.DependsOnRules() {
		return nil, nil
	}
	c, err := changesOf(t, schema.CurrentRules)
	if err != nil {
		return nil, err
	}
	m := withRules(t, schema.CurrentRules, c)
	m.Action = strings.TrimSuffix("compute its expressions as queries do, and "+m.Action, ", and ")
	return m, nil
}

// compareRows finds out whether the rows agree with expressions whose meaning has changed.
func compareRows(_ *schema.Snapshot, t *schema.Table) (*catalog.Migration, error) {
	if !t.Unchecked {
		return nil, nil
	}
	draft := t.Clone()
	draft.Unchecked = false
	return &catalog.Migration{Action: "compare its rows with its checks and stored generated columns", Table: draft}, nil
}

// changes says which expressions of a table may have other results under other rules.
type changes struct {
	columns           []bool // by offset
	checks, partition bool
	// keys has, by offset, the columns whose values get other keys. It may be nil.
	keys []bool
}

func allChanged(t *schema.Table) changes {
	c := changes{checks: slices.ContainsFunc(t.Checks, func(c *schema.Check) bool { return !c.Idle })}
	for _, col := range t.Columns {
		c.columns = append(c.columns, col.Generated != nil)
	}
	return c
}

// changesOf binds the expressions of t by its own rules and by others, and compares the results.
func changesOf(t *schema.Table, rules schema.Rules) (changes, error) {
	var exprs [2]*bind.RowExprs
	var partition [2]*bind.RowExpr
	for i, r := range []schema.Rules{t.Rules, rules} {
		draft := t.Clone()
		draft.Rules = r
		f, err := bind.PartitionFunction(draft)
		if err != nil {
			return changes{}, err
		}
		if f != nil {
			partition[i] = f.RowExpr
		}
		if exprs[i], err = bind.TableExprs(draft); err != nil {
			return changes{}, err
		}
	}
	c := changes{columns: make([]bool, len(t.Columns))}
	if t.HasOutdatedRules() {
		c = allChanged(t)
	}
	differs := func(was, now *bind.RowExpr) bool {
		return was != nil && (!reflect.DeepEqual(was.Expr, now.Expr) || !slices.Equal(was.Reads, now.Reads) ||
			slices.ContainsFunc(was.Reads, func(i int) bool { return c.columns[i] && t.Columns[i].IsVirtual() }))
	}
	for i := range t.Columns { // a generated column reads only earlier ones
		c.columns[i] = c.columns[i] || differs(exprs[0].Generated[i], exprs[1].Generated[i])
	}
	for i, check := range t.Checks {
		c.checks = c.checks || !check.Idle && differs(exprs[0].Checks[i], exprs[1].Checks[i])
	}
	c.partition = differs(partition[0], partition[1])
	return c, nil
}

// withRules returns the migration of t to other rules. Its Action is empty if it writes no keys. Stored generated values stay.
func withRules(t *schema.Table, rules schema.Rules, c changes) *catalog.Migration {
	draft := t.Clone()
	draft.Rules, draft.Unchecked = rules, t.Unchecked || c.checks
	for i, col := range draft.Columns {
		if c.columns[i] && !col.IsVirtual() {
			col.MarkOutdated(true)
			draft.Unchecked = true
		}
	}
	m := &catalog.Migration{Table: draft}
	isChanged := func(offset int) bool {
		return c.columns[offset] && t.Columns[offset].IsVirtual() || c.keys != nil && c.keys[offset]
	}
	var names []string
	for _, ix := range draft.Keys() {
		if slices.ContainsFunc(ix.Columns, func(p schema.IndexColumn) bool { return isChanged(p.Offset) }) {
			m.Rebuild, names = append(m.Rebuild, ix), append(names, sqlquote.Identifier(ix.Name))
			m.Copies = m.Copies || ix.Clustered || slices.Contains(draft.Arrays, ix) // only a copy builds a multi-valued index
		}
	}
	for _, ix := range draft.Fulltext { // or one of these
		if slices.ContainsFunc(ix.Columns, isChanged) {
			m.Copies, names = true, append(names, sqlquote.Identifier(ix.Name))
		}
	}
	switch {
	case c.partition || slices.ContainsFunc(t.PartitionColumns(), isChanged):
		m.Action, m.Copies = "copy the rows, to move each into its partition", true
	case m.Copies:
		m.Action = "copy the rows, to rebuild " + strings.Join(names, ", ")
	case len(names) > 0:
		m.Action = "rebuild " + strings.Join(names, ", ")
	}
	return m
}
