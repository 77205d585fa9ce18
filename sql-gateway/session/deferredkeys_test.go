package session_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func definitionOf(t *testing.T, c *client) (text string) {
	var name string
	require.NoError(t, c.QueryRowContext(t.Context(), "show create table t").Scan(&name, &text))
	return text
}

func activeKeys(t *testing.T, c *client) int64 {
	return c.ask(t, "select count(distinct index_name) from information_schema.statistics "+
		"where table_schema = database() and table_name = 't'")
}

func createKeyed(t *testing.T, c *client) {
	c.exec(t, "create table t (id int primary key, a int, b varchar(20), c int, key (b), unique key (a), key (c, b))")
}

func fillKeyed(t *testing.T, c *client) {
	c.exec(t, "set cte_max_recursion_depth = 100000")
	c.exec(t, "insert into t with recursive n (i) as (select 1 union all select i + 1 from n where i < 5000) "+
		"select i, -i, i % 90, i % 7 from n")
}

// Dumps wrap a table's rows in DISABLE KEYS and ENABLE KEYS. In between, the non-unique indexes are not maintained.
func TestDisabledKeys(t *testing.T) {
	parallel(t)
	c := inDatabase(t)
	createKeyed(t, c)
	whole := definitionOf(t, c)
	c.exec(t, "lock tables t write")
	c.exec(t, "alter table t disable keys")
	require.Equal(t, int64(2), activeKeys(t, c))
	require.Equal(t, whole, definitionOf(t, c))
	fillKeyed(t, c)
	require.Equal(t, int64(55), c.ask(t, "select count(*) from t where b = '80'"))
	_, err := c.ExecContext(t.Context(), "insert into t values (9999, -5, '', 0)")
	require.ErrorContains(t, err, "Duplicate entry '-5' for key 't.a'")
	c.exec(t, "alter table t enable keys")
	c.exec(t, "unlock tables")
	require.Equal(t, int64(4), activeKeys(t, c))
	require.Equal(t, whole, definitionOf(t, c))
	requireTableConsistent(t, c)
	require.Equal(t, int64(55), c.ask(t, "select count(*) from t force index (b) where b = '80'"))
}

// Disabled indexes are rebuilt by another ALTER TABLE, and when the table lock is released before ENABLE KEYS.
func TestDisabledKeysAreRebuilt(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	parallel(t)
	for name, end := range map[string]func(c, other *client){
		"altered":  func(c, _ *client) { c.exec(t, "alter table t drop column c, add key (a, b)") },
		"unlocked": func(c, _ *client) { c.exec(t, "unlock tables") },
		"killed":   func(c, other *client) { other.exec(t, fmt.Sprintf("kill %d", c.id)) },
	} {
		t.Run(name, func(t *testing.T) {
			c, other := inDatabase(t), inDatabase(t)
			createKeyed(t, c)
			c.exec(t, "lock tables t write")
			c.exec(t, "alter table t disable keys")
			fillKeyed(t, c)
			end(c, other)
			if name == "altered" {
				c.exec(t, "unlock tables")
			}
			require.Eventually(t, func() bool { return activeKeys(t, other) >= 4 }, time.Minute, 10*time.Millisecond)
			requireTableConsistent(t, other)
		})
	}
}

// DISABLE KEYS has no effect on a table that is not locked or not empty.
func TestKeysStayEnabled(t *testing.T) {
	parallel(t)
	c := inDatabase(t)
	createKeyed(t, c)
	c.exec(t, "alter table t disable keys")
	require.Equal(t, int64(4), activeKeys(t, c))
	c.exec(t, "insert into t values (1, 1, 'x', 1)")
	c.exec(t, "lock tables t write")
	c.exec(t, "alter table t disable keys")
	require.Equal(t, int64(4), activeKeys(t, c))
	c.exec(t, "unlock tables")
}
