package sysvar

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestInWindow(t *testing.T) {
	for _, c := range []struct {
		from, to, now string
		want          bool
	}{
		{"00:00 +0000", "23:59 +0000", "2026-01-02T23:59:59Z", true},
		{"01:00 +0000", "03:00 +0000", "2026-01-02T03:00:59Z", true},
		{"01:00 +0000", "03:00 +0000", "2026-01-02T03:01:00Z", false},
		{"01:00 +0000", "03:00 +0000", "2026-01-02T02:30:00+02:00", false},
		{"23:00 +0000", "01:00 +0000", "2026-01-02T00:30:00Z", true},
		{"23:00 +0000", "01:00 +0000", "2026-01-02T12:00:00Z", false},
		{"01:00 +0200", "02:00 +0200", "2026-01-02T23:30:00Z", true},
	} {
		v := NewGlobals(Options{Fixed: map[string]string{"from": c.from, "to": c.to}}).Values()
		now, err := time.Parse(time.RFC3339, c.now)
		require.NoError(t, err)
		assert.Equal(t, c.want, v.InWindow(now, "from", "to"), c)
	}
}

// TestValues reads frequent and ordinary variables before and after they are set.
func TestValues(t *testing.T) {
	for _, name := range frequentNames {
		require.Contains(t, definitions, name)
	}
	g := NewGlobals(Options{Fixed: map[string]string{"wait_timeout": "7"}})
	v := g.Values()
	for name, val := range g.All() {
		require.Equal(t, val, v.Text(name), name)
		require.Equal(t, toInt(val), v.Int(name), name)
	}
	assert.Equal(t, int64(7), v.Int("wait_timeout"))
	assert.Equal(t, 7*time.Second, v.At(WaitTimeout).Seconds())
	assert.True(t, v.At(Autocommit).On)
	assert.Equal(t, g.All(), v.All())

	before := v.Clone()
	for _, name := range []string{"wait_timeout", "tidb_distsql_scan_concurrency"} {
		v.Set(name, "9.5")
		assert.Equal(t, "9.5", v.Text(name))
		assert.Equal(t, int64(9), v.Int(name))
		assert.Equal(t, "9.5", v.All()[name])
		assert.Equal(t, g.All()[name], before.Text(name))
	}
	assert.Equal(t, &Value{Text: "9.5", Int: 9}, v.At(WaitTimeout))
	assert.Equal(t, int64(7), before.At(WaitTimeout).Int)
	before.Set("autocommit", "OFF")
	assert.False(t, before.At(Autocommit).On)
	assert.True(t, v.At(Autocommit).On)
	_, known := v.Get("nothing")
	assert.False(t, known)
}
