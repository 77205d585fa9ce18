package tablediff

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// tableOf returns a table with one column a. In body, brackets stand for backticks.
func tableOf(db, body string) Table {
	c := Column{Name: "a", Kind: KindOf(body), Nullable: true}
	if c.Kind == "enum" {
		c.Collation = "utf8mb4_bin"
	}
	text := strings.NewReplacer("[", "`", "]", "`").Replace("CREATE TABLE [t] ([a] " + body + ")")
	return Table{DB: db, Name: "t", Definition: text, Columns: []Column{c}}
}

// Drift reports what can make rows differ, and not how a server spells a definition.
func TestDrift(t *testing.T) {
	const key = "int, CONSTRAINT [k] FOREIGN KEY ([a]) REFERENCES [p] ([id])"
	names := Names{Database: func(db string) string { return strings.TrimSuffix(db, "_1") }, CaseSensitive: true}
	for _, c := range []struct{ there, here, difference, note string }{
		{there: "int(11) DEFAULT 1", here: "int DEFAULT '1', KEY [own] ([a])"},
		{there: "int DEFAULT (-(1))", here: "int DEFAULT (-1)"},
		{there: "int AS ((1 <> 2)) VIRTUAL", here: "int AS (not (1 = 2)) VIRTUAL"},
		{there: "enum('?')", here: "enum('👍')"},
		{there: key + " ON DELETE RESTRICT", here: key},
		{there: "enum('??')", here: "enum('да')", difference: "column a is enum('??')"},
		{there: "enum('é')", here: "enum('?')", difference: "column a is enum('é')"},
		{there: "int DEFAULT '2'", here: "int DEFAULT '3'", difference: "the default of column a is 2 at the source, 3"},
		{there: "int DEFAULT (1 + 1)", here: "int", difference: "the default of column a"},
		{there: "int AS (1) VIRTUAL", here: "int", difference: "int as <expression> virtual"},
		{there: "int, UNIQUE KEY [u] ([a])", here: "int, KEY [u] ([a])", difference: "[unique key (a)] at the source"},
		{there: key + " ON DELETE CASCADE", here: key, difference: "to shop.p(id) on delete cascade"},
		{there: key, here: strings.Replace(key, "[p]", "[P]", 1), difference: "shop.P(id)] in the cluster"},
		{there: key, here: strings.Replace(key, "[k]", "[g]", 1), note: "constraint k foreign key"},
	} {
		differences, notes := Drift(tableOf("shop_1", c.there), tableOf("shop", c.here), names)
		for want, got := range map[*string][]string{&c.difference: differences, &c.note: notes} {
			if *want == "" {
				assert.Empty(t, got, c.there)
			} else {
				assert.Contains(t, strings.Join(got, "\n"), *want, c.there)
			}
		}
	}
}
