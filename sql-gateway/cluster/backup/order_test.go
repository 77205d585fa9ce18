package backup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Parent tables precede their children regardless of name. Tables in a foreign key cycle appear once.
func TestParentsFirst(t *testing.T) {
	table := func(name string, parents ...string) chosenTable {
		made := &schema.Table{DB: "shop", Name: name}
		for _, p := range parents {
			made.ForeignKeys = append(made.ForeignKeys, &schema.ForeignKey{RefDB: "SHOP", RefTable: p})
		}
		return chosenTable{Table: made}
	}
	var names []string
	tables := []chosenTable{
		table("a", "c", "elsewhere"), table("b", "b"), table("c", "D"), table("d"), table("e", "f"), table("f", "e"),
	}
	for _, x := range inDependencyOrder(tables) {
		names = append(names, x.Name)
	}
	require.Equal(t, []string{"d", "c", "a", "b", "f", "e"}, names)
}
