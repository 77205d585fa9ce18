package bind

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/hint"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// addReference gives a table reference its name in outlines.
func (b *builder) addReference(src *source) {
	occurrence := 1
	for _, earlier := range b.references {
		if earlier.alias == src.alias {
			occurrence++
		}
	}
	if src.scan.Reference = src.alias; occurrence > 1 {
		src.scan.Reference += "#" + strconv.Itoa(occurrence)
	}
	b.references = append(b.references, src)
}

// applyOutline replaces the statement's hints by those that repeat a pinned plan.
func (b *builder) applyOutline() error {
	o := b.ctx.Outline
	if o == nil {
		return nil
	}
	byName := make(map[string]*source, len(b.references))
	for _, src := range b.references {
		byName[src.scan.Reference] = src
	}
	b.hints.Leading, b.hints.Joins = nil, nil
	for _, t := range o.Tables {
		if src := byName[t.Name]; src != nil {
			if err := b.pinTable(src, t); err != nil {
				return err
			}
		}
	}
	for _, names := range o.Joins {
		sides := [2]scalar.ColumnSet{{}, {}}
		for i := range sides {
			for _, name := range names[i] {
				if src := byName[name]; src != nil {
					maps.Copy(sides[i], src.columns())
				}
			}
		}
		b.hints.Tree = append(b.hints.Tree, sides)
	}
	return nil
}

func (b *builder) pinTable(src *source, t schema.OutlineTable) error {
	if i := slices.IndexFunc(t.Indexes, func(name string) bool { return b.findIndex(src.table, name) == nil }); i >= 0 {
		b.warn(hint.CodeInapplicable,
			fmt.Sprintf("The binding is ignored for table '%s', which has no key '%s'", src.alias, t.Indexes[i]))
		return nil
	}
	h, err := b.indexClauses(src.table, src.alias, nil)
	h.Unpinned = new(h)
	unpinned := h
	h.Only, h.Merge, h.NoMerge, h.Lookup = slices.Clone(t.Indexes), t.Merge, !t.Merge, t.Join == schema.LookupSide
	h.NoPush = true
	if t.Ordered {
		h.Ordered = h.Only
	}
	if len(t.Indexes) == 0 { // unlike USE INDEX (), this keeps the order of the primary key usable
		for _, ix := range src.table.Indexes {
			if !ix.Clustered {
				h.Not = append(h.Not, ix.Name)
			}
		}
	}
	for _, ix := range src.table.Vectors { // the statement chooses between an exact and an approximate result
		named := &schema.Index{Name: ix.Name}
		if may, _ := src.scan.Hints.Orders(named); !may || !src.scan.Hints.Allow(named) {
			h.Not = append(h.Not, ix.Name)
		}
	}
	src.scan.Hints = h
	switch t.Join {
	case schema.DerivedLookup:
		h.Lookup, unpinned.Push = true, &h
		src.scan.Hints = unpinned
	case schema.BuildSide:
		b.hints.Joins = append(b.hints.Joins, logical.JoinHint{Kind: logical.HintBuild, Table: src.columns()})
	case schema.ProbeSide:
		b.hints.Joins = append(b.hints.Joins, logical.JoinHint{Kind: logical.HintProbe, Table: src.columns()})
	}
	return err
}
