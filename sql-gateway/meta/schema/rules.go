package schema

import (
	"context"
	"slices"
)

// Rules is a version of what the expressions of a table mean: how they are typed, and what their functions return. That includes
// what Go decides, such as the version of Unicode and the output of COMPRESS. Its number is that of the release that introduced it.
//
// A table computes all its expressions by the rules that it records, so that every gateway writes the same index entries. Only a
// migration (package migration) changes them.
//
// A release that changes a result adds a version. If it cannot compute the former results any more, it also raises oldestRules.
type Rules uint8

const (
	// UnknownRules are those of a record that 0.8.0 or an earlier release has written. These releases corrected functions without
	// touching stored data. The table's expressions are computed by FrozenRules.
	UnknownRules Rules = 0
	// FrozenRules are those by which 0.8.0 computes the expressions of tables, unlike those of queries; see scalar.Builder.Frozen.
	FrozenRules Rules = 8
	// CurrentRules are those of queries.
	CurrentRules Rules = 9

	// oldestRules are the oldest that this release can compute. Data of older ones is outdated: it may differ from its expression.
	oldestRules = FrozenRules
)

// DependsOnRules reports whether the table has an expression.
func (t *Table) DependsOnRules() bool {
	return t.Computes() || t.Partitioning != nil && t.Partitioning.Function != ""
}

// HasOutdatedRules reports whether the table's data may differ from what its expressions now compute.
func (t *Table) HasOutdatedRules() bool { return t.Rules < oldestRules && t.Computes() }

// IsOutdated reports whether ix may lack rows or have them under wrong keys. Writers maintain such an index, but no query reads it.
func (t *Table) IsOutdated(ix *Index) bool {
	isVirtual := func(p IndexColumn) bool { return t.Columns[p.Offset].IsVirtual() }
	return t.Rules < oldestRules && slices.ContainsFunc(ix.Columns, isVirtual)
}

// HasOutdatedPartitions reports whether rows may be in the wrong partition. Queries find them, because they never prune by a
// virtual column. The functions that may partition by stored columns have not changed in any release.
func (t *Table) HasOutdatedPartitions() bool {
	return t.Rules < oldestRules && slices.ContainsFunc(t.PartitionColumns(), func(i int) bool { return t.Columns[i].IsVirtual() })
}

// HasOutdatedValues reports whether c is a stored generated column whose values may differ from its expression. They stay, as in
// MySQL, so the column cannot stand for the expression in a query.
func (t *Table) HasOutdatedValues(c *Column) bool {
	return c.Generated != nil && c.Generated.InRow && (c.Generated.Outdated || t.Rules < oldestRules)
}

// mayNeedMigration is true for every table that a migration would change.
func (t *Table) mayNeedMigration() bool {
	return t.Rules < CurrentRules && t.DependsOnRules() || t.Unchecked || t.LacksPartitionIDs() ||
		t.HasSupersededCollation() || t.MigrationError != ""
}

type rulesKey struct{}

// WithRules returns a context in which a table without expressions gets the given rules, instead of CurrentRules.
func WithRules(ctx context.Context, r Rules) context.Context {
	return context.WithValue(ctx, rulesKey{}, r)
}

func rulesOf(ctx context.Context) Rules {
	if r, ok := ctx.Value(rulesKey{}).(Rules); ok {
		return r
	}
	return CurrentRules
}

// takeRules gives a draft without expressions the rules of ctx.
func (t *Table) takeRules(ctx context.Context) {
	t.Rules, t.Defaults, t.Unchecked = rulesOf(ctx), CollationDefaults{}, false
	if t.Rules > FrozenRules {
		t.Defaults = sessionOf(ctx).Defaults
	}
}

// forgetRows marks the draft of a table without rows, which has no outdated data.
func (t *Table) forgetRows() {
	t.Rules, t.Unchecked, t.MigrationError = max(t.Rules, oldestRules), false, ""
	for _, c := range t.Columns {
		c.MarkOutdated(false)
	}
}

// MarkOutdated sets Generated.Outdated in the column of a draft. It has no effect on a column that is not generated.
func (c *Column) MarkOutdated(outdated bool) {
	if c.Generated != nil && c.Generated.Outdated != outdated {
		g := *c.Generated // the published table shares it
		g.Outdated, c.Generated = outdated, &g
	}
}

// checkSameRules refuses to exchange rows between two tables with the same columns, unless both compute the same values.
func checkSameRules(t, other *Table) error {
	if t.HasSupersededCollation() != other.HasSupersededCollation() ||
		t.Computes() && other.Computes() && (t.Rules != other.Rules || t.HasOutdatedRules() || t.Unchecked || other.Unchecked) {
		return NotSupported("EXCHANGE PARTITION while one of the tables awaits a migration: see scree ctl upgrade")
	}
	return nil
}

// ShareOutdatedValues marks the columns of two drafts that exchange rows.
func ShareOutdatedValues(t, other *Table) {
	for i, c := range t.Columns {
		outdated := t.HasOutdatedValues(c) || other.HasOutdatedValues(other.Columns[i])
		c.MarkOutdated(outdated)
		other.Columns[i].MarkOutdated(outdated)
	}
}
