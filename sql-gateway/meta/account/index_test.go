package account

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// The trie finds the same grant as a search through all patterns.
func TestDatabaseLookupAgainstList(t *testing.T) {
	parts := []string{"a", "A", "b", "é", "\xf0", "_", "%", `\`}
	text := rapid.Map(rapid.SliceOfN(rapid.SampledFrom(parts), 0, 4), func(p []string) string { return strings.Join(p, "") })
	rapid.Check(t, func(t *rapid.T) {
		var g Grants
		prefix := rapid.SampledFrom([]string{"", strings.Repeat("p", trieDepthMax-2)}).Draw(t, "prefix")
		for i, pattern := range rapid.SliceOfN(text, 0, 30).Draw(t, "patterns") {
			g.Databases = append(g.Databases, DatabaseGrant{prefix + pattern, Privileges(i + 1)})
		}
		x := newGrantIndex(&g)
		for _, db := range rapid.SliceOfN(text, 30, 30).Draw(t, "names") {
			var want Privileges
			if i := slices.IndexFunc(x.databases, func(d DatabaseGrant) bool { return MatchPattern(d.Pattern, prefix+db, true) }); i >= 0 {
				want = x.databases[i].Privileges
			}
			require.Equal(t, want, x.database(prefix+db), "%q", db)
		}
	})
}

// tenantSet returns the user app with grants on n databases, tables and routines, and n other users.
func tenantSet(n int) *Set {
	app := &Account{Name: Name{"app", AnyHost}}
	accounts := []*Account{app}
	for i := range n {
		db := fmt.Sprint("tenant_", i)
		app.Databases = append(app.Databases, DatabaseGrant{db, Select})
		app.Tables = append(app.Tables, TableGrant{DB: db, Table: "t", Privileges: Insert})
		app.Routines = append(app.Routines, RoutineGrant{Kind: "FUNCTION", DB: db, Name: "f", Privileges: Execute})
		accounts = append(accounts, &Account{Name: Name{db, AnyHost}})
	}
	return NewSet(1, accounts)
}

// A login costs the same for any number of grants, also after a change of another account. A look-up tests only one pattern.
func TestAccessSharesIndex(t *testing.T) {
	set, app := tenantSet(1000), Name{"app", AnyHost}
	a := set.Access(app, nil)
	set = set.With(2, map[Name]*Account{{"tenant_1", AnyHost}: nil})
	require.Same(t, a.indexes[0], set.Access(app, nil).indexes[0])
	require.Less(t, testing.AllocsPerRun(3, func() { set.Access(app, nil) }), 10.0)
	p, _ := a.Table("tenant_999", "t")
	require.Equal(t, Select|Insert, p)
	tested := 0
	a.indexes[0].patterns.candidates("tenant_9", func(int) { tested++ })
	require.Equal(t, 1, tested)
	require.False(t, set.With(3, map[Name]*Account{app: {Name: app}}).Access(app, nil).Uses("tenant_9"))
}

// The grantees of a role follow grants, revocations, renames and drops.
func TestGranteesFollowChanges(t *testing.T) {
	role, renamed, u, v := Name{"r", AnyHost}, Name{"s", AnyHost}, Name{"u", AnyHost}, Name{"v", AnyHost}
	with := func(name Name) *Account {
		return &Account{Name: name, Grants: Grants{Roles: []RoleGrant{{Name: role}}}}
	}
	grantees := func(s *Set, role Name) []*Account { return Sort(slices.Collect(s.granteesOf(role))) }
	both := tenantSet(10).With(2, map[Name]*Account{role: {Name: role}, u: with(u), v: with(v)})
	require.Equal(t, []*Account{with(v)}, grantees(both.With(3, map[Name]*Account{u: {Name: u}}), role))
	require.Zero(t, both.With(3, map[Name]*Account{u: nil, v: nil}).grantees.Len())
	require.Equal(t, []*Account{with(u), with(v)}, grantees(both, role))
	d := both.Edit(&Context{})
	d.replaceRole(role, &renamed)
	require.Len(t, d.Changed(), 2)
	require.Empty(t, grantees(d.Set(3), role))
	require.Len(t, grantees(d.Set(3), renamed), 2)
}
