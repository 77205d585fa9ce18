package schema

// Restrict returns a snapshot with only the databases and tables for which withDB and withTable return true.
func (s *Snapshot) Restrict(withDB func(name string) bool, withTable func(*Table) bool) *Snapshot {
	out := NewSnapshot()
	out.Version, out.routines, out.policies = s.Version, s.routines, s.policies
	out.resourceGroups, out.watches = s.resourceGroups, s.watches
	for key, db := range s.dbs {
		if !withDB(db.Name) {
			continue
		}
		part := &database{Database: db.Database, tables: make(map[string]*Table)}
		for name, t := range db.tables {
			if withTable(t) {
				part.tables[name] = t
				out.byID[t.ID] = t
			}
		}
		out.dbs[key] = part
	}
	return out
}
