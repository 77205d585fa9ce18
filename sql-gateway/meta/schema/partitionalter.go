package schema

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// partitionChanges describes the data changes that the partition clauses of an ALTER TABLE require.
type partitionChanges struct {
	// Moves is true if any row may now belong to a different partition.
	Moves bool
	// Reorganized lists the physical IDs of the partitions whose rows move to new partitions. Other partitions are unaffected.
	Reorganized []int64
	// Emptied lists the physical IDs of the partitions whose rows are deleted.
	Emptied []int64
}

// alterPartitions applies a partition clause. ok is false for other clauses.
func (a *Alteration) alterPartitions(spec *ast.AlterTableSpec) (ok bool, err error) {
	switch spec.Tp {
	case ast.AlterTablePartition:
		a.Moves = true
		return true, a.partitionBy(spec.Partition)
	case ast.AlterTableRemovePartitioning, ast.AlterTableAddPartitions, ast.AlterTableDropPartition, ast.AlterTableTruncatePartition,
		ast.AlterTableCoalescePartitions, ast.AlterTableReorganizePartition, ast.AlterTableRebuildPartition,
		ast.AlterTablePartitionOptions:
	default:
		return false, nil
	}
	if a.Table.Partitioning == nil {
		return true, NewError(mysql.ErrPartitionMgmtOnNonpartitioned)
	}
	switch spec.Tp {
	case ast.AlterTableRemovePartitioning:
		a.Moves, a.Table.Partitioning = true, nil
	case ast.AlterTableAddPartitions:
		err = a.addPartitions(spec)
	case ast.AlterTableDropPartition:
		err = a.dropPartitions(spec)
	case ast.AlterTableTruncatePartition:
		err = a.truncatePartitions(spec)
	case ast.AlterTableCoalescePartitions:
		err = a.coalescePartitions(int(spec.Num))
	case ast.AlterTableReorganizePartition:
		err = a.reorganizePartitions(spec)
	case ast.AlterTableRebuildPartition:
		err = a.rebuildPartitions(spec)
	case ast.AlterTablePartitionOptions:
		err = a.setPartitionPolicy(spec)
	}
	return true, err
}

// isHashed reports whether the method is HASH or KEY, where a row's partition depends on the number of partitions.
func (p *Partitioning) isHashed() bool { return !p.IsRange() && !p.IsList() }

func (a *Alteration) addPartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	if p.isHashed() {
		a.Moves = true
		if len(spec.PartDefinitions) == 0 {
			if spec.Num < 1 {
				return NewError(mysql.ErrAddPartitionNoNewPartition)
			}
			for range spec.Num {
				p.Partitions = append(p.Partitions, &Partition{Name: p.freeName()})
				if len(p.Partitions) > maxPartitions {
					return NewError(mysql.ErrTooManyPartitions)
				}
			}
			return nil
		}
		p.Counted = false
	} else if len(spec.PartDefinitions) == 0 {
		method := "RANGE"
		if p.IsList() {
			method = "LIST"
		}
		return NewError(mysql.ErrPartitionsMustBeDefined, method)
	}
	added, err := a.definePartitions(spec.PartDefinitions)
	for _, x := range added {
		if spec.IfNotExists && p.Find(x.Name) >= 0 {
			a.Warnings = append(a.Warnings, NoteOf(NewError(mysql.ErrSameNamePartition, x.Name)))
			continue
		}
		p.Partitions = append(p.Partitions, x)
	}
	return err
}

// freeName generates an unused name for a new partition.
func (p *Partitioning) freeName() string {
	for i := len(p.Partitions); ; i++ {
		if name := countedPartitions(i, i+1)[0].Name; p.Find(name) < 0 {
			return name
		}
	}
}

// indexesOf returns the sorted, distinct indexes of the named partitions. It calls missing for each unknown name, and stops if that
// returns an error.
func (p *Partitioning) indexesOf(names []ast.CIStr, missing func(name string) error) (indexes []int, err error) {
	for _, name := range names {
		at := p.Find(name.O)
		if at < 0 {
			if err := missing(name.O); err != nil {
				return nil, err
			}
			continue
		}
		if !slices.Contains(indexes, at) {
			indexes = append(indexes, at)
		}
	}
	slices.Sort(indexes)
	return indexes, nil
}

func (a *Alteration) dropPartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	if p.isHashed() {
		return NewError(mysql.ErrOnlyOnRangeListPartition, "DROP")
	}
	indexes, err := p.indexesOf(spec.PartitionNames, func(string) error {
		missing := NewError(mysql.ErrDropPartitionNonExistent, "DROP")
		if spec.IfExists {
			a.Warnings = append(a.Warnings, NoteOf(missing))
			return nil
		}
		return missing
	})
	if err != nil {
		return err
	}
	if len(indexes) == len(p.Partitions) {
		return NewError(mysql.ErrDropLastPartition)
	}
	for _, at := range slices.Backward(indexes) {
		a.Emptied = append(a.Emptied, p.Partitions[at].ID)
		p.Partitions = slices.Delete(p.Partitions, at, at+1)
	}
	return nil
}

func (a *Alteration) truncatePartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	indexes, err := p.indexesOf(spec.PartitionNames, a.Table.errUnknownPartition)
	if err != nil {
		return err
	}
	if text := a.old.PlacementWarning(); text != "" && !spec.OnAllPartitions {
		a.Warnings = append(a.Warnings, Warning{Code: mysql.ErrNotSupportedYet, Message: text})
	}
	for at, x := range p.Partitions {
		if spec.OnAllPartitions || slices.Contains(indexes, at) {
			fresh := *x
			fresh.ID = 0
			a.Emptied, p.Partitions[at] = append(a.Emptied, x.ID), &fresh
		}
	}
	return nil
}

func (a *Alteration) coalescePartitions(n int) error {
	p := a.Table.Partitioning
	switch {
	case !p.isHashed():
		return NewError(mysql.ErrCoalesceOnlyOnHashPartition)
	case n < 1:
		return NewError(mysql.ErrCoalescePartitionNoPartition)
	case n >= len(p.Partitions):
		return NewError(mysql.ErrDropLastPartition)
	}
	a.Moves, p.Partitions = true, p.Partitions[:len(p.Partitions)-n]
	return nil
}

func (a *Alteration) reorganizePartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	if spec.OnAllPartitions {
		if !p.isHashed() {
			return NewError(mysql.ErrReorgNoParam)
		}
		a.Moves, p.Partitions = len(p.Partitions) > 1, p.Partitions[:1] // one partition is the default without a PARTITIONS clause
		return nil
	}
	indexes, err := p.indexesOf(spec.PartitionNames, func(string) error {
		return NewError(mysql.ErrDropPartitionNonExistent, "REORGANIZE")
	})
	if err != nil {
		return err
	}
	if len(indexes) == 0 {
		return NewError(mysql.ErrPartitionsMustBeDefined, "REORGANIZE")
	}
	first, last := indexes[0], indexes[len(indexes)-1]
	if !p.IsList() && last-first+1 != len(indexes) {
		return NewError(mysql.ErrConsecutiveReorgPartitions)
	}
	fresh, err := a.definePartitions(spec.PartDefinitions)
	if err != nil {
		return err
	}
	if p.isHashed() {
		return p.redefine(indexes, fresh)
	}
	if p.IsRange() && last < len(p.Partitions)-1 || p.IsRange() && p.Partitions[last].Values[0][0].Max {
		if !a.Table.sameBound(p.Partitions[last], fresh[len(fresh)-1]) {
			return NewError(mysql.ErrReorgOutsideRange)
		}
	}
	for _, at := range slices.Backward(indexes) {
		a.Reorganized = append(a.Reorganized, p.Partitions[at].ID)
		p.Partitions = slices.Delete(p.Partitions, at, at+1)
	}
	p.Partitions = slices.Insert(p.Partitions, first, fresh...)
	return nil
}

// redefine replaces the names and options of HASH or KEY partitions. No rows move, because the number of partitions is unchanged.
func (p *Partitioning) redefine(indexes []int, fresh []*Partition) error {
	if len(indexes) != len(fresh) {
		return NewError(mysql.ErrReorgHashOnlyOnSameNo)
	}
	for i, at := range indexes {
		fresh[i].ID, p.Partitions[at] = p.Partitions[at].ID, fresh[i]
	}
	p.Counted = false
	return nil
}

// rebuildPartitions implements REBUILD PARTITION: the rows and index entries are rewritten under new physical IDs.
func (a *Alteration) rebuildPartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	indexes, err := p.indexesOf(spec.PartitionNames, func(string) error {
		return NewError(mysql.ErrDropPartitionNonExistent, "REBUILD")
	})
	if err != nil {
		return err
	}
	for at, x := range p.Partitions {
		if spec.OnAllPartitions || slices.Contains(indexes, at) {
			fresh := *x
			fresh.ID = 0
			a.Reorganized, p.Partitions[at] = append(a.Reorganized, x.ID), &fresh
		}
	}
	return nil
}

// setPartitionPolicy sets the placement policy of partitions. The parser accepts no other option in this clause.
func (a *Alteration) setPartitionPolicy(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	indexes, err := p.indexesOf(spec.PartitionNames, a.Table.errUnknownPartition)
	if err != nil {
		return err
	}
	for _, at := range indexes {
		placed := *p.Partitions[at]
		for _, o := range spec.Options {
			placed.Placement = PolicyOption(o.StrValue)
		}
		p.Partitions[at] = &placed
	}
	p.Counted = false // SHOW CREATE TABLE must now list each partition
	return nil
}

func (t *Table) sameBound(a, b *Partition) bool {
	k := &partitionKeys{types: t.partitionTypes()}
	old, err := k.definedKey(a.Values[0])
	fresh, err2 := k.definedKey(b.Values[0])
	return err == nil && err2 == nil && string(old) == string(fresh)
}

// errPartitionDependency is ER_DEPENDENT_BY_PARTITION_FUNC.
func errPartitionDependency(name string) error {
	return sqlerr.Errorf(3855, "Column '%s' has a partitioning function dependency and cannot be dropped or renamed.", name)
}

// checkPartitionColumnChanges rejects dropping or renaming a partitioning column, except with KEY (). It sets Moves if such a
// column changes its collation, or if a column of KEY () is dropped.
func (a *Alteration) checkPartitionColumnChanges(old *Table, followsRenames bool) error {
	was, is := old.Partitioning, a.Table.Partitioning
	if was == nil || is == nil || a.Moves {
		return nil
	}
	if err := a.checkSubpartitionColumnsKept(old); err != nil {
		return err
	}
	for _, off := range old.PartitionColumns() {
		col := old.Columns[off]
		i := slices.IndexFunc(a.Table.Columns, func(c *Column) bool { return c.ID == col.ID })
		switch {
		case is.Implicit:
			a.Moves = a.Moves || i < 0
		case i < 0 || a.Table.Columns[i].Name != col.Name && !followsRenames:
			return errPartitionDependency(col.Name)
		}
		a.Moves = a.Moves || i >= 0 && a.Table.Columns[i].Type.Collate != col.Type.Collate
	}
	return nil
}

// MovesKey reports whether the set of partitioning columns has changed, as it does when KEY () follows a new primary key.
func (a *Alteration) MovesKey(old *Table) bool {
	return old.Partitioning != nil && a.Table.Partitioning != nil &&
		!slices.Equal(old.Partitioning.Columns, a.Table.Partitioning.Columns)
}

// CheckExchange returns an error unless the named partition of t can be exchanged with table other.
func CheckExchange(t, other *Table, partition string) error {
	switch {
	case t.Partitioning == nil:
		return NewError(mysql.ErrPartitionMgmtOnNonpartitioned)
	case t.Partitioning.Find(partition) < 0:
		return t.errUnknownPartition(partition)
	case t.Partitioning.Sub != nil:
		return NewError(mysql.ErrPartitionInsteadOfSubpartition)
	case other.Partitioning != nil:
		return NewError(mysql.ErrPartitionExchangePartTable, other.Name)
	case other.InForeignKey():
		return NewError(mysql.ErrPartitionExchangeForeignKey, other.Name)
	case !sameColumns(t, other) || !sameIndexes(t, other) || t.Charset != other.Charset || t.Collate != other.Collate:
		return NewError(mysql.ErrTablesDifferentMetadata)
	}
	return checkSameRules(t, other)
}

func sameColumns(t, other *Table) bool {
	return slices.EqualFunc(t.Columns, other.Columns, func(a, b *Column) bool {
		return a.Name == b.Name && a.Type.Tp == b.Type.Tp && a.Type.Flag == b.Type.Flag &&
			a.Type.Flen == b.Type.Flen && a.Type.Decimal == b.Type.Decimal &&
			CollationName(a.Type) == CollationName(b.Type) &&
			slices.Equal(a.Type.Elems, b.Type.Elems) && a.Generated.equal(b.Generated)
	})
}

// equal reports whether two columns compute and store their values alike. nil stands for a column that is not generated.
func (g *Generated) equal(other *Generated) bool {
	if g == nil || other == nil {
		return g == other
	}
	return g.Expr == other.Expr && g.InRow == other.InRow && g.Collation == other.Collation
}

func sameIndexes(t, other *Table) bool {
	if len(other.Fulltext) > 0 || len(other.Arrays) > 0 { // a partitioned table has none
		return false
	}
	return slices.EqualFunc(t.Indexes, other.Indexes, func(a, b *Index) bool {
		return a.Name == b.Name && a.Unique == b.Unique && a.Primary == b.Primary && a.Clustered == b.Clustered &&
			slices.EqualFunc(a.Columns, b.Columns, func(p, q IndexColumn) bool {
				return p.Offset == q.Offset && p.Length == q.Length && p.Desc == q.Desc
			})
	})
}

// TakeIDs copies the column IDs, original defaults, index IDs and stored orders of from into the draft t, so that t can read from's
// stored data. Both tables must have the same columns and indexes.
func (t *Table) TakeIDs(from *Table) {
	for i, c := range from.Columns {
		t.Columns[i].ID, t.Columns[i].OrigDefault = c.ID, c.OrigDefault
	}
	for i, ix := range from.Indexes {
		t.Indexes[i].ID, t.Indexes[i].Columns = ix.ID, slices.Clone(ix.Columns)
	}
	t.MaxColumnID, t.MaxIndexID = max(t.MaxColumnID, from.MaxColumnID), max(t.MaxIndexID, from.MaxIndexID)
}

// SameIDs reports whether two tables have the same column IDs, original defaults, index IDs and stored orders, so that each can
// read the other's stored data.
func SameIDs(t, other *Table) bool {
	return slices.EqualFunc(t.Columns, other.Columns, func(a, b *Column) bool {
		return a.ID == b.ID && string(a.OrigDefault) == string(b.OrigDefault)
	}) &&
		slices.EqualFunc(t.Indexes, other.Indexes, func(a, b *Index) bool {
			return a.ID == b.ID && slices.Equal(a.Columns, b.Columns)
		})
}
