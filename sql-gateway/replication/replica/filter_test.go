package replica

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFilter(t *testing.T) {
	f := Filter{
		DoDB: []string{"shop"}, IgnoreTable: []string{"shop.log"}, WildIgnoreTable: []string{`shop.tmp\_%`},
		RewriteDB: [][2]string{{"Shop_1", "shop"}},
	}
	require.Equal(t, "shop", f.Database("shop_1"))
	require.Equal(t, "other", f.Database("other"))
	for name, want := range map[string]bool{"item": true, "LOG": false, "tmp_1": false, "tmpx": true} {
		require.Equal(t, want, f.HasTable("Shop", name), name)
	}
	require.False(t, f.HasTable("other", "item"))

	f = Filter{IgnoreDB: []string{"test"}, DoTable: []string{"a.x"}, WildDoTable: []string{"b.%_z"}}
	for name, want := range map[[2]string]bool{
		{"a", "x"}: true, {"a", "y"}: false, {"b", "yz"}: true, {"b", "z"}: false, {"test", "x"}: false,
	} {
		require.Equal(t, want, f.HasTable(name[0], name[1]), name)
	}
	require.True(t, (&Filter{}).HasTable("any", "table"))
}

// A database is excluded if all its possible tables are.
func TestTableRulesApplyToDatabases(t *testing.T) {
	for _, f := range []Filter{
		{WildDoTable: []string{"keep%.%"}}, {WildDoTable: []string{"%p.t%"}}, {DoTable: []string{"keep.t"}},
		{WildIgnoreTable: []string{"loc%.%", "keep.tmp%"}}, {WildIgnoreTable: []string{"%.%"}, DoTable: []string{"keep.t"}},
	} {
		require.True(t, f.HasDatabase("Keep"), f)
		require.False(t, f.HasDatabase("Loc"), f)
	}
	require.True(t, (&Filter{WildDoTable: []string{"keep.%"}}).HasAccounts())
	require.False(t, (&Filter{WildIgnoreTable: []string{"mysql.%"}}).HasAccounts())
}
