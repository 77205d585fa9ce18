package mysqlimport_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/mysqlimport"
)

// TestDefinitions checks what equal rows do not show: that later writes and calls have the same effect on both sides.
func TestDefinitions(t *testing.T) {
	forEachSource(t, func(t *testing.T, f *fixture) {
		t.Run("defaults and collations are exact", func(t *testing.T) {
			copyExactly(t, f.database(t, "scree_exact", `ALTER DATABASE scree_exact COLLATE utf8mb4_general_ci;
				CREATE TABLE t (id INT, f FLOAT DEFAULT 16777215, s VARCHAR(9) DEFAULT '😀?', e ENUM('y', '?'));
				CREATE FUNCTION g(a VARCHAR(5)) RETURNS INT DETERMINISTIC RETURN a = 'A';
				CREATE SQL SECURITY INVOKER VIEW v AS SELECT _binary'a' = 'A' AS y;
				ALTER DATABASE scree_exact COLLATE utf8mb4_bin`))
			run(t, f.source, "INSERT INTO scree_exact.t (id) VALUES (1)")
			run(t, f.cluster, "INSERT INTO scree_exact.t (id) VALUES (1)")
			f.requireSame(t, "SELECT f + 0e0, s, scree_exact.g('a'), y FROM scree_exact.t, scree_exact.v")
			f.requireSame(t, "SELECT default_collation_name FROM information_schema.schemata WHERE schema_name = 'scree_exact'")
		})
		t.Run("inexact ones are named", func(t *testing.T) {
			f.database(t, "scree_parent", "CREATE TABLE p (id INT PRIMARY KEY)")
			o := f.database(t, "scree_inexact", `CREATE TABLE t (e ENUM('ok', '😀'));
				CREATE TABLE c (p INT, CONSTRAINT up FOREIGN KEY (p) REFERENCES scree_parent.p (id) ON DELETE CASCADE)`)
			o.Follow = f.mariaDB
			r, err := mysqlimport.Copy(t.Context(), o)
			require.NoError(t, err)
			problems := strings.Join(r.Problems, "\n")
			require.Contains(t, problems, "table scree_inexact.t: the member '😀' of column e")
			if f.mariaDB {
				require.Contains(t, problems, "foreign key up cascades from scree_parent.p")
				run(t, f.cluster, "STOP REPLICA; RESET REPLICA ALL")
			}
		})
		if f.mariaDB {
			t.Run("a replica that does not log its changes cannot be followed", func(t *testing.T) {
				o := f.database(t, "scree_relayed", "CREATE TABLE t (a INT); CHANGE MASTER TO MASTER_HOST = '127.0.0.1'") // never started
				defer run(t, f.source, "RESET SLAVE ALL")
				o.Follow = true
				_, err := mysqlimport.Copy(t.Context(), o)
				require.ErrorContains(t, err, "--log-slave-updates")
			})
		}
		t.Run("verify compares whole definitions", func(t *testing.T) {
			o := f.database(t, "scree_whole", `CREATE TABLE t (id INT PRIMARY KEY, p INT, s VARCHAR(9), d DATETIME(6), n INT DEFAULT -1,
				e ENUM('a', 'b') COLLATE utf8mb4_bin, ts TIMESTAMP(3) NULL DEFAULT NOW(3) ON UPDATE NOW(3), b BINARY(3) DEFAULT 0x6100,
				UNIQUE u (s(3)), CONSTRAINT f FOREIGN KEY (p) REFERENCES t (id) ON DELETE CASCADE, CONSTRAINT c CHECK (LENGTH(s) > 1))`)
			copyExactly(t, o)
			require.Empty(t, differences(t, o))
			run(t, f.cluster, `ALTER TABLE scree_whole.t DROP FOREIGN KEY f, DROP KEY u, DROP CHECK c, ALTER n SET DEFAULT 1;
				ALTER TABLE scree_whole.t MODIFY d DATETIME, MODIFY e ENUM('a', 'B') COLLATE utf8mb4_bin, ADD UNIQUE u (s),
				ADD FOREIGN KEY (p) REFERENCES scree_whole.t (id), ADD CHECK (LENGTH(s) > 2)`)
			const differs = "table scree_whole.t differs: "
			require.Equal(t, []string{
				differs + "column d is datetime(6) at the source, datetime in the cluster",
				differs + "column e is enum('a','b') utf8mb4_bin at the source, enum('a','B') utf8mb4_bin in the cluster",
				differs + "it has [check (length(s) > 1), foreign key (p) to t(id) on delete cascade, unique key (s(3))] at the source, " +
					"[check (length(s) > 2), foreign key (p) to t(id), unique key (s)] in the cluster",
				differs + "the default of column n is -1 at the source, 1 in the cluster",
			}, differences(t, o))
		})
		t.Run("verify compares the attributes of programs", func(t *testing.T) {
			o := f.database(t, "scree_attributes", `CREATE PROCEDURE p() SELECT 1; SET time_zone = '+09:00';
				CREATE DEFINER = app@h EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO SELECT 1; SET time_zone = DEFAULT`)
			copyExactly(t, o)
			require.Empty(t, differences(t, o))
			run(t, f.cluster, `ALTER PROCEDURE scree_attributes.p SQL SECURITY INVOKER;
				SET sql_mode = ''; ALTER DEFINER = b@h EVENT scree_attributes.e ENABLE; SET sql_mode = DEFAULT`)
			found := differences(t, o)
			require.NotContains(t, strings.Join(found, "\n"), "sql_mode", "ALTER EVENT without a body keeps it")
			require.Subset(t, found, []string{
				"event scree_attributes.e differs: its definer is 'app@h' at the source, 'b@h' in the cluster",
				"procedure scree_attributes.p differs: its security_type is 'DEFINER' at the source, 'INVOKER' in the cluster",
			})
		})
		t.Run("verify compares types and keys", func(t *testing.T) {
			o := f.database(t, "scree_types", "CREATE TABLE t (a INT, b VARCHAR(9) COLLATE utf8mb4_general_ci, c INT, UNIQUE u (c))")
			copyExactly(t, o)
			run(t, f.cluster, "ALTER TABLE scree_types.t MODIFY a INT UNSIGNED NOT NULL, "+
				"MODIFY b VARCHAR(8) COLLATE utf8mb4_bin, DROP KEY u")
			require.Equal(t, []string{
				"table scree_types.t differs: column a is int at the source, int unsigned not null in the cluster",
				"table scree_types.t differs: column b is varchar(9) utf8mb4_general_ci at the source, varchar(8) utf8mb4_bin in the cluster",
				"table scree_types.t differs: it has [unique key (c)] at the source, [] in the cluster",
			}, differences(t, o))
		})
	})
}
