package histories

import (
	"regexp"
	"slices"
	"strings"
)

// schema is the generator's model of the database. It changes only when DDL has succeeded.
type schema struct {
	tables   []*relation // without the log
	log      *relation   // a table without a key, which programs write
	views    []*relation
	routines []routine
}

// relation is a table or a view. Every table has the integer columns id, which is part of its key, and n.
type relation struct {
	name    string
	columns []*column
	key     []*column // identifies a row, if there is one

	set          tableSet // the table itself, or the one below an updatable view
	clustered    bool     // the key is the primary key
	partitioning *partitioning
	indexes      []index
	foreignKeys  []foreignKey
	triggers     []trigger
	checks       []check

	query        string // of a view
	materialized bool
	folded       bool // the view groups strings
	groupsTimes  bool // the view has a MIN or MAX of times
}

type column struct {
	*columnType
	name       string
	notNull    bool
	hasDefault bool
	automatic  bool   // it has ON UPDATE CURRENT_TIMESTAMP
	expression string // of a generated column
	stored     bool
	foreign    bool // it is part of a foreign key
}

type index struct {
	name, parts string
	unique      bool
}

type check struct{ name, condition string }

type foreignKey struct {
	name               string
	columns            []*column
	parent             *relation
	onDelete, onUpdate string
}

type trigger struct {
	name, timing, event, body string
	commutes                  bool // the order of the statement's rows does not change its effect
}

type routine struct {
	name, body string
	role       role
}

func filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// join formats items as a list with commas.
func join[T any](items []T, format func(T) string) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = format(item)
	}
	return strings.Join(texts, ", ")
}

func columnNames(columns []*column) string {
	return join(columns, func(c *column) string { return c.name })
}

func (r *relation) ofFamily(families ...string) []*column {
	return filter(r.columns, func(c *column) bool { return slices.Contains(families, c.family) })
}

func (r *relation) named(name string) []*column {
	return filter(r.columns, func(c *column) bool { return c.name == name })
}

func (c *column) isVirtual() bool             { return c.expression != "" && !c.stored }
func (c *column) isNullableWithDefault() bool { return c.hasDefault && !c.notNull }

func (r *relation) hasAutomaticColumn() bool {
	return slices.ContainsFunc(r.columns, func(c *column) bool { return c.automatic })
}

func (r *relation) hasTrigger(event string) bool {
	return slices.ContainsFunc(r.triggers, func(tr trigger) bool { return tr.event == event })
}

func (r *relation) texts() []*column { return filter(r.columns, (*column).isText) }

func (r *relation) comparable() []*column {
	return filter(r.columns, func(c *column) bool { return !c.opaque })
}

func (r *relation) writable() []*column {
	return filter(r.columns, func(c *column) bool { return c.expression == "" })
}

// attributes returns the writable columns outside the key.
func (r *relation) attributes() []*column {
	return filter(r.writable(), func(c *column) bool { return !slices.Contains(r.key, c) })
}

var identifier = regexp.MustCompile(`\b(?:[a-z]\d+|log|id|k|n)\b`)

func mentions(text, name string) bool {
	return slices.Contains(identifier.FindAllString(text, -1), name)
}

func (s *schema) allTables() []*relation { return append(slices.Clip(s.tables), s.log) }

func (s *schema) tablesOf(set tableSet) []*relation {
	return filter(s.allTables(), func(t *relation) bool { return set.overlaps(t.set) })
}

// hasDependents reports whether a view, a program, a check or a generated column names a column.
func (s *schema) hasDependents(t *relation, c *column) bool {
	var texts []string
	for _, v := range s.views {
		texts = append(texts, v.query)
	}
	for _, r := range s.routines {
		texts = append(texts, r.body)
	}
	for _, other := range s.tables {
		for _, tr := range other.triggers {
			texts = append(texts, tr.body)
		}
	}
	for _, other := range t.columns {
		texts = append(texts, other.expression)
	}
	for _, ck := range t.checks {
		texts = append(texts, ck.condition)
	}
	return mentions(strings.Join(texts, " "), c.name)
}

func (s *schema) hasForeignKeys(t *relation) bool {
	return len(t.foreignKeys) > 0 || slices.ContainsFunc(s.tables, func(child *relation) bool { return child.references(t.set) })
}

func (r *relation) references(parents tableSet) bool {
	return slices.ContainsFunc(r.foreignKeys, func(fk foreignKey) bool { return fk.parent.set.overlaps(parents) })
}

// isUnique reports whether a change of a column may change a unique key.
func (r *relation) isUnique(c *column) bool {
	return slices.Contains(r.key, c) ||
		slices.ContainsFunc(r.columns, func(other *column) bool { return other.automatic && !c.automatic && r.isUnique(other) }) ||
		slices.ContainsFunc(r.indexes, func(ix index) bool { return ix.unique && mentions(ix.parts, c.name) }) ||
		slices.ContainsFunc(r.columns, func(derived *column) bool { return mentions(derived.expression, c.name) && r.isUnique(derived) })
}

func (r *relation) isIndexed(c *column) bool {
	return slices.ContainsFunc(r.indexes, func(ix index) bool { return mentions(ix.parts, c.name) })
}

func (r *relation) inIndexExpression(c *column) bool {
	return slices.ContainsFunc(r.indexes, func(ix index) bool { return ix.parts[0] == '(' && mentions(ix.parts, c.name) })
}
