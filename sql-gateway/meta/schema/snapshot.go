package schema

import (
	"maps"
	"slices"
	"strings"
)

// Snapshot is a schema as it was at one moment. Immutable.
type Snapshot struct {
	Version int64
	// MySQLCollations tells that character sets have MySQL\'s own default collations. It never changes.
	MySQLCollations bool

	dbs  map[string]*database // by lower-case name
	byID map[int64]*Table
	// byPartition are the partitioned tables by their physical ids.
	byPartition map[int64]*Table
	referrers   referrers
	// routines are the procedures and functions. The map is replaced when one changes.
	routines map[routineKey]*Routine
	// policies are by lower-case name. The map is replaced when one changes.
	policies map[string]*Policy
	// resourceGroups are by lower-case name. The map is replaced when one changes.
	resourceGroups map[string]*ResourceGroup
	// watches are by text. The maps are replaced when one changes.
	watches map[WatchList]map[string]*RunawayWatch
	// touched are tables that changed because others did, since the snapshot was cloned.
	touched []int64
	// editing are the databases with a table map that no older snapshot shares.
	editing map[string]bool
}

type database struct {
	*Database
	tables map[string]*Table // by lower-case name
}

// NewSnapshot makes a schema without databases.
func NewSnapshot() *Snapshot {
	return &Snapshot{dbs: make(map[string]*database), byID: make(map[int64]*Table), referrers: make(referrers)}
}

// Database finds a database; the error is 1049.
func (s *Snapshot) Database(name string) (*Database, error) {
	if db := s.dbs[strings.ToLower(name)]; db != nil {
		return db.Database, nil
	}
	return nil, errNoDatabase(name)
}

// Databases lists all databases by name.
func (s *Snapshot) Databases() []*Database {
	out := make([]*Database, 0, len(s.dbs))
	for _, db := range s.dbs {
		out = append(out, db.Database)
	}
	slices.SortFunc(out, func(a, b *Database) int { return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) })
	return out
}

// Table finds a table or view; the error is 1146, or 1049 where even the database does not exist.
func (s *Snapshot) Table(db, name string) (*Table, error) {
	d := s.dbs[strings.ToLower(db)]
	if d == nil {
		return nil, errNoDatabase(db)
	}
	if t := d.tables[strings.ToLower(name)]; t != nil {
		return t, nil
	}
	return nil, d.noSuchTable(name)
}

// Tables lists the tables and views of a database by name; nil for an unknown one.
func (s *Snapshot) Tables(db string) []*Table {
	d := s.dbs[strings.ToLower(db)]
	if d == nil {
		return nil
	}
	return slices.SortedFunc(maps.Values(d.tables), func(a, b *Table) int {
		return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name))
	})
}

// ByID finds a table by its id, or by that of a partition; nil if there is none.
func (s *Snapshot) ByID(id int64) *Table {
	if t := s.byID[id]; t != nil {
		return t
	}
	return s.byPartition[id]
}

// Clone copies the maps; databases and tables are shared until edited.
func (s *Snapshot) Clone() *Snapshot {
	return &Snapshot{
		Version: s.Version, MySQLCollations: s.MySQLCollations, dbs: maps.Clone(s.dbs), byID: maps.Clone(s.byID), byPartition: maps.Clone(s.byPartition),
		referrers: maps.Clone(s.referrers), routines: s.routines, policies: s.policies, resourceGroups: s.resourceGroups,
		watches: s.watches,
	}
}

func (s *Snapshot) PutDatabase(db *Database) {
	old := s.dbs[strings.ToLower(db.Name)]
	d := &database{Database: db, tables: make(map[string]*Table)}
	if old != nil {
		d.tables = old.tables
	}
	s.dbs[strings.ToLower(db.Name)] = d
}

func (s *Snapshot) DropDatabase(name string) {
	key := strings.ToLower(name)
	for _, t := range s.dbs[key].tables {
		delete(s.byID, t.ID)
		s.setPartitions(t, nil)
	}
	delete(s.dbs, key)
	delete(s.editing, key)
}

// editable gives the database a table map of its own, so that older snapshots keep theirs.
func (s *Snapshot) editable(db string) *database {
	key := strings.ToLower(db)
	if s.editing[key] {
		return s.dbs[key]
	}
	d := &database{Database: s.dbs[key].Database, tables: maps.Clone(s.dbs[key].tables)}
	s.dbs[key] = d
	if s.editing == nil {
		s.editing = make(map[string]bool)
	}
	s.editing[key] = true
	return d
}

func (s *Snapshot) PutTable(t *Table) {
	old := s.byID[t.ID]
	s.setTable(t)
	s.link(old, t)
}

func (s *Snapshot) setTable(t *Table) {
	if t.memo == nil {
		t.memo = new(memo)
	}
	s.editable(t.DB).tables[strings.ToLower(t.Name)] = t
	s.setPartitions(s.byID[t.ID], t)
	s.byID[t.ID] = t
}

func (s *Snapshot) DropTable(t *Table) {
	delete(s.editable(t.DB).tables, strings.ToLower(t.Name))
	delete(s.byID, t.ID)
	s.setPartitions(t, nil)
	s.link(t, nil)
}

// Column finds a column by name.
func (t *Table) Column(name string) *Column {
	for _, c := range t.Columns {
		if strings.EqualFold(c.Name, name) {
			return c
		}
	}
	return nil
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
	for _, db := range s.Databases() {
		ids = append(ids, IDsOf(s.Tables(db.Name))...)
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
		if _, err := s.Table(t.DB, t.Name); err == nil && t.View != nil {
			continue // somebody's own, from before there was this one
		}
		s.PutTable(t)
	}
}

// With is the schema with a temporary table in it, which hides another one of its name.
func (s *Snapshot) With(t *Table) *Snapshot {
	out := s.Clone()
	if old, err := out.Table(t.DB, t.Name); err == nil {
		out.DropTable(old)
	}
	if _, err := out.Database(t.DB); err == nil {
		out.PutTable(t)
	}
	return out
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

// Publish ends the changes of a draft: what shares its maps from now on may not change them.
func (s *Snapshot) Publish() { s.touched, s.editing = nil, nil }
