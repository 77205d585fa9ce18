package session_test

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// Placement policies can be created, assigned to databases and tables, and shown in TiDB's format. A policy in use cannot be
// dropped. A policy that no store satisfies is PENDING.
func TestPlacementPolicies(t *testing.T) {
	parallel(t)
	conn := sqltest.Connect(t, open(t, ""))
	query(t, conn, "CREATE PLACEMENT POLICY pp FOLLOWERS=2 CONSTRAINTS='[+disk=ssd]'")
	query(t, conn, "CREATE PLACEMENT POLICY IF NOT EXISTS pp FOLLOWERS=1")
	query(t, conn, "CREATE PLACEMENT POLICY one CONSTRAINTS='[-disk=tape]'")
	require.Equal(t, "pp|CREATE PLACEMENT POLICY `pp` CONSTRAINTS=\"[+disk=ssd]\" FOLLOWERS=2\n",
		query(t, conn, "SHOW CREATE PLACEMENT POLICY pp"))
	query(t, conn, "CREATE TABLE placed (a INT PRIMARY KEY) PLACEMENT POLICY=pp")
	require.Contains(t, query(t, conn, "SHOW CREATE TABLE placed"), " /*T![placement] PLACEMENT POLICY=`pp` */")
	require.Contains(t, query(t, conn, "SHOW PLACEMENT FOR TABLE placed"), "|PENDING\n")
	query(t, conn, "TRUNCATE TABLE placed")
	require.Contains(t, query(t, conn, "SHOW PLACEMENT FOR TABLE placed"), "|PENDING\n")
	require.Equal(t, "2\n", query(t, conn, "SELECT followers FROM information_schema.placement_policies WHERE policy_name = 'pp'"))
	for text, code := range map[string]uint16{
		"CREATE PLACEMENT POLICY pp FOLLOWERS=1":                        8238,
		"CREATE PLACEMENT POLICY bad CONSTRAINTS='x'":                   8237,
		"CREATE PLACEMENT POLICY bad VOTER_CONSTRAINTS='[+zone=a]'":     1235,
		"CREATE PLACEMENT POLICY bad VOTERS=0":                          8237,
		"CREATE PLACEMENT POLICY bad LEARNER_CONSTRAINTS='[+disk=hdd]'": 8237,
		"CREATE PLACEMENT POLICY `default` FOLLOWERS=1":                 1382,
		"CREATE TEMPORARY TABLE other (a INT) PLACEMENT POLICY=pp":      1235,
		"ALTER TABLE placed PARTITION p PLACEMENT POLICY=pp":            1505,
		"ALTER PLACEMENT POLICY nowhere FOLLOWERS=1":                    8239,
		"CREATE TABLE other (a INT) PLACEMENT POLICY=nowhere":           8239,
		"ALTER TABLE placed PLACEMENT POLICY=nowhere":                   8239,
		"DROP PLACEMENT POLICY pp":                                      8241,
		"SHOW CREATE PLACEMENT POLICY nowhere":                          8239,
	} {
		_, err := conn.ExecContext(context.Background(), text)
		requireCode(t, code, err)
	}
	query(t, conn, "CREATE PLACEMENT POLICY copied VOTERS=5 LEARNERS=1 LEARNER_CONSTRAINTS='[+disk=hdd]' "+
		"SURVIVAL_PREFERENCES='[zone]'")
	require.Equal(t, "copied|CREATE PLACEMENT POLICY `copied` LEARNER_CONSTRAINTS=\"[+disk=hdd]\" "+
		"FOLLOWERS=4 LEARNERS=1 SURVIVAL_PREFERENCES=\"[zone]\"\n",
		query(t, conn, "SHOW CREATE PLACEMENT POLICY copied"))
	require.Equal(t, "[+disk=hdd]|4|1\n",
		query(t, conn, "SELECT learner_constraints, followers, learners FROM information_schema.placement_policies "+
			"WHERE policy_name = 'copied'"))
	query(t, conn, "DROP PLACEMENT POLICY copied")
	query(t, conn, "ALTER TABLE placed PLACEMENT POLICY=default")
	require.NotContains(t, query(t, conn, "SHOW CREATE TABLE placed"), "PLACEMENT")
	require.Empty(t, query(t, conn, "SHOW PLACEMENT FOR TABLE placed"))
	query(t, conn, "ALTER PLACEMENT POLICY one FOLLOWERS=1")
	query(t, conn, "CREATE DATABASE placed_db PLACEMENT POLICY=pp")
	query(t, conn, "CREATE TABLE placed_db.t (a INT)")
	require.Contains(t, query(t, conn, "SHOW CREATE TABLE placed_db.t"), "PLACEMENT POLICY=`pp`")
	query(t, conn, "CREATE TEMPORARY TABLE placed_db.own (a INT)")
	require.NotContains(t, query(t, conn, "SHOW CREATE TABLE placed_db.own"), "PLACEMENT")
	query(t, conn, "DROP DATABASE placed_db")
	query(t, conn, "DROP PLACEMENT POLICY pp")
	require.Equal(t, "POLICY one|FOLLOWERS=1|\n", query(t, conn, "SHOW PLACEMENT"))
	query(t, conn, "DROP PLACEMENT POLICY one")
}

func TestPolicyWithoutFollowers(t *testing.T) {
	parallel(t)
	conn := sqltest.Connect(t, open(t, ""))
	for _, options := range []string{"FOLLOWERS=0", "followers 00", "VOTERS=1", "FOLLOWERS=3, FOLLOWERS = 0 VOTERS=1"} {
		query(t, conn, "CREATE OR REPLACE PLACEMENT POLICY alone "+options)
		require.Equal(t, "alone|CREATE PLACEMENT POLICY `alone` FOLLOWERS=0\n", query(t, conn, "SHOW CREATE PLACEMENT POLICY alone"))
	}
	query(t, conn, "ALTER PLACEMENT POLICY alone FOLLOWERS=0 LEARNERS=1")
	require.Equal(t, "alone|CREATE PLACEMENT POLICY `alone` FOLLOWERS=0 LEARNERS=1\n",
		query(t, conn, "SHOW CREATE PLACEMENT POLICY alone"))
	_, err := conn.ExecContext(context.Background(), "ALTER PLACEMENT POLICY alone FOLLOWERS=0 VOTERS=3")
	requireCode(t, 8237, err)
	query(t, conn, "DROP PLACEMENT POLICY alone")
}

// A partition has its own policy or inherits the table's. The output of SHOW CREATE TABLE recreates the same placement.
func TestPlacementOfPartitions(t *testing.T) {
	parallel(t)
	conn := sqltest.Connect(t, open(t, ""))
	query(t, conn, "CREATE PLACEMENT POLICY far CONSTRAINTS='[+zone=far]'")
	query(t, conn, "CREATE PLACEMENT POLICY near CONSTRAINTS='[-zone=far]'")
	query(t, conn, "CREATE TABLE parted (a INT) PLACEMENT POLICY=near PARTITION BY RANGE (a) "+
		"(PARTITION old VALUES LESS THAN (10) COMMENT 'x' PLACEMENT POLICY=far, "+
		"PARTITION new VALUES LESS THAN (20), PARTITION rest VALUES LESS THAN MAXVALUE)")
	policies := func(table string) string {
		return query(t, conn, "SELECT partition_name, tidb_placement_policy_name FROM information_schema.partitions "+
			"WHERE table_name = '"+table+"' ORDER BY partition_ordinal_position")
	}
	require.Equal(t, "old|far\nnew|near\nrest|near\n", policies("parted"))
	require.Contains(t, query(t, conn, "SHOW PLACEMENT FOR TABLE parted"), "PARTITION `old`|CONSTRAINTS=\"[+zone=far]\"|PENDING\n")
	require.Contains(t, query(t, conn, "SHOW PLACEMENT FOR TABLE parted PARTITION new"),
		"PARTITION `new`|CONSTRAINTS=\"[-zone=far]\"|")

	var name, text string
	require.NoError(t, conn.QueryRowContext(t.Context(), "SHOW CREATE TABLE parted").Scan(&name, &text))
	query(t, conn, strings.Replace(text, "`parted`", "`again`", 1))
	require.Equal(t, policies("parted"), policies("again"))
	query(t, conn, "DROP TABLE again")

	query(t, conn, "ALTER TABLE parted PARTITION rest PLACEMENT POLICY=far")
	query(t, conn, "ALTER TABLE parted PARTITION old PLACEMENT POLICY=default")
	query(t, conn, "ALTER TABLE parted TRUNCATE PARTITION rest")
	require.Equal(t, "old|near\nnew|near\nrest|far\n", policies("parted"))
	for text, code := range map[string]uint16{
		"DROP PLACEMENT POLICY far":                                  8241,
		"ALTER TABLE parted PARTITION old PLACEMENT POLICY=nowhere":  8239,
		"ALTER TABLE parted PARTITION nowhere PLACEMENT POLICY=near": 1735,
		"SHOW PLACEMENT FOR TABLE parted PARTITION nowhere":          1735,
	} {
		_, err := conn.ExecContext(t.Context(), text)
		requireCode(t, code, err)
	}
	query(t, conn, "CREATE TABLE hashed (a INT) PARTITION BY HASH (a) PARTITIONS 2")
	query(t, conn, "ALTER TABLE hashed PARTITION p1 PLACEMENT POLICY=far")
	require.Equal(t, "p0|\np1|far\n", policies("hashed"))
	query(t, conn, "DROP TABLE hashed, parted")
	query(t, conn, "DROP PLACEMENT POLICY far")
	query(t, conn, "DROP PLACEMENT POLICY near")
}
