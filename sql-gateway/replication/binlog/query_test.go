package binlog

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

func TestWithDefiner(t *testing.T) {
	for text, want := range map[string]string{
		"CREATE TRIGGER t BEFORE INSERT ON a FOR EACH ROW SET @a = 1": "CREATE DEFINER=`ro``ot`@`%` " +
			"TRIGGER t BEFORE INSERT ON a FOR EACH ROW SET @a = 1",
		"/* x */ create or replace view v as select 1": "/* x */ create or replace " +
			"DEFINER=`ro``ot`@`%` view v as select 1",
		"create algorithm=merge sql security invoker view v as select 1": "create algorithm=merge " +
			"DEFINER=`ro``ot`@`%` sql security invoker view v as select 1",
		"CREATE DEFINER=a@b PROCEDURE p() SELECT 1": "",
		"CREATE TABLE view (a INT)":                 "",
		"DROP VIEW v":                               "",
		"":                                          "",
	} {
		if want == "" {
			want = text
		}
		require.Equal(t, want, withDefiner(&changes.Statement{Text: text, User: "ro`ot", Host: "%"}))
	}
}

// modeBits accepts numeric modes, and ignores those that only MySQL 5.7 or other servers have. Such modes must not prevent logging
// a statement.
func TestModeBits(t *testing.T) {
	for mode, want := range map[string]uint64{
		"":                                      0,
		"STRICT_TRANS_TABLES,ANSI_QUOTES":       1<<21 | 1<<2,
		"NO_AUTO_CREATE_USER,STRICT_ALL_TABLES": 1 << 22,
		"1168113696":                            1<<5 | 1<<21 | 1<<23 | 1<<24 | 1<<26 | 1<<30,
	} {
		require.Equal(t, want, modeBits(mode), mode)
	}
}
