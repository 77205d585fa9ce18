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
