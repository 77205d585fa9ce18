package mysqlimport

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDisableOnReplica(t *testing.T) {
	const head = "CREATE DEFINER=`a ENABLE`@`%` EVENT `b PRESERVE ENABLE` ON SCHEDULE EVERY 1 DAY ON COMPLETION NOT PRESERVE "
	const tail = " COMMENT ' ENABLE' DO ALTER TABLE t ENABLE KEYS"
	require.Equal(t, head+"DISABLE ON SLAVE"+tail, disableOnReplica(head+"ENABLE"+tail))
	require.Equal(t, head+"DISABLE"+tail, disableOnReplica(head+"DISABLE"+tail))
}

func TestWithCollations(t *testing.T) {
	require.Equal(t,
		"CREATE TABLE `t` (`a` text CHARACTER SET latin1 COLLATE `latin1_swedish_ci` COMMENT 'CHARSET=latin1', "+
			"`b` text CHARACTER SET latin1 COLLATE latin1_bin) DEFAULT CHARSET=latin1 COLLATE `latin1_swedish_ci`",
		withCollations("CREATE TABLE `t` (`a` text CHARACTER SET latin1 COMMENT 'CHARSET=latin1', "+
			"`b` text CHARACTER SET latin1 COLLATE latin1_bin) DEFAULT CHARSET=latin1", map[string]string{"latin1": "latin1_swedish_ci"}))
}

func TestChangedObjects(t *testing.T) {
	schema := func(texts map[string]string) map[object]definition {
		out := map[object]definition{}
		for name, text := range texts {
			out[object{"table", "d", name}] = definition{text: "CREATE TABLE t " + text}
		}
		return out
	}
	require.Equal(t, []string{"table d.altered", "table d.created", "table d.dropped"}, changedObjects(
		schema(map[string]string{"filled": "(a int AUTO_INCREMENT) ENGINE=InnoDB", "altered": "(a int)", "dropped": "(a int)"}),
		schema(map[string]string{
			"filled": "(a int AUTO_INCREMENT) ENGINE=InnoDB AUTO_INCREMENT=5", "altered": "(a bigint)", "created": "(a int)",
		})))
}

func TestDefinitionsKeepComments(t *testing.T) {
	for _, c := range []struct{ mode, text, want string }{
		{"", "SELECT 1 /*T! +100 */, '/*T! x */'", "SELECT 1 /* ! +100 */, '/*T! x */'"},
		{"", "SELECT 1 /*T! it's */ /*T![ttl] +1 */", "SELECT 1 /* ! it's */ /* ![ttl] +1 */"},
		{"", "SELECT 1 /*T![other] /* */ /*T! +1 */", "SELECT 1 /* ![other] /* */ /* ! +1 */"},
		{"ANSI_QUOTES,NO_BACKSLASH_ESCAPES", `SELECT '\' /*T! +1 */`, `SELECT '\' /* ! +1 */`},
	} {
		for kind, name := range definitionColumns {
			row := map[string]string{name: c.text, "sql_mode": c.mode}
			require.Equal(t, c.want, definitionText(row, kind, "9.7.0"))
			require.Equal(t, c.text, definitionText(row, kind, "8.0.11-Scree"))
		}
	}
}

func TestWithoutCounter(t *testing.T) {
	const head, tail = "CREATE TABLE `t` (\n  `a` int COMMENT ' AUTO_INCREMENT=1'\n) ENGINE=InnoDB", " DEFAULT CHARSET=utf8mb4"
	for _, counter := range []string{"", " AUTO_INCREMENT=7", " /*T![auto_rand_base] AUTO_RANDOM_BASE=30001 */"} {
		require.Equal(t, head+tail, withoutCounter(head+counter+tail))
	}
}
