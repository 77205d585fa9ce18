package schema

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// partitionChanges are what an ALTER TABLE does to partitions, beside the new definition.
type partitionChanges struct {
	// Moves: any row may be in another partition than before.
	Moves bool
	// Reorganized are the physical ids of partitions whose rows go to new ones. The others stay as they are.
	Reorganized []int64
	// Emptied are the physical ids whose rows are deleted.
	Emptied []int64
}

// alterPartitions applies a clause about partitions; ok is false for others.
func (a *Alteration) alterPartitions(spec *ast.AlterTableSpec) (ok bool, err error) {
	switch spec.Tp {
	case ast.AlterTablePartition:
		a.Moves = true
		return true, a.partitionBy(spec.Partition)
	case ast.AlterTableRemovePartitioning, ast.AlterTableAddPartitions, ast.AlterTableDropPartition, ast.AlterTableTruncatePartition,
		ast.AlterTableCoalescePartitions, ast.AlterTableReorganizePartition, ast.AlterTableRebuildPartition, ast.AlterTablePartitionOptions:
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
		err = a.placePartitions(spec)
	}
	return true, err
}

// hashes reports whether the number of partitions decides where rows are.
func (p *Partitioning) hashes() bool { return !p.IsRange() && !p.IsList() }

func (a *Alteration) addPartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	if p.hashes() {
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

// freeName is the name of the next partition that is added without one.
func (p *Partitioning) freeName() string {
	for i := len(p.Partitions); ; i++ {
		if name := countedPartitions(i, i+1)[0].Name; p.Find(name) < 0 {
			return name
		}
	}
}

// named are the places of partitions, in the order of the table.
func (p *Partitioning) named(names []ast.CIStr, missing func(name string) error) (places []int, err error) {
	for _, name := range names {
		at := p.Find(name.O)
		if at < 0 {
			if err := missing(name.O); err != nil {
				return nil, err
			}
			continue
		}
		if !slices.Contains(places, at) {
			places = append(places, at)
		}
	}
	slices.Sort(places)
	return places, nil
}

func (a *Alteration) dropPartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	if p.hashes() {
		return NewError(mysql.ErrOnlyOnRangeListPartition, "DROP")
	}
	places, err := p.named(spec.PartitionNames, func(string) error {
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
	if len(places) == len(p.Partitions) {
		return NewError(mysql.ErrDropLastPartition)
	}
	for _, at := range slices.Backward(places) {
		a.Emptied = append(a.Emptied, p.Partitions[at].ID)
		p.Partitions = slices.Delete(p.Partitions, at, at+1)
	}
	return nil
}

func (a *Alteration) truncatePartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	places, err := p.named(spec.PartitionNames, func(name string) error { return NewError(mysql.ErrUnknownPartition, name, a.Table.Name) })
	if err != nil {
		return err
	}
	for at, x := range p.Partitions {
		if spec.OnAllPartitions || slices.Contains(places, at) {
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
	case !p.hashes():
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
		if !p.hashes() {
			return NewError(mysql.ErrReorgNoParam)
		}
		a.Moves, p.Partitions = len(p.Partitions) > 1, p.Partitions[:1] // as many as a table has that does not say how many
		return nil
	}
	places, err := p.named(spec.PartitionNames, func(string) error { return NewError(mysql.ErrDropPartitionNonExistent, "REORGANIZE") })
	if err != nil {
		return err
	}
	if len(places) == 0 {
		return NewError(mysql.ErrPartitionsMustBeDefined, "REORGANIZE")
	}
	first, last := places[0], places[len(places)-1]
	if !p.IsList() && last-first+1 != len(places) {
		return NewError(mysql.ErrConsecutiveReorgPartitions)
	}
	fresh, err := a.definePartitions(spec.PartDefinitions)
	if err != nil {
		return err
	}
	if p.hashes() {
		return p.redefine(places, fresh)
	}
	if p.IsRange() && last < len(p.Partitions)-1 || p.IsRange() && p.Partitions[last].Values[0][0].Max {
		if !a.Table.sameBound(p.Partitions[last], fresh[len(fresh)-1]) {
			return NewError(mysql.ErrReorgOutsideRange)
		}
	}
	for _, at := range slices.Backward(places) {
		a.Reorganized = append(a.Reorganized, p.Partitions[at].ID)
		p.Partitions = slices.Delete(p.Partitions, at, at+1)
	}
	p.Partitions = slices.Insert(p.Partitions, first, fresh...)
	return nil
}

// redefine gives partitions other names and comments. Their rows stay, since they depend on the number of partitions alone.
func (p *Partitioning) redefine(places []int, fresh []*Partition) error {
	if len(places) != len(fresh) {
		return NewError(mysql.ErrReorgHashOnlyOnSameNo)
	}
	for i, at := range places {
		fresh[i].ID, p.Partitions[at] = p.Partitions[at].ID, fresh[i]
	}
	p.Counted = false
	return nil
}

// rebuildPartitions has the rows and index entries of partitions written anew.
func (a *Alteration) rebuildPartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	places, err := p.named(spec.PartitionNames, func(string) error { return NewError(mysql.ErrDropPartitionNonExistent, "REBUILD") })
	if err != nil {
		return err
	}
	for at, x := range p.Partitions {
		if spec.OnAllPartitions || slices.Contains(places, at) {
			fresh := *x
			fresh.ID = 0
			a.Reorganized, p.Partitions[at] = append(a.Reorganized, x.ID), &fresh
		}
	}
	return nil
}

// placePartitions gives partitions a placement policy: the parser knows no other option there.
func (a *Alteration) placePartitions(spec *ast.AlterTableSpec) error {
	p := a.Table.Partitioning
	places, err := p.named(spec.PartitionNames, func(name string) error { return NewError(mysql.ErrUnknownPartition, name, a.Table.Name) })
	if err != nil {
		return err
	}
	for _, at := range places {
		placed := *p.Partitions[at]
		for _, o := range spec.Options {
			placed.Placement = PolicyOption(o.StrValue)
		}
		p.Partitions[at] = &placed
	}
	p.Counted = false // their definitions are to be shown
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
	return &mysql.SQLError{Code: 3855, State: mysql.DefaultMySQLState, Message: "Column '" + name + "' has a partitioning function dependency and cannot be dropped or renamed."}
}

// keepPartitionColumns refuses to drop or rename a column that partitions depend on, and finds out whether rows move because it has changed.
func (a *Alteration) keepPartitionColumns(old *Table) error {
	was, is := old.Partitioning, a.Table.Partitioning
	if was == nil || is == nil || a.Moves {
		return nil
	}
	for _, off := range old.PartitionColumns() {
		col := old.Columns[off]
		i := slices.IndexFunc(a.Table.Columns, func(c *Column) bool { return c.ID == col.ID })
		switch {
		case is.Implicit:
			a.Moves = a.Moves || i < 0
		case i < 0 || a.Table.Columns[i].Name != col.Name:
			return errPartitionDependency(col.Name)
		}
		a.Moves = a.Moves || i >= 0 && a.Table.Columns[i].Type.Collate != col.Type.Collate
	}
	return nil
}

// MovesKey reports whether the columns of KEY () are others than before.
func (a *Alteration) MovesKey(old *Table) bool {
	return old.Partitioning != nil && a.Table.Partitioning != nil && !slices.Equal(old.Partitioning.Columns, a.Table.Partitioning.Columns)
}

// CheckExchange refuses EXCHANGE PARTITION for tables that differ.
func CheckExchange(t, other *Table, partition string) error {
	switch {
	case t.Partitioning == nil:
		return NewError(mysql.ErrPartitionMgmtOnNonpartitioned)
	case t.Partitioning.Find(partition) < 0:
		return NewError(mysql.ErrUnknownPartition, partition, t.Name)
	case other.Partitioning != nil:
		return NewError(mysql.ErrPartitionExchangePartTable, other.Name)
	case other.InForeignKey():
		return NewError(mysql.ErrPartitionExchangeForeignKey, other.Name)
	case !sameColumns(t, other) || !sameIndexes(t, other) || t.Charset != other.Charset || t.Collate != other.Collate:
		return NewError(mysql.ErrTablesDifferentMetadata)
	}
	return nil
}

func sameColumns(t, other *Table) bool {
	return slices.EqualFunc(t.Columns, other.Columns, func(a, b *Column) bool {
		return a.Name == b.Name && a.Type.Tp == b.Type.Tp && a.Type.Flag == b.Type.Flag && a.Type.Flen == b.Type.Flen && a.Type.Decimal == b.Type.Decimal &&
			a.Type.Collate == b.Type.Collate && slices.Equal(a.Type.Elems, b.Type.Elems) && (a.Generated == nil) == (b.Generated == nil)
	})
}

func sameIndexes(t, other *Table) bool {
	return slices.EqualFunc(t.Indexes, other.Indexes, func(a, b *Index) bool {
		return a.Name == b.Name && a.Unique == b.Unique && a.Primary == b.Primary && a.Clustered == b.Clustered && slices.Equal(a.Columns, b.Columns)
	})
}

// TakeIDs has rows and index entries of t, a draft, be read as those of another table, whose columns and indexes are the same.
func (t *Table) TakeIDs(from *Table) {
	for i, c := range from.Columns {
		t.Columns[i].ID, t.Columns[i].OrigDefault = c.ID, c.OrigDefault
	}
	for i, ix := range from.Indexes {
		t.Indexes[i].ID = ix.ID
	}
	t.MaxColumnID, t.MaxIndexID = max(t.MaxColumnID, from.MaxColumnID), max(t.MaxIndexID, from.MaxIndexID)
}

// SameIDs reports whether rows and index entries of both tables are read in the same way.
func SameIDs(t, other *Table) bool {
	return slices.EqualFunc(t.Columns, other.Columns, func(a, b *Column) bool { return a.ID == b.ID && string(a.OrigDefault) == string(b.OrigDefault) }) &&
		slices.EqualFunc(t.Indexes, other.Indexes, func(a, b *Index) bool { return a.ID == b.ID })
}
