package session_test

import (
	"runtime"
	"testing"
	"weak"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestSharedPlansKeepNoSession checks that a cached plan does not keep the session that has made it alive, nor its rows.
func TestSharedPlansKeepNoSession(t *testing.T) {
	parallel(t)
	db := open(t, "")
	var name string
	require.NoError(t, db.QueryRow("SELECT DATABASE()").Scan(&name))
	_, err := db.Exec("CREATE TABLE t (id INT PRIMARY KEY, n INT, s TEXT, KEY (n)) SELECT 1 id, 1 n, 'a' s")
	require.NoError(t, err)
	for _, text := range []string{
		"SELECT s FROM t WHERE id = 1",
		"SELECT MAX(CONCAT(s, 'x')) FROM t WHERE id BETWEEN 1 AND 5",
		"SELECT a.s, NOW() FROM t a JOIN t b ON a.n = b.id WHERE a.n = 1 + 1 ORDER BY b.s",
		"UPDATE t SET s = CONCAT(s, 'c') WHERE id = 1",
	} {
		s := serverOf(t).gw.NewSession()
		require.NoError(t, s.Use(t.Context(), name))
		for range 3 {
			require.NoError(t, s.Execute(t.Context(), text, func() {}))
		}
		s.Close()
		closed := weak.Make(s)
		for range 3 { // a sync.Pool keeps its items for two collections
			runtime.GC()
		}
		collected := closed.Value() == nil
		assert.True(t, collected, text)
	}
}
