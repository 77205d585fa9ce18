package mysqlimport

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// danglingKeys describes the foreign keys whose parent exists at the source only in another letter case. They refer to no table
// there, and to that one in the cluster.
func danglingKeys(ctx context.Context, from querier, databases []string) (problems []string, err error) {
	folding, err := queryStrings(ctx, from, "SELECT @@global.lower_case_table_names")
	if err != nil || folding[0] != "0" {
		return nil, err
	}
	var keys [][]string
	spellings := map[string][]string{}
	for _, db := range databases {
		names, err := queryStrings(ctx, from, "SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables"+
			" WHERE table_schema = "+quoteText(db))
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			spellings[strings.ToLower(name)] = append(spellings[strings.ToLower(name)], name)
		}
		rows, err := queryRows(ctx, from, "SELECT table_schema, table_name, constraint_name,"+
			" CONCAT(referenced_table_schema, '.', referenced_table_name) FROM information_schema.key_column_usage"+
			" WHERE table_schema = "+quoteText(db)+" AND referenced_table_name IS NOT NULL AND ordinal_position = 1")
		if err != nil {
			return nil, err
		}
		keys = append(keys, rows...)
	}
	for _, key := range keys {
		if found := spellings[strings.ToLower(key[3])]; len(found) > 0 && !slices.Contains(found, key[3]) {
			problems = append(problems, fmt.Sprintf("%s: foreign key %s refers to %s, which is no table at the source, and is %s in "+
				"the cluster; correct or drop the key at the source", object{"table", key[0], key[1]}, key[2], key[3], found[0]))
		}
	}
	return problems, nil
}
