package sysvar

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

// Unknown variables and invalid values stored by another release are ignored.
func TestFollowUnknownGlobals(t *testing.T) {
	changed := make(map[string]string)
	g := NewGlobals(Options{Fixed: map[string]string{"wait_timeout": "5"}, Changed: func(name, val string) { changed[name] = val }})
	stored := func(pairs ...string) map[string]coordination.Variable {
		out := make(map[string]coordination.Variable)
		for i := 0; i < len(pairs); i += 2 {
			out[pairs[i]] = coordination.Variable{Value: pairs[i+1], Revision: int64(len(pairs[i+1]))}
		}
		return out
	}
	follow := func(vals map[string]coordination.Variable) map[string]string {
		clear(changed)
		g.Follow(vals)
		return changed
	}
	require.Equal(t, map[string]string{"wait_timeout": "66"},
		follow(stored("wait_timeout", "66", "of_the_future", "1", "version", "9", "sql_mode", "NEW_MODE")))
	require.Empty(t, follow(stored("wait_timeout", "66")))
	require.Equal(t, map[string]string{"wait_timeout": "5"}, follow(nil))
}

// A stored list keeps its other names if one is unknown. SET refuses the same list.
func TestFollowListWithUnknownName(t *testing.T) {
	for _, c := range []struct{ name, stored, want string }{
		{"scree_disabled_optimizations", "columnar_replica,of_the_future,operator_reuse", "columnar_replica,operator_reuse"},
		{"sql_mode", "NEW_MODE,ANSI_QUOTES,NO_ZERO_DATE", "ANSI_QUOTES,NO_ZERO_DATE"},
	} {
		g := NewGlobals(Options{})
		g.Follow(map[string]coordination.Variable{c.name: {Value: c.stored}})
		require.Equal(t, c.want, g.text(c.name))
		g.Follow(map[string]coordination.Variable{c.name: {Revision: 1}})
		require.Empty(t, g.text(c.name))
		_, _, err := definitions[c.name].Check(c.stored)
		require.Error(t, err)
	}
}

// Release 0.8.0 stored values that are now refused. Sessions see what is in force instead.
func TestFollowRefusedValues(t *testing.T) {
	for _, c := range []struct{ name, stored, want string }{
		{"lc_time_names", "de_DE", "en_US"}, {"password_require_current", "ON", "OFF"}, {"sql_auto_is_null", "ON", "OFF"},
		{"sql_mode", "ANSI_QUOTES,PAD_CHAR_TO_FULL_LENGTH", "ANSI_QUOTES"}, {"sql_mode", "PAD_CHAR_TO_FULL_LENGTH", ""},
		{"optimizer_switch", "rowid_filter=off,mrr=off", strings.Replace(defaultSwitches, ",mrr=on", ",mrr=off", 1)},
	} {
		g := NewGlobals(Options{})
		g.Follow(map[string]coordination.Variable{c.name: {Value: c.stored}, "wait_timeout": {Value: "5"}})
		require.Equal(t, c.want, g.Values().Text(c.name), c.name)
		require.Equal(t, "5", g.text("wait_timeout"))
	}
}

// Defaults yield to stored values, apply when those are reset, and are undone by the next call.
func TestSetDefaults(t *testing.T) {
	g := NewGlobals(Options{})
	g.Follow(map[string]coordination.Variable{"explain_format": {Value: "TREE"}})
	before := g.Values()
	g.SetDefaults(map[string]string{"explain_format": "TRADITIONAL", "wait_timeout": "5"})
	require.Equal(t, "TREE", g.text("explain_format"))
	require.Equal(t, "5", g.text("wait_timeout"))
	require.Equal(t, "28800", before.Text("wait_timeout"))
	g.Follow(nil)
	require.Equal(t, "TRADITIONAL", g.text("explain_format"))
	g.SetDefaults(nil)
	require.Equal(t, NewGlobals(Options{}).All(), g.All())
}
