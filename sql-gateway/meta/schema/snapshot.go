package schema

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/hamt"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
)

// Snapshot is a schema as it was at one moment. Immutable.
//
// Whatever grows with the number of tables is in persistent maps, so a change shares nearly all memory with the previous snapshot.
// Methods that return a Table may have to decode it; those that return an Entry do not.
type Snapshot struct {
	Version int64
	// Compatibility has the cluster's settings. Sessions read system variables instead.
	Compatibility compat.Settings
	// EarlierCollations apply to the views and stored programs that record none, because a release before 0.9 has created them. They
	// are zero until the global defaults first change, and those apply meanwhile.
	EarlierCollations CollationDefaults

	dbs hamt.Map[string, *database] // by lower-case name
	// dbByID are the stored databases, without those that exist only for virtual tables.
	dbByID hamt.Map[int64, *Database]
	byID   hamt.Map[int64, *Entry]
	// byPartition are the partitioned tables by their physical ids.
	byPartition hamt.Map[int64, *Entry]
	byTrait     [traitCount]hamt.Map[int64, *Entry]
	definitions *definitionCache
	// referrers maps a parent's TableName.key to the sorted IDs of the tables that reference it. The parent need not exist.
	referrers hamt.Map[string, []int64]
	// routines are the procedures, functions and events, by the lower-case name of their database.
	routines    hamt.Map[string, hamt.Map[routineKey, *Routine]]
	routineByID hamt.Map[int64, *Routine]
	events      hamt.Map[int64, *Routine]
	// policies are by lower-case name. The map is replaced when one changes.
	policies map[string]*Policy
	// resourceGroups are by lower-case name. The map is replaced when one changes.
	resourceGroups map[string]*ResourceGroup
	// watches are by text. The maps are replaced when one changes.
	watches map[WatchList]map[string]*RunawayWatch
	// bindings is replaced when one changes.
	bindings map[BindingKey]*Binding
	// touched are tables that changed because others did, since the snapshot was cloned.
	touched []int64
	// unlinked are the tables whose ReferencedBy Publish must refresh.
	unlinked map[TableName]struct{}
	// restriction is nil if all databases and tables are visible.
	restriction *restriction
}

// NewSnapshot makes a schema without databases.
func NewSnapshot() *Snapshot {
	return &Snapshot{definitions: &definitionCache{limit: definitionCacheBytes}}
}

// database returns the database with a name, or nil.
func (s *Snapshot) database(name string) *database {
	if d := s.dbs.Get(strings.ToLower(name)); d != nil && s.showsDatabase(d.Name) {
		return d
	}
	return nil
}

// Database finds a database; the error is 1049.
func (s *Snapshot) Database(name string) (*Database, error) {
	if d := s.database(name); d != nil {
		return d.Database, nil
	}
	return nil, errNoDatabase(name)
}

// DatabaseByID finds a stored database; nil if there is none.
func (s *Snapshot) DatabaseByID(id int64) *Database {
	if db := s.dbByID.Get(id); db != nil && s.showsDatabase(db.Name) {
		return db
	}
	return nil
}

// Databases lists all databases by name.
func (s *Snapshot) Databases() []*Database {
	return slices.SortedFunc(slices.Values(s.UnsortedDatabases()), CompareDatabases)
}

// UnsortedDatabases is Databases in no particular order.
func (s *Snapshot) UnsortedDatabases() (list []*Database) {
	for d := range s.dbs.Values() {
		if s.showsDatabase(d.Name) {
			list = append(list, d.Database)
		}
	}
	return list
}

// CompareDatabases orders databases by name.
func CompareDatabases(a, b *Database) int {
	return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name))
}

// Table finds a table or view; the error is 1146, or 1049 where even the database does not exist.
func (s *Snapshot) Table(db, name string) (*Table, error) {
	if e := s.Entry(db, name); e != nil {
		return e.Table(), nil
	}
	if d := s.database(db); d != nil {
		return nil, s.noSuchTable(d, name)
	}
	return nil, errNoDatabase(db)
}

// Entry is Table without the definition. It returns nil if there is no such table.
func (s *Snapshot) Entry(db, name string) *Entry {
	if d := s.dbs.Get(strings.ToLower(db)); d != nil {
		return s.ifShown(d.tables.Get(strings.ToLower(name)))
	}
	return nil
}

// Tables lists the tables and views of a database by name; nil for an unknown one.
func (s *Snapshot) Tables(db string) []*Table {
	return tablesOf(slices.SortedFunc(s.Entries(db), CompareNames))
}

// Entries iterates in no particular order over the tables and views of a database.
func (s *Snapshot) Entries(db string) iter.Seq[*Entry] {
	d := s.database(db)
	if d == nil {
		d = new(database)
	}
	return s.shown(d.tables.Values())
}

// StoredEntries iterates in no particular order over all tables and views that are not virtual.
func (s *Snapshot) StoredEntries() iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		for e := range s.shown(s.byID.Values()) {
			if !e.Virtual && !yield(e) {
				return
			}
		}
	}
}

// TableCount returns the number of tables and views, including virtual ones.
func (s *Snapshot) TableCount() int { return s.byID.Len() }

// TablesWith lists the tables that have a trait, by the names of their databases and their own.
func (s *Snapshot) TablesWith(trait Trait) []*Table {
	return tablesOf(slices.SortedFunc(s.shown(s.byTrait[trait].Values()), func(a, b *Entry) int {
		return cmp.Or(strings.Compare(strings.ToLower(a.DB), strings.ToLower(b.DB)), CompareNames(a, b))
	}))
}

// ChangedSince iterates over the ids of the tables that may have been created, changed or dropped between another snapshot and s.
func (s *Snapshot) ChangedSince(before *Snapshot) iter.Seq[int64] {
	return hamt.Changed(before.byID, s.byID)
}

// ByID finds a table by its id, or by that of a partition; nil if there is none.
func (s *Snapshot) ByID(id int64) *Table { return s.EntryByID(id).Table() }

// EntryByID is ByID without the definition.
func (s *Snapshot) EntryByID(id int64) *Entry {
	e := s.byID.Get(id)
	if e == nil {
		e = s.byPartition.Get(id)
	}
	return s.ifShown(e)
}

// Clone returns a draft that can be edited without changing s. It takes constant time.
func (s *Snapshot) Clone() *Snapshot {
	out := *s
	out.touched, out.unlinked = nil, maps.Clone(s.unlinked)
	return &out
}

func (s *Snapshot) PutDatabase(db *Database) {
	key := strings.ToLower(db.Name)
	var d database
	if old := s.dbs.Get(key); old != nil {
		d = *old
	}
	d.Database = db
	s.dbs.Set(key, &d)
	if db.ID != 0 {
		s.dbByID.Set(db.ID, db)
	}
}

func (s *Snapshot) DropDatabase(name string) {
	key := strings.ToLower(name)
	d := s.dbs.Get(key)
	for e := range d.tables.Values() {
		s.unindex(e)
	}
	s.dbs.Delete(key)
	s.dbByID.Delete(d.ID)
}

// setName makes a name refer to e, or to nothing if e is nil.
func (s *Snapshot) setName(name TableName, e *Entry) {
	key := strings.ToLower(name.DB)
	s.dbs.Set(key, s.dbs.Get(key).with(name.Name, e))
}

// PutTable adds a table to the draft s, or replaces the one with its id.
func (s *Snapshot) PutTable(t *Table) {
	t.createMemos()
	old, e := s.byID.Get(t.ID), entryOf(t)
	s.setEntry(e)
	s.link(old, e)
}

func (s *Snapshot) setEntry(e *Entry) {
	s.setName(e.TableName(), e)
	if old := s.byID.Get(e.ID); old != nil {
		s.unindex(old)
	}
	s.byID.Set(e.ID, e)
	for _, id := range e.partitions {
		s.byPartition.Set(id, e)
	}
	for trait, has := range e.traits {
		if has {
			s.byTrait[trait].Set(e.ID, e)
		}
	}
}

// unindex removes a table from the maps that are keyed by ids.
func (s *Snapshot) unindex(e *Entry) {
	s.byID.Get(e.ID).evict()
	s.byID.Delete(e.ID)
	for _, id := range e.partitions {
		s.byPartition.Delete(id)
	}
	for trait := range s.byTrait {
		s.byTrait[trait].Delete(e.ID)
	}
}

// DropTable removes a table from the draft s.
func (s *Snapshot) DropTable(t *Table) { s.DropEntry(entryOf(t)) }

// DropEntry is DropTable without the definition.
func (s *Snapshot) DropEntry(e *Entry) {
	s.setName(e.TableName(), nil)
	s.unindex(e)
	s.link(e, nil)
}

// Column finds a column by name.
func (t *Table) Column(name string) *Column {
	if at := t.ColumnOffset(name); at >= 0 {
		return t.Columns[at]
	}
	return nil
}

// maxSearchedColumns is the number of columns up to which ColumnOffset needs no map.
const maxSearchedColumns = 32

// ColumnOffset returns the offset of the named column, or -1.
func (t *Table) ColumnOffset(name string) int {
	matches := func(c *Column) bool { return strings.EqualFold(c.Name, name) }
	if t.memo != nil && len(t.Columns) > maxSearchedColumns {
		offsets := t.memo.offsets.get(func() any {
			offsets := make(map[string]int, len(t.Columns))
			for i, c := range slices.Backward(t.Columns) {
				offsets[strings.ToLower(c.Name)] = i
			}
			return offsets
		}).(map[string]int)
		if at, ok := offsets[strings.ToLower(name)]; ok && at < len(t.Columns) && matches(t.Columns[at]) {
			return at
		}
	}
	return slices.IndexFunc(t.Columns, matches) // also for the few letters that fold to others than their lower case
}

// Index finds an index by name.
func (t *Table) Index(name string) *Index {
	for _, ix := range t.Indexes {
		if strings.EqualFold(ix.Name, name) {
			return ix
		}
	}
	return nil
}

// Clone copies a table deeply enough to edit columns and indexes.
func (t *Table) Clone() *Table {
	out := *t
	out.memo, out.Checks = nil, slices.Clone(t.Checks)
	out.Columns = make([]*Column, len(t.Columns))
	for i, c := range t.Columns {
		col, ft := *c, *c.Type
		col.Type = &ft
		out.Columns[i] = &col
	}
	out.Indexes = cloneIndexes(t.Indexes)
	if t.Deferred != nil {
		out.Deferred = cloneIndexes(t.Deferred)
	}
	if t.Arrays != nil {
		out.Arrays = cloneIndexes(t.Arrays)
	}
	out.Fulltext = slices.Clone(t.Fulltext)
	for i, ix := range t.Fulltext {
		index := *ix
		index.Columns = slices.Clone(ix.Columns)
		out.Fulltext[i] = &index
	}
	out.Vectors = cloneVectorIndexes(t.Vectors)
	out.ForeignKeys, out.Partitioning = slices.Clone(t.ForeignKeys), t.Partitioning.Clone()
	return &out
}

func cloneIndexes(list []*Index) []*Index {
	out := make([]*Index, len(list))
	for i, ix := range list {
		index := *ix
		index.Columns = slices.Clone(ix.Columns)
		out[i] = &index
	}
	return out
}

// TableIDs lists the ids of all tables in ascending order.
func (s *Snapshot) TableIDs() (ids []int64) {
	for e := range s.StoredEntries() {
		ids = append(ids, e.ID)
	}
	slices.Sort(ids)
	return ids
}

// IDsOf are the ids of those tables that are stored.
func IDsOf(tables []*Table) []int64 {
	ids := make([]int64, 0, len(tables))
	for _, t := range tables {
		if !t.Virtual {
			ids = append(ids, t.ID)
		}
	}
	return ids
}

func (s *Snapshot) AddVirtual(tables []*Table) {
	for _, t := range tables {
		if _, err := s.Database(t.DB); err != nil {
			s.PutDatabase(&Database{Name: t.DB, Charset: DefaultCharset, Collate: DefaultCollate})
		}
		if s.Entry(t.DB, t.Name) != nil && t.View != nil {
			continue // somebody's own, from before there was this one
		}
		s.PutTable(t)
	}
}

// WithIndexesOf returns a copy of the table with only those indexes that another definition of it has, too.
func (t *Table) WithIndexesOf(other *Table) *Table {
	out := *t
	out.memo = nil
	keys := other.Keys()
	lacks := func(ix *Index) bool { return !slices.ContainsFunc(keys, func(o *Index) bool { return o.ID == ix.ID }) }
	out.Indexes, out.Arrays = slices.DeleteFunc(slices.Clone(t.Indexes), lacks), slices.DeleteFunc(slices.Clone(t.Arrays), lacks)
	out.Fulltext = slices.DeleteFunc(slices.Clone(t.Fulltext), func(ix *FulltextIndex) bool {
		return !slices.ContainsFunc(other.Fulltext, func(o *FulltextIndex) bool { return o.ID == ix.ID })
	})
	return &out
}

// TakeTouched returns the tables that have changed because others did, since it was last asked or the snapshot was cloned.
func (s *Snapshot) TakeTouched() []int64 {
	ids := s.touched
	s.touched = nil
	return ids
}

// ClearSettings removes all placement policies, resource groups, runaway watches and plan bindings.
func (s *Snapshot) ClearSettings() {
	s.policies, s.resourceGroups, s.watches, s.bindings = nil, nil, nil, nil
}

// Publish ends the changes of a draft.
func (s *Snapshot) Publish() {
	for name := range s.unlinked {
		s.refreshReferencedBy(name)
		s.touched = nil
	}
	s.touched, s.unlinked = nil, nil
}
