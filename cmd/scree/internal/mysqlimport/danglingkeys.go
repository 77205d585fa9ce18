package mysqlimport

import (
	"fmt"
	"slices"
	"strings"
)

// keyedTable is a table at one end of a foreign key. A view has no engine.
type keyedTable struct{ name, engine string }

// danglingKeys describes the foreign keys that have no effect on their parent at the source. problems has those that would have one
// in the cluster, and notes those whose parent is missing.
func (m *migration) danglingKeys() (problems, notes []string) {
	if m.from.isScree() {
		return nil, nil
	}
	var keys [][]string
	for _, db := range m.databases {
		keys = append(keys, m.from.rows("SELECT table_schema, table_name, constraint_name, referenced_table_schema,"+
			" referenced_table_name FROM information_schema.key_column_usage"+
			" WHERE table_schema = "+quoteText(db)+" AND referenced_table_name IS NOT NULL AND ordinal_position = 1")...)
	}
	involved := slices.Clone(m.databases)
	for _, key := range keys {
		if !slices.Contains(involved, key[3]) {
			involved = append(involved, key[3])
		}
	}
	tables := map[string][]keyedTable{} // by the name in lower case
	for _, db := range involved {
		for _, row := range m.from.rows("SELECT CONCAT(table_schema, '.', table_name), COALESCE(engine, '')" +
			" FROM information_schema.tables WHERE table_schema = " + quoteText(db)) {
			tables[strings.ToLower(row[0])] = append(tables[strings.ToLower(row[0])], keyedTable{row[0], row[1]})
		}
	}
	folds := m.from.value("SELECT @@global.lower_case_table_names") != "0"
	for _, key := range keys {
		child, parent := object{"table", key[0], key[1]}, key[3]+"."+key[4]
		if reason := whyInert(key[0]+"."+key[1], parent, tables, folds); reason != "" {
			problems = append(problems, fmt.Sprintf("%s: foreign key %s %s; correct or drop the key at the source", child, key[2], reason))
		} else if len(tables[strings.ToLower(parent)]) == 0 {
			notes = append(notes, fmt.Sprintf("Foreign key %s of %s refers to %s, which the source lacks or does not show. "+
				"It applies to any table of that name in the cluster.", key[2], child, parent))
		}
	}
	return problems, notes
}

// whyInert returns why a foreign key acts in the cluster but not at the source, or "". folds is set if the source ignores the
// letter case of names.
func whyInert(child, parent string, tables map[string][]keyedTable, folds bool) string {
	for _, name := range []string{parent, child} {
		found := tables[strings.ToLower(name)]
		at := slices.IndexFunc(found, func(t keyedTable) bool { return folds || t.name == name })
		switch {
		case len(found) == 0:
		case at < 0:
			return fmt.Sprintf("refers to %s, which is no table at the source, and is %s in the cluster", name, found[0].name)
		case found[at].engine != "" && !slices.Contains([]string{"innodb", "ndbcluster"}, strings.ToLower(found[at].engine)):
			return fmt.Sprintf("would act in the cluster but does not at the source, where %s has the engine %s", name, found[at].engine)
		}
	}
	return ""
}
