package dialect

import (
	"errors"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// errorCode returns MySQL's code of err, which must have one.
func errorCode(t *testing.T, err error) uint16 {
	if known, ok := errors.AsType[*mysql.SQLError](err); ok {
		return known.Code
	}
	var own *sqlerr.Error
	require.ErrorAs(t, err, &own)
	return own.Code
}

// A syntax error is reported at the token after ^, whatever was rewritten before or after it.
func TestErrorPosition(t *testing.T) {
	for _, marked := range []string{
		"^selec 1",
		"select 1 from^",
		"select count(*) filter(where x>^) from a",
		`select 'near "', "x" from t ^1 "(total length 3)"`,
		"select 1 from t ^1" + strings.Repeat(", 1", 2000),
		"select 1, ^0." + strings.Repeat("1", 100),
		"select a from t order by a nulls last ^limt 1",
		"select cast(a as int) from t ^1 order by a nulls last",
		"select sum(a) filter (where b), cast(a as int) from t ^1 group by all",
		"explain format=tree select /*+ BNL(t) */ cast(a as int) from t group by all ^1",
		"select 1 a ^b, (select /*+ BNL(t) */ 1)",
		"alter view v as select 1 from ^where",
		"check table t, ^1 quick",
		"change master to master_host ^'h'",
		"show binlog events from ^x",
		"restore table a as ^1 from 'x'",
	} {
		text := strings.Replace(marked, "^", "", 1)
		_, err := new(Parser).Parse(text)
		require.EqualError(t, err, syntax.Unexpected(text, strings.Index(marked, "^"), 0), marked)
	}
}

// An error with its own code is preferred to a syntax error.
func TestErrorCodes(t *testing.T) {
	for text, code := range map[string]uint16{
		"/* nothing */":                             mysql.ErrEmptyQuery,
		"select 1; select 2":                        ErrMultipleStatements.Code,
		"create procedure p() do 1; do 2":           ErrMultipleStatements.Code,
		"select 1 into dumpfile 'f'":                mysql.ErrOptionPreventsStatement,
		"select cast(1 as int), convert(1 using x)": mysql.ErrUnknownCharacterSet,
		"signal sqlstate '00000'":                   mysql.ErrSpBadSQLstate,
		"flush local tables t, `a`.b for export":    mysql.ErrNotSupportedYet,
		"flush table t for export;":                 mysql.ErrNotSupportedYet,
		"flush tables for export":                   mysql.ErrParse,
		"reset persist":                             mysql.ErrNotSupportedYet,
	} {
		_, err := new(Parser).Parse(text)
		require.Equal(t, code, errorCode(t, err), text)
	}
}

// Definitions that earlier releases have stored keep their meaning.
func TestStoredDefinitionsAreUnchanged(t *testing.T) {
	for stored, want := range map[string]string{
		"SELECT DATE_ADD(`d`, INTERVAL (`a`+1) DAY),DATE_ADD(`d`, INTERVAL SCREE_VALUE(`a`+1) DAY)": "" +
			"SELECT DATE_ADD(`d`, INTERVAL (`a`+1) DAY),DATE_ADD(`d`, INTERVAL (`a`+1) DAY)",
		"SELECT SCREE_FILTER(SUM(`a`), `b`) FROM `t` GROUP BY SCREE_ALL() ORDER BY SCREE_NULL_ORDER(`a`),`a`": "" +
			"SELECT SUM(`a`) FILTER (WHERE `b`) FROM `t` GROUP BY ALL ORDER BY `a` NULLS LAST,`a`",
		"SELECT 1 FROM `a` FULL OUTER JOIN `b` USING (`c`)": "SELECT 1 FROM `a` FULL OUTER JOIN `b` USING (`c`)",
	} {
		stmt, err := ParseStored(stored)
		require.NoError(t, err)
		printed, err := PrintQuery(stmt, "")
		require.NoError(t, err)
		require.Equal(t, want, printed)
	}
}
