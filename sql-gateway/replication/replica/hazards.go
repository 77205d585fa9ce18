package replica

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// hazards describes the definitions with which replicated tables can come to differ from the source's although the whole log is
// applied. It is derived from the catalog, so it does not matter whether a table was imported, loaded or created by the channel.
type hazards struct {
	warnings []string
	// children has, for each excluded table, the replicated tables to which it cascades. Keys are local names in lower case.
	children map[object][]string

	schema *schema.Snapshot // in which they were found; nil before the first update
	tables []*schema.Table  // that have any
}

// update returns the hazards of another schema. It examines only the tables that had hazards or have changed.
func (h hazards) update(now *schema.Snapshot, f *Filter) hazards {
	if h.schema == nil {
		h.schema = schema.NewSnapshot()
	}
	ids := slices.AppendSeq(schema.IDsOf(h.tables), now.ChangedSince(h.schema))
	slices.Sort(ids)
	var tables []*schema.Table
	for _, id := range slices.Compact(ids) {
		if t := now.ByID(id); t != nil && t.ID == id && len(findHazards([]*schema.Table{t}, f).warnings) > 0 {
			tables = append(tables, t)
		}
	}
	slices.SortFunc(tables, func(a, b *schema.Table) int {
		return strings.Compare(strings.ToLower(a.DB+"\x00"+a.Name), strings.ToLower(b.DB+"\x00"+b.Name))
	})
	h = findHazards(tables, f)
	h.schema, h.tables = now, tables
	return h
}

func findHazards(tables []*schema.Table, f *Filter) hazards {
	h := hazards{children: make(map[object][]string)}
	replicated := func(db, table string) bool { return !isSystem(db) && f.HasTable(db, table) }
	for _, t := range tables {
		if !replicated(t.DB, t.Name) {
			continue
		}
		name := t.DB + "." + t.Name
		for _, key := range t.ForeignKeys {
			if !cascades(key) || replicated(key.RefDB, key.RefTable) {
				continue
			}
			parent := object{strings.ToLower(key.RefDB), strings.ToLower(key.RefTable)}
			h.children[parent] = append(h.children[parent], name)
			h.warnings = append(h.warnings, fmt.Sprintf(
				"Foreign key %s of %s cascades from %s.%s, which the channel does not replicate, "+
					"and the source may not log what it cascades; replicate that table too, or compare with scree import --verify",
				key.Name, name, key.RefDB, key.RefTable))
		}
		for _, c := range t.Columns {
			if c.Type.Tp == column.TypeSet && slices.Contains(c.Type.Elems, "") {
				h.warnings = append(h.warnings, fmt.Sprintf(
					"The SET column %s of %s has an empty member, so its values may read with "+
						"other commas than at the source; compare with scree import --verify", c.Name, name))
			}
			if c.Generated == nil || c.IsStored() || c.Hidden {
				continue
			}
			if doubt := t.VirtualDoubt(c); doubt != "" {
				h.warnings = append(h.warnings, fmt.Sprintf(
					"The source and this cluster each compute virtual column %s of %s themselves, and may differ in %s; "+
						"compare with scree import --verify", c.Name, name, doubt))
			}
		}
	}
	return h
}

func cascades(key *schema.ForeignKey) bool {
	changesChild := func(a schema.ReferentialAction) bool { return a == schema.Cascade || a == schema.SetNull }
	return changesChild(key.OnDelete) || changesChild(key.OnUpdate)
}

// skippedWrites returns a warning for each table that the excluded statements of t may have changed through a foreign key.
func (h hazards) skippedWrites(t *Transaction, f *Filter) (warnings []string) {
	for in := range t.excluded {
		if in.isCall {
			continue
		}
		for _, child := range h.children[object{strings.ToLower(f.Database(in.db)), in.table}] {
			warnings = append(warnings, fmt.Sprintf(
				"A write to %s.%s in statement format was skipped, and may have cascaded to %s; "+
					"set binlog_format = ROW at the source, and compare with scree import --verify", in.db, in.table, child))
		}
	}
	slices.Sort(warnings)
	return warnings
}

// checkHazards finds the hazards of the current definitions, and warns of them.
func (r *runner) checkHazards(ctx context.Context, a *applier) error {
	if r.fromScree { // it logs every cascade, and reads values as this cluster does
		return nil
	}
	r.hazards = r.hazards.update(a.workers[0].session.Schema(), &r.ch.Filter)
	return r.warnOnce(ctx, r.hazards.warnings)
}

// warnOnce stores the warnings that have not been stored since the channel has connected.
func (r *runner) warnOnce(ctx context.Context, warnings []string) error {
	var fresh []string
	for _, message := range warnings {
		if !r.warned[message] {
			r.warned[message] = true
			fresh = append(fresh, message)
			r.m.o.Logger.Warn("a replicated table may differ from the source's", "channel", r.ch.Name, "warning", message)
		}
	}
	if len(fresh) == 0 {
		return nil
	}
	return r.edit(ctx)(func(e *Edit) error { return addWarnings(ctx, e.txn, r.ch.Name, "", r.m.o.Now(), fresh) })
}
