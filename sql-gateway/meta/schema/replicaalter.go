package schema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// ReplicaAlteration describes how a replica repeats an ALTER TABLE, apart from renaming the table.
type ReplicaAlteration struct {
	// Statements change the definition. There are none if it stays the same.
	Statements []ReplicaStatement
	// Reloads is set if the replica could compute other values. It must empty the table before Statements, and receive all rows
	// afterwards.
	Reloads bool
	// Computed are the columns whose values the replica converts, fills in or computes itself. There are none if it reloads.
	Computed []*Column
	// Removed are the physical IDs of emptied partitions that have other rows on the replica. It must receive their rows as deletes.
	Removed []int64
}

// ReplicaStatement is a statement and the database in which it runs.
type ReplicaStatement struct{ DB, Text string }

// ForReplica derives the statements for a replica from the differences between old and the draft. s is the current schema, and now
// the time of the statement. renumbered is set if the statement sets the AUTO_INCREMENT counter, whose value before is next.
func (a *Alteration) ForReplica(s *Snapshot, old *Table, now time.Time, renumbered bool, next uint64) (*ReplicaAlteration, error) {
	d := &tableDiff{ReplicaAlteration: ReplicaAlteration{Reloads: a.computesOwnValues(old)}, mayCopy: a.replicaMayCopy(old)}
	if !d.Reloads { // the log has the time zone as an offset, and CURRENT_TIMESTAMP as a constant
		d.Computed = slices.DeleteFunc(ComputedColumns(old, a.Table, Execution{MayCopy: d.mayCopy, Strict: !a.session.Lenient}),
			func(c *Column) bool { return old.ColumnByID(c.ID) == nil && c.DefaultExpr != "" })
	}
	d.now = now.In(cmp.Or(a.session.Zone, time.UTC))
	var err error
	if d.old, err = s.forReplica(old); err != nil {
		return nil, err
	}
	if d.fresh, err = s.forReplica(a.Table); err != nil {
		return nil, err
	}
	d.replaceVirtualColumns()
	d.ownElements()
	d.constraints()
	d.dropIndexes()
	d.columns()
	d.addIndexes()
	d.options(renumbered, next)
	d.main = append(d.main, d.newConstraints...)
	partitioning := d.partitions(&a.partitionChanges)
	shared := []string{strings.Join(d.drops, ", "), strings.Join(d.main, ", ") + partitioning, strings.Join(d.defaults, ", ")}
	var restored []ReplicaStatement
	d.Statements, restored = d.childKeys(s, old)
	for _, clauses := range slices.Concat(d.before, shared, d.after) {
		if clauses = strings.TrimSpace(clauses); clauses != "" {
			d.Statements = append(d.Statements, alterStatement(old, clauses))
		}
	}
	d.Statements = append(d.Statements, restored...)
	return &d.ReplicaAlteration, nil
}

func alterStatement(t *Table, clauses string) ReplicaStatement {
	return ReplicaStatement{t.DB, withMariaDBAlternatives("ALTER TABLE " + sqlquote.Identifier(t.Name) + " " + clauses)}
}

// tableDiff collects the clauses that change the definition old into fresh.
type tableDiff struct {
	ReplicaAlteration
	old, fresh *Table
	now        time.Time
	mayCopy    bool // see replicaMayCopy

	// Each element of before and after is a statement of its own, mostly because only some servers execute it.
	before, after []string
	// drops, main and defaults are the clauses of three consecutive statements. MySQL cannot drop and add a constraint of the same
	// name in one statement.
	drops, main, defaults []string
	newConstraints        []string
}

// explicitColumnText prints a column with its character set and collation, whatever the table's defaults are.
func (t *Table) explicitColumnText(c *Column) string {
	plain := *t
	plain.Charset, plain.Collate = "", ""
	return columnText(&plain, c, ForCopies)
}

// replaceVirtualColumns gives new IDs to the columns that MySQL has as virtual ones on only one side of the change, and to those
// that are generated from them. MySQL cannot change such a column, so it is dropped and added.
func (d *tableDiff) replaceVirtualColumns() {
	isVirtual := func(c *Column) bool { return c.Generated != nil && !c.IsStored() && !c.isOwnGenerated() }
	switches := func(c *Column) bool {
		was := d.old.ColumnByID(c.ID)
		return was != nil && was.isOwnGenerated() != c.isOwnGenerated() && isVirtual(was) != isVirtual(c)
	}
	columns := slices.Clone(d.fresh.Columns)
	for i, c := range columns {
		if switches(c) || slices.ContainsFunc(d.fresh.Inputs(c), switches) {
			other := *c
			other.ID, columns[i] = -c.ID, &other
			d.Reloads, d.Computed = true, nil
		}
	}
	d.fresh.Columns = columns
}

func (d *tableDiff) columns() {
	var order []int64 // the replica's columns after the clauses so far
	for _, c := range d.old.Named() {
		if d.fresh.ColumnByID(c.ID) == nil {
			d.main = append(d.main, "DROP COLUMN "+c.Reference())
		} else {
			order = append(order, c.ID)
		}
	}
	named := d.fresh.Named()
	for i, c := range named {
		position := ""
		if i < len(order) && order[i] != c.ID {
			if position = " FIRST"; i > 0 {
				position = " AFTER " + named[i-1].Reference()
			}
		}
		order = slices.Insert(slices.DeleteFunc(order, func(id int64) bool { return id == c.ID }), i, c.ID)
		switch was, text := d.old.ColumnByID(c.ID), d.fresh.explicitColumnText(c); {
		case was == nil:
			d.addColumn(c, position)
		case position != "" || text != d.old.explicitColumnText(was) || d.readsOtherColumns(c):
			d.main = append(d.main, "CHANGE COLUMN "+was.Reference()+" "+text+position)
		}
	}
}

// readsOtherColumns reports whether the names in the expression of c belonged to other columns in the old table.
func (d *tableDiff) readsOtherColumns(c *Column) bool {
	text, _, _ := c.expression()
	return !SameExpr(d.old, text, d.fresh, text)
}

// addColumn adds a column. If its default is computed, that is set afterwards: existing rows get the source's CURRENT_TIMESTAMP as
// a constant, and MySQL refuses to add a column with a default such as UUID().
func (d *tableDiff) addColumn(c *Column, position string) {
	first := *c
	if c.DefaultExpr != "" || c.hasComputedDefault() {
		first.dropDefault()
		d.defaults = append(d.defaults, "MODIFY COLUMN "+d.fresh.explicitColumnText(c))
	}
	if c.DefaultExpr != "" {
		first.HasDefault, first.Default = true, c.currentTimestamp(d.now)
	}
	d.main = append(d.main, "ADD COLUMN "+d.fresh.explicitColumnText(&first)+position)
}

// ownElement is an index or check constraint that MySQL lacks, as the clauses that drop and add it.
type ownElement struct{ drop, add string }

func (t *Table) ownElements() (list []ownElement) {
	for _, ix := range slices.Concat(t.withDeferred(), t.Arrays) {
		if t.isOwnIndex(ix) {
			list = append(list, ownElement{"DROP KEY " + sqlquote.Identifier(ix.Name), "ADD " + indexText(t, ix)})
		}
	}
	for _, ix := range t.Vectors {
		list = append(list, ownElement{"DROP KEY " + sqlquote.Identifier(ix.Name), "ADD " + vectorIndexText(t, ix)})
	}
	for _, c := range t.Checks {
		if t.isOwnCheck(c) {
			list = append(list, ownElement{"DROP CHECK " + sqlquote.Identifier(c.Name), "ADD " + c.text()})
		}
	}
	return list
}

// ownElements drops and adds those that differ, in statements that only Scree executes. One with the same text differs if its names
// mean other columns.
func (d *tableDiff) ownElements() {
	old, fresh := d.old.ownElements(), d.fresh.ownElements()
	kept := func(e ownElement) bool {
		return slices.Contains(old, e) && slices.Contains(fresh, e) && !slices.ContainsFunc(d.old.Named(), func(c *Column) bool {
			now := d.fresh.Column(c.Name)
			return strings.Contains(e.add, c.Reference()) && now != nil && now.ID != c.ID
		})
	}
	for _, e := range old {
		if !kept(e) {
			d.before = append(d.before, syntax.Hide(e.drop, 0))
		}
	}
	for _, e := range fresh {
		if !kept(e) {
			d.after = append(d.after, syntax.Hide(e.add, 0))
		}
	}
}

// replicaIndex is an index of any kind that MySQL has.
type replicaIndex struct {
	id                 int64
	name, text         string
	shape              string // identifies everything but the name and the visibility
	primary, invisible bool
}

func (t *Table) replicaIndexes() (list []replicaIndex) {
	part := func(offset int) string {
		if c := t.Columns[offset]; c.Hidden {
			return fmt.Sprint(c.Reference(), c.ID < 0) // see replaceVirtualColumns
		}
		return fmt.Sprint(t.Columns[offset].ID)
	}
	for _, ix := range slices.Concat(t.withDeferred(), t.Arrays) {
		if t.isOwnIndex(ix) {
			continue
		}
		shape := QuoteText(ix.Comment)
		for _, p := range ix.Columns {
			shape += fmt.Sprintln(part(p.Offset), t.PrefixLength(p), p.Desc)
		}
		list = append(list, replicaIndex{ix.ID, ix.Name, indexText(t, ix), shape, ix.Primary, ix.Invisible})
	}
	for _, ix := range t.Fulltext {
		shape := ""
		for _, offset := range ix.Columns {
			shape += fmt.Sprintln(part(offset))
		}
		list = append(list, replicaIndex{id: ix.ID, name: ix.Name, text: fulltextText(t, ix), shape: shape})
	}
	return list
}

func (ix replicaIndex) in(list []replicaIndex) *replicaIndex {
	if i := slices.IndexFunc(list, func(o replicaIndex) bool { return o.id == ix.id && o.shape == ix.shape }); i >= 0 {
		return &list[i]
	}
	return nil
}

func (d *tableDiff) dropIndexes() {
	fresh := d.fresh.replicaIndexes()
	for _, ix := range d.old.replicaIndexes() {
		switch {
		case ix.in(fresh) != nil:
		case ix.primary:
			d.main = append(d.main, "DROP PRIMARY KEY")
		default:
			d.main = append(d.main, "DROP KEY "+sqlquote.Identifier(ix.name))
		}
	}
}

func (d *tableDiff) addIndexes() {
	old := d.old.replicaIndexes()
	var added []string
	for _, ix := range d.fresh.replicaIndexes() {
		was, name := ix.in(old), sqlquote.Identifier(ix.name)
		if was == nil {
			added = append(added, "ADD "+ix.text)
			continue
		}
		if was.name != ix.name {
			d.main = append(d.main, "RENAME KEY "+sqlquote.Identifier(was.name)+" TO "+name)
		}
		if was.invisible != ix.invisible {
			visibility := map[bool]string{true: "INVISIBLE", false: "VISIBLE"}[ix.invisible]
			d.after = append(d.after, "/*!80000 ALTER INDEX "+name+" "+visibility+" */")
		}
	}
	d.main = append(d.main, added...)
}

// constraints compares the foreign keys and the checks.
func (d *tableDiff) constraints() {
	same := func(f, g *ForeignKey) bool {
		if g == nil || f.Parent() != g.Parent() || f.OnDelete != g.OnDelete || f.OnUpdate != g.OnUpdate {
			return false
		}
		if d.changesKey(d.old.ChildColumns(f)) || f.RefersTo(d.old) && d.changesKey(d.old.ParentColumns(f)) {
			return false
		}
		return slices.Equal(f.Columns, g.Columns) && slices.Equal(d.old.parentKey(f), d.fresh.parentKey(g))
	}
	for _, f := range d.old.ForeignKeys {
		if !same(f, d.fresh.ForeignKey(f.Name)) {
			d.drops = append(d.drops, "DROP FOREIGN KEY "+sqlquote.Identifier(f.Name))
		}
	}
	for _, g := range d.fresh.ForeignKeys {
		if f := d.old.ForeignKey(g.Name); f == nil || !same(f, g) {
			d.after = append(d.after, "ADD "+d.fresh.Definition(g)) // MariaDB looks for the parent's columns in the old table
		}
	}
	for _, c := range d.old.Checks {
		if !d.keepsCheck(c) && !d.old.isOwnCheck(c) {
			kind := "CONSTRAINT" // MariaDB has no DROP CHECK
			if d.old.hasIndexNamed(c.Name) || d.old.ForeignKey(c.Name) != nil {
				kind = "CHECK"
			}
			d.drops = append(d.drops, "DROP "+kind+" "+sqlquote.Identifier(c.Name))
		}
	}
	for _, c := range d.fresh.Checks {
		if !d.keepsCheck(c) && !d.fresh.isOwnCheck(c) {
			d.newConstraints = append(d.newConstraints, "ADD "+c.text())
		}
	}
}

// keepsCheck reports whether both tables have the constraint c, on the same columns.
func (d *tableDiff) keepsCheck(c *Check) bool {
	same := func(o *Check) bool { return o.text() == c.text() }
	return slices.ContainsFunc(d.old.Checks, same) && slices.ContainsFunc(d.fresh.Checks, same) &&
		SameExpr(d.old, c.Expr, d.fresh, c.Expr) && d.old.isOwnCheck(c) == d.fresh.isOwnCheck(c)
}

// parentKey identifies the columns that a foreign key of t references. If they belong to t, it does not depend on their names.
func (t *Table) parentKey(f *ForeignKey) (key []string) {
	for _, name := range f.RefColumns {
		if c := t.Column(name); c != nil && f.RefersTo(t) {
			name = fmt.Sprint(c.ID)
		}
		key = append(key, strings.ToLower(name))
	}
	return key
}

func (d *tableDiff) options(renumbered bool, next uint64) {
	old, fresh := d.old, d.fresh
	if old.Collate != fresh.Collate {
		d.main = append(d.main, "DEFAULT CHARSET="+fresh.Charset+collateClause(" COLLATE=", fresh.Collate))
	}
	switch {
	case old.Comment == fresh.Comment:
	case exceeds(fresh.Comment, tableCommentMax):
		d.after = append(d.after, commentClause(" COMMENT=", fresh.Comment, tableCommentMax))
	default:
		d.main = append(d.main, "COMMENT="+QuoteText(fresh.Comment))
	}
	if renumbered {
		next = fresh.AutoIncStart
	}
	if fresh.AutoColumn() != nil && (renumbered && !d.Reloads || d.Reloads && next > 1) { // a reload resets the counter
		d.after = append(d.after, fresh.nextNumberText(max(next, 1)))
	}
	if old.Storage != fresh.Storage {
		d.after = append(d.after, syntax.Hide(fresh.Storage.allOptions(), 0))
	}
	if old.TTL != nil && (fresh.TTL == nil || fresh.TTL.Column != old.TTL.Column) {
		d.before = append(d.before, "/*T![ttl] REMOVE TTL */")
	}
	if fresh.TTL != nil && (old.TTL == nil || *old.TTL != *fresh.TTL) {
		d.after = append(d.after, fresh.ttlText())
	}
	if old.Placement != fresh.Placement {
		d.after = append(d.after, cmp.Or(policyText(fresh.Placement), "/*T![placement] PLACEMENT POLICY=DEFAULT */"))
	}
}

// partitions adds the statements that manage single partitions, or else returns the clause that redefines all of them.
func (d *tableDiff) partitions(c *partitionChanges) string {
	was, is := d.old.Partitioning, d.fresh.Partitioning
	switch {
	case was == nil && is == nil:
		return ""
	case is == nil:
		d.Reloads = d.Reloads || len(c.Emptied) > 0
		return " REMOVE PARTITIONING"
	case was == nil:
		return d.fresh.partitioningText()
	}
	oldTexts, freshTexts := d.old.partitionTexts(), d.fresh.partitionTexts()
	sameMethod := was.MethodText() == is.MethodText() && d.old.PartitionExpression() == d.fresh.PartitionExpression() &&
		d.old.subpartitioningText() == d.fresh.subpartitioningText()
	if sameMethod && slices.Equal(oldTexts, freshTexts) && len(c.Emptied) == 0 {
		return ""
	}
	names := func(ids []int64) (list string, kept int) {
		var quoted []string
		for _, p := range was.Partitions {
			if slices.Contains(ids, p.ID) {
				quoted = append(quoted, sqlquote.Identifier(p.Name))
			}
		}
		return strings.Join(quoted, ", "), len(was.Partitions) - len(quoted)
	}
	var added []string
	for i, p := range is.Partitions {
		if p.ID == 0 {
			added = append(added, freshTexts[i])
		}
	}
	emptied, notEmptied := names(c.Emptied)
	reorganized, _ := names(c.Reorganized)
	switch alone := sameMethod && !c.Moves && len(d.main) == 0; {
	case !alone, emptied != "" && reorganized != "":
	case emptied != "" && slices.Equal(oldTexts, freshTexts) && d.fresh.HasOwnPlacement():
		d.Removed = c.Emptied
		return ""
	case emptied != "" && slices.Equal(oldTexts, freshTexts):
		return "TRUNCATE PARTITION " + emptied
	case is.isHashed(), emptied != "" && d.old.HasOwnPlacement():
	case emptied != "" && len(added) == 0:
		return "DROP PARTITION " + emptied
	case reorganized != "" && len(is.Partitions)-len(added) == len(was.Partitions)-len(c.Reorganized):
		return "REORGANIZE PARTITION " + reorganized + " INTO (" + strings.Join(added, ", ") + ")"
	case emptied == "" && reorganized == "" && len(is.Partitions) == notEmptied+len(added):
		return "ADD PARTITION (" + strings.Join(added, ", ") + ")"
	}
	d.Reloads = d.Reloads || emptied != ""
	return d.fresh.partitioningText()
}

// partitionTexts prints the partitions without their placement policies.
func (t *Table) partitionTexts() (texts []string) {
	plain := *t
	plain.Partitioning = t.Partitioning.Clone()
	for i, p := range t.Partitioning.Partitions {
		unplaced := *p
		unplaced.Placement = ""
		plain.Partitioning.Partitions[i] = &unplaced
		texts = append(texts, plain.partitionText(i))
	}
	return texts
}
