package infoschema

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// CharacterSets returns the rows of CHARACTER_SETS.
func CharacterSets(src Source) []Row {
	var rows []Row
	isDefault := defaultCollations(src)
	eachCollation(func(co *value.Collation) {
		if isDefault(co) {
			c := charset.Find(co.Charset)
			rows = append(rows, Row{c.Name, co.Name, c.Description, int64(c.MaxLen)})
		}
	})
	slices.SortFunc(rows, func(a, b Row) int { return strings.Compare(a[0].(string), b[0].(string)) })
	return rows
}

// defaultCollations returns a function that reports whether a collation is the default of its character set in this session.
func defaultCollations(src Source) func(*value.Collation) bool {
	vars := make(map[string]string)
	for _, v := range src.Variables(false) {
		vars[v[0]] = v[1]
	}
	return func(c *value.Collation) bool {
		co, err := schema.DefaultCollation(c.Charset, func(name string) string { return vars[name] })
		return err == nil && co.ID == c.ID
	}
}

// eachCollation calls f for every supported collation.
func eachCollation(f func(*value.Collation)) {
	all := value.Collations()
	for i := range all {
		f(&all[i])
	}
}

func collations(src Source) []Row {
	var rows []Row
	isDefault := defaultCollations(src)
	eachCollation(func(c *value.Collation) {
		yes := ""
		if isDefault(c) {
			yes = "Yes"
		}
		rows = append(rows, Row{c.Name, c.Charset, int64(c.ID), yes, "Yes", int64(1), c.Padding})
	})
	return rows
}

// applicability returns the rows of COLLATION_CHARACTER_SET_APPLICABILITY.
func applicability(Source) []Row {
	var rows []Row
	eachCollation(func(c *value.Collation) { rows = append(rows, Row{c.Name, c.Charset}) })
	return rows
}
