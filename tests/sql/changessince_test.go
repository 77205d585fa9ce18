package sql

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// ChangesSince names every table whose rows DDL has moved to other keys, and predicts whether FLASHBACK CLUSTER is refused.
func TestSchemaChangesSince(t *testing.T) {
	parallel(t)
	c := testcluster.Start(t, testcluster.Options{})
	const replaced = "test.t: rebuilt, truncated or replaced"
	for _, step := range []struct {
		statement string
		want      []string
		refusal   string
	}{
		{"INSERT INTO t VALUES (2, 2, 'b')", nil, ""},
		{"ALTER TABLE t ADD UNIQUE u (v)", []string{"test.t: new index u"}, ""},
		{"ALTER TABLE t ADD FULLTEXT f (s)", []string{replaced}, "table test.t has been rebuilt"},
		{"TRUNCATE t", []string{replaced}, ""},
		{"RENAME TABLE t TO u", []string{"test.u: renamed from test.t"}, ""},
		{"CREATE TABLE u AS SELECT * FROM t", []string{"test.u: created, or rebuilt under a new name"}, ""},
		{"ALTER TABLE t MODIFY v VARCHAR(20)", []string{replaced}, "table test.t has been rebuilt"},
		{
			"ALTER TABLE p REORGANIZE PARTITION a INTO (PARTITION x VALUES LESS THAN (5), PARTITION y VALUES LESS THAN (10))",
			[]string{"test.p: new or replaced partition x, new or replaced partition y"}, "a partition of table test.p",
		},
		{"ALTER TABLE p EXCHANGE PARTITION a WITH TABLE t", []string{"test.p: new or replaced partition a", replaced}, "has been"},
	} {
		c.Exec("DROP TABLE IF EXISTS t, u, p", "CREATE TABLE t (id INT PRIMARY KEY, v INT, s TEXT)", "INSERT INTO t VALUES (1, 1, 'a')",
			"CREATE TABLE p (id INT PRIMARY KEY, v INT, s TEXT) PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10))")
		then := now(t, c)
		c.Exec(step.statement)
		changes, err := catalog.ChangesSince(t.Context(), catalog.FromClient(c.Client), then)
		require.NoError(t, err)
		require.Equal(t, step.want, changes.Tables, step.statement)
		require.Empty(t, changes.Deleted, step.statement)
		_, err = c.DB.Exec(fmt.Sprintf("FLASHBACK CLUSTER TO TSO %d", then))
		if step.refusal == "" {
			require.NoError(t, err, step.statement)
			require.Empty(t, changes.FlashbackObstacle, step.statement)
			continue
		}
		require.Contains(t, changes.FlashbackObstacle, step.refusal, step.statement)
		require.ErrorContains(t, err, fmt.Sprintf("%s since that time; scree backup DIRECTORY --at %d", changes.FlashbackObstacle, then))
	}
}
