package backup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Parents come first, whatever their names, and tables that refer to themselves or to each other come once.
func TestParentsFirst(t *testing.T) {
	table := func(name string, parents ...string) chosenTable {
		made := &schema.Table{DB: "shop", Name: name}
		for _, p := range parents {
			made.ForeignKeys = append(made.ForeignKeys, &schema.ForeignKey{RefDB: "SHOP", RefTable: p})
		}
		return chosenTable{Table: made}
	}
	var names []string
	for _, x := range parentsFirst([]chosenTable{table("a", "c", "elsewhere"), table("b", "b"), table("c", "D"), table("d"), table("e", "f"), table("f", "e")}) {
		names = append(names, x.Name)
	}
	require.Equal(t, []string{"d", "c", "a", "b", "f", "e"}, names)
}
